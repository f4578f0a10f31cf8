package io.jumpmq.management.api.common;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Browsed;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.value.AmqpException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Carries an operator's request from any node or router to the leader of the queue that its path names. */
public final class LeaderRequests {
    /** How long a request waits for a leader transfer to finish. */
    private static final long HAND_OVER_MILLIS = 30_000;

    private static final long RETRY_MILLIS = 50;

    /** A batch's time limit, well below the time that a forwarding node waits for the response. */
    private static final long BATCH_MILLIS = 1_000;

    private static final String CLOCK = "clock";

    private final Node node;
    private final ScatterGather gathering;

    /** A request to a queue's leader. It is called on that queue's own event loop. */
    public interface Request<R> {
        void send(QueueLeader leader, Loop loop, Receiver<QueueReply<R>> reply);
    }

    /**
     * A handler throws this if the queue's leader is changing and the request has had no effect. The request is then
     * retried on the next leader.
     */
    public static final class LeaderChanging extends QueueUnreachableException {
        private static final long serialVersionUID = 1;

        public LeaderChanging(QueueRecord queue) {
            super(queue);
        }
    }

    public LeaderRequests(Node node, ScatterGather gathering) {
        this.node = node;
        this.gathering = gathering;
        gathering.part(CLOCK, call -> readClock());
    }

    /**
     * Wraps a handler so that it runs on the node that leads the queue, as the user who sent the request. The handler
     * must not send requests to other nodes.
     *
     * @param name identifies the handler in requests between nodes
     */
    public Function<Call, Answer> route(String name, BiFunction<Call, QueueRecord, Answer> handler) {
        gathering.part(
                name, call -> runHere(handler, call, QueueSelection.named(call)).orElseThrow(HttpError::notFound));
        return call -> {
            Supplier<Optional<Answer>> attempt = () -> runOnLeader(name, handler, call);
            return retry(attempt.get(), attempt, Optional::isPresent, HAND_OVER_MILLIS)
                    .orElseThrow(() -> unreachable(QueueSelection.named(call)));
        };
    }

    /** Reads the system clock of the queue's leader, or that of this node if the leader cannot answer. */
    public long wallMillis(Call call) {
        try {
            return runOnLeader(
                            CLOCK,
                            (asked, queue) -> readClock(),
                            call.withoutQuery().withoutBody())
                    .map(answer -> ((Number) Objects.requireNonNull(answer.document())).longValue())
                    .orElseGet(node.clock()::wallMillis);
        } catch (HttpError | AmqpException e) { // The leader is down.
            return node.clock().wallMillis();
        }
    }

    private Answer readClock() {
        return Answer.of(node.clock().wallMillis());
    }

    /** Runs a request on the queue's leader. The result is empty while the leader is changing. */
    private Optional<Answer> runOnLeader(String name, BiFunction<Call, QueueRecord, Answer> handler, Call call) {
        QueueRecord queue = QueueSelection.named(call);
        Optional<Answer> answer = node.broker().queues().runs(queue)
                ? runHere(handler, call, queue)
                : gathering.forward(name, queue.leaderNode().node(), call);
        if (answer.isEmpty() && (queue.replicas() == null || new ReplicaHealth(node).isDown(queue))) {
            throw unreachable(queue);
        }
        return answer;
    }

    /**
     * Carries out a command that changes a queue's settings, and waits until the queue's leader has applied it. A node
     * passes a change to its queue before it reports the change as applied, so the queue has it by the time it answers
     * a later request. If the leader changes meanwhile, the earlier one's node must report the change too, because it
     * delivers until it learns that it was replaced.
     *
     * @param name the {@linkplain #route route} of a request that may be repeated, and that the queue itself answers
     * @throws HttpError {@link HttpError#unanswered} for every failure after the catalog has stored the change
     */
    public void carryOut(Command command, String name, BiFunction<Call, QueueRecord, Answer> handler, Call call) {
        NodeId first = leaderNode(call);
        call.carryOut(command);
        long index = node.cluster().appliedIndex();
        Supplier<Optional<Answer>> attempt =
                () -> hasApplied(first, index, call) && hasApplied(leaderNode(call), index, call)
                        ? runOnLeader(name, handler, call)
                        : Optional.empty();
        String cause;
        try {
            if (retry(attempt.get(), attempt, Optional::isPresent, HAND_OVER_MILLIS)
                    .isPresent()) {
                return;
            }
            cause = "timed out after " + HAND_OVER_MILLIS / 1_000 + " s";
        } catch (HttpError | AmqpException e) {
            cause = e.getMessage();
        }
        throw HttpError.unanswered(
                "unreachable", "the change is stored, but the queue's leader has not confirmed it: " + cause);
    }

