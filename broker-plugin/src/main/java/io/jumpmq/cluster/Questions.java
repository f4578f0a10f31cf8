package io.jumpmq.cluster;

import io.jumpmq.broker.cluster.Cluster.Respondent;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.Links;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What nodes ask each other now and then. Each question has a lane of its own: the question goes one way, the answer comes
 * back, and the asker closes it. A lane that is lost is a question without an answer, which whoever asked may ask again.
 *
 * <p>Any thread may ask; lanes live on one loop.
 */
public final class Questions {
    /** Of a question or an answer. */
    static final int MAX_BYTES = 32 << 20;

    private static final long PATIENCE_MILLIS = 5_000;
    /** Whom a question is for: what it begins with. */
    public enum Subject {
        /** The cluster: who wants to be a member, and the like. */
        MEMBERSHIP((byte) 1),
        /** What operators want to know of a node. */
        OPERATIONS((byte) 2),
        /** Where members listen now. */
        ADDRESSES((byte) 3);

        private final byte code;

        Subject(byte code) {
            this.code = code;
        }
    }

    private final Links links;
    private final Loop loop;
    private final Map<Byte, Respondent> respondents = new ConcurrentHashMap<>();

    /** Takes questions from other nodes from now on. */
    public Questions(Links links, Loop loop) {
        this.links = links;
        this.loop = loop;
        links.serve(Links.Service.MEMBERS, new LaneAcceptor() {
            @Override
            public Loop loop(int index) {
                return loop;
            }

            @Override
            public LaneHandler accept(Incarnation peer, Loop on) {
                return new Answering();
            }
        });
    }

    /** Who answers what is asked about a subject, from now on. */
    public void answer(Subject subject, Respondent respondent) {
        respondents.put(subject.code, respondent);
    }

    /** Asks a member; the answer fails when there is none in time. */
    public CompletableFuture<byte[]> ask(NodeId member, Subject subject, byte[] question) {
        return ask(subject, question, asking -> links.open(member, Links.Service.MEMBERS, 0, loop, asking));
    }

    /** Asks whoever listens at an address: how a node finds a cluster. */
    public CompletableFuture<byte[]> ask(String host, int port, Subject subject, byte[] question) {
        return ask(subject, question, asking -> links.open(host, port, loop, asking));
    }

    private CompletableFuture<byte[]> ask(Subject subject, byte[] question, Consumer<LaneHandler> open) {
        ByteBuffer whole = ByteBuffer.allocate(1 + question.length);
        Asking asking = new Asking(whole.put(subject.code).put(question).array());
        loop.submit(
                (Asking begun) -> {
                    open.accept(begun);
                    loop.schedule(begun::giveUp, PATIENCE_MILLIS);
                },
                asking);
        return asking.answer;
    }

    private CompletableFuture<byte[]> answer(byte[] question) {
        Respondent respondent = question.length == 0 ? null : respondents.get(question[0]);
        return respondent == null
                ? CompletableFuture.failedFuture(new IllegalStateException("the node does not answer that, or not yet"))
                : respondent.answer(Arrays.copyOfRange(question, 1, question.length));
    }

    /** The asker's end. */
    private static final class Asking implements LaneHandler {
        final CompletableFuture<byte[]> answer = new CompletableFuture<>();
        private final byte[] question;
        private final Pieces pieces = new Pieces(MAX_BYTES);
        private @Nullable Lane lane;

        Asking(byte[] question) {
            this.question = question;
        }

        @Override
        public void opened(Lane opened) {
            lane = opened;
            Pieces.send(opened, question);
        }

        @Override
        public void received(ByteBuf message) {
            byte[] whole = pieces.add(message);
            if (whole != null) {
                answer.complete(whole);
                close("answered");
            }
        }

        void giveUp() {
            if (answer.completeExceptionally(new IOException("no answer within " + PATIENCE_MILLIS + " ms"))) {
                close("no answer in time");
            }
        }

        private void close(String reason) {
            if (lane != null) {
                lane.close(reason);
            }
        }

        @Override
        public void closed(String reason) {
            answer.completeExceptionally(new IOException(reason));
        }
    }

    /** The other end. */
    private final class Answering implements LaneHandler {
        private final Pieces pieces = new Pieces(MAX_BYTES);
        private @Nullable Lane lane;

        @Override
        public void opened(Lane opened) {
            lane = opened;
        }

        @Override
        public void received(ByteBuf message) {
            byte[] question = pieces.add(message);
            if (question != null) {
                answerTo(question);
            }
        }

        @SuppressWarnings("FutureReturnValueIgnored") // What fails is told to the asker.
        private void answerTo(byte[] question) {
            answer(question)
                    .whenComplete(
                            (answer, failure) -> loop.submit((Answering asked) -> asked.reply(answer, failure), this));
        }

        private void reply(byte @Nullable [] answer, @Nullable Throwable failure) {
            Lane open = lane;
            if (open == null) {
                return; // Nobody waits any more.
            } else if (answer == null || answer.length > MAX_BYTES) {
                open.close(failure == null ? "the answer is too long" : String.valueOf(failure.getMessage()));
            } else {
                Pieces.send(open, answer);
            }
        }

        @Override
        public void closed(String reason) {
            lane = null;
        }
    }
}