    private NodeId leaderNode(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        return node.broker().queues().runs(queue)
                ? node.cluster().self()
                : queue.leaderNode().node();
    }

    /** Whether a leader's node has applied the catalog's log up to one of this node's indexes. Fails if it is down. */
    private boolean hasApplied(NodeId leader, long index, Call call) {
        if (leader.equals(node.cluster().self())) {
            return true;
        }
        for (MemberState member : node.cluster().members()) {
            if (member.member().id().equals(leader) && member.isReachable()) {
                return member.appliedIndex() >= index;
            }
        }
        throw unreachable(QueueSelection.named(call));
    }

    /**
     * Calls {@code again} repeatedly, for example during a change of leader, until a result is complete. Returns that
     * result, or the last incomplete one after the timeout.
     */
    public <R> R retry(R first, Supplier<R> again, Predicate<R> isComplete, long timeoutMillis) {
        long deadline = node.clock().nowMillis() + timeoutMillis;
        R result = first;
        while (!isComplete.test(result) && node.clock().nowMillis() < deadline) {
            Call.await(new CompletableFuture<Boolean>().completeOnTimeout(true, RETRY_MILLIS, TimeUnit.MILLISECONDS));
            result = again.get();
        }
        return result;
    }

    /** Starts a batch of work. The result tells whether the batch may still continue. */
    public BooleanSupplier batchTimer() {
        long deadline = node.clock().nowMillis() + BATCH_MILLIS;
        return () -> node.clock().nowMillis() < deadline;
    }

    /** Runs a request on this node. The result is empty if this node does not lead the queue. */
    private Optional<Answer> runHere(BiFunction<Call, QueueRecord, Answer> handler, Call call, QueueRecord queue) {
        try {
            return node.broker().queues().runs(queue) ? Optional.of(handler.apply(call, queue)) : Optional.empty();
        } catch (LeaderChanging e) {
            return Optional.empty();
        }
    }

    /**
     * Sends a request to a queue that this node leads, and waits for the reply. Call it only before the HTTP request
     * has changed anything: if the leader is changing, the whole handler runs again.
     */
    public <R> R ask(QueueRecord queue, Request<R> request) {
        QueueReply<R> reply = send(queue, request).get();
        if (reply instanceof QueueReply.NotLeader<R>) {
            throw new LeaderChanging(queue);
        }
        if (reply.isInDoubt()) {
            throw HttpError.unanswered("unreachable", unreachable(queue).reason());
        }
        return reply.orThrow(queue);
    }

    /** Sends a request to a queue that this node leads. The returned supplier waits for the reply. */
    public <R> Supplier<QueueReply<R>> send(QueueRecord queue, Request<R> request) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        if (leader == null) {
            return QueueReply.NotLeader::new;
        }
        CompletableFuture<QueueReply<R>> reply = new CompletableFuture<>();
        Loop loop = node.broker().queues().loopOf(queue);
        loop.submit(local -> request.send(local, loop, reply::complete), leader);
        return () -> Call.await(reply);
    }

    /** The current leader of a queue that this node leads. Like {@link #ask}, it may make the handler run again. */
    public QueueLeader leaderOf(QueueRecord queue) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        if (leader == null) {
            throw new LeaderChanging(queue);
        }
        return leader;
    }

    /** The messages of a queue that this node leads, as a lazy stream that reads one page at a time. */
    public Stream<LogListener.Stored> messages(QueueRecord queue) {
        return Stream.iterate(
                        Optional.of(browse(queue, 0)),
                        Optional::isPresent,
                        last -> last.filter(page -> page.next() < page.end()).map(page -> browse(queue, page.next())))
                .flatMap(page -> page.orElseThrow().messages().stream());
    }

    /** A page of the messages of a queue that this node leads. */
    public Browsed browse(QueueRecord queue, long position) {
        return ask(queue, (leader, loop, reply) -> leader.browse(loop, position, reply));
    }

    /** The expiry of a message that {@link #browse} has returned, by the corrected system clock. */
    public long correctedExpiry(QueueRecord queue, LogListener.Stored stored) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        if (leader == null) {
            throw new LeaderChanging(queue);
        }
        return leader.correctedExpiry(stored);
    }

    /** The first message of a key in a queue that this node leads. */
    public KeyOperations.Peeked peek(QueueRecord queue, byte[] key) {
        return peek(queue, key, KeyOperations.ANY_POSITION);
    }

    public KeyOperations.Peeked peek(QueueRecord queue, byte[] key, long position) {
        return ask(queue, (leader, loop, reply) -> leader.keys().peek(loop, key, position, reply));
    }

    private static HttpError unreachable(QueueRecord queue) {
        return HttpError.of(new QueueUnreachableException(queue));
    }
}
