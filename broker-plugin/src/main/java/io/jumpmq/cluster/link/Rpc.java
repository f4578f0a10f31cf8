package io.jumpmq.cluster.link;

import io.jumpmq.broker.cluster.Cluster.Respondent;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.watch.InternalErrors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and answers occasional requests between nodes. Each request has a lane of its own, which the sender closes
 * after the response or the timeout. Nothing is retried. Thread-safe; the lanes and handlers run on one loop.
 */
public final class Rpc {
    private static final int MAX_BYTES = 32 << 20;
    private static final long TIMEOUT_MILLIS = 5_000;

    /** The kind of a request. It is sent as the first byte, and selects the handler. */
    public enum Subject {
        MEMBERSHIP(1),
        OPERATIONS(2),
        ADDRESSES(3),
        ROUTERS(8);

        private final byte code;

        Subject(int code) {
            this.code = (byte) code;
        }
    }

    private final Links links;
    private final Loop loop;
    private final Map<Byte, Respondent> handlers = new ConcurrentHashMap<>();

    /** Accepts requests from now on. */
    public Rpc(Links links, Loop loop) {
        this.links = links;
        this.loop = loop;
        links.serve(Links.Service.MEMBERS, new LaneAcceptor(List.of(loop), (peer, on) -> new Server()));
    }

    /** Sets the handler for one kind of request. */
    public void serve(Subject subject, Respondent handler) {
        handlers.put(subject.code, handler);
    }

    /** Sends a request to a member. Fails with an {@link IOException} on a timeout or when the lane closes. */
    public CompletableFuture<byte[]> call(NodeId member, Subject subject, byte[] request) {
        return call(subject, request, client -> links.open(member, Links.Service.MEMBERS, 0, loop, client));
    }

    /** Sends a request to the node at an address, which need not be a member. */
    public CompletableFuture<byte[]> call(String host, int port, Subject subject, byte[] request) {
        return call(subject, request, client -> links.open(host, port, loop, client));
    }

    private CompletableFuture<byte[]> call(Subject subject, byte[] request, Consumer<LaneHandler> open) {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        loop.submit(
                (Client client) -> {
                    open.accept(client);
                    client.timeout = loop.schedule(
                            () -> client.close("no response within " + TIMEOUT_MILLIS + " ms"), TIMEOUT_MILLIS);
                },
                new Client(Fragments.newMessage().writeByte(subject.code).writeBytes(request), response));
        return response;
    }

    private static final class Client implements LaneHandler {
        private final Fragments fragments = new Fragments(MAX_BYTES);
        private final PendingRequests pending = new PendingRequests();
        private final ByteBuf request;
        private final long id;
        private @Nullable Lane lane;
        private Timer timeout = Timer.NONE;
        private boolean isClosed;

        Client(ByteBuf request, CompletableFuture<byte[]> response) {
            this.request = request;
            this.id = pending.add(
                    ByteBufUtil::getBytes,
                    response::complete,
                    reason -> response.completeExceptionally(new IOException(reason)));
        }

        @Override
        public void opened(Lane opened) {
            if (isClosed) {
                opened.close("request timed out");
            } else {
                lane = opened;
                Fragments.send(opened, request);
            }
        }

        @Override
        public void received(ByteBuf fragment) {
            ByteBuf response = fragments.receive(fragment);
            if (response != null) {
                pending.complete(id, response);
                close("request completed");
            }
        }

        void close(String reason) {
            if (lane != null) {
                lane.close(reason);
            }
            closed(reason);
        }

        @Override
        public void closed(String reason) {
            isClosed = true;
            timeout.cancel();
            lane = null;
            pending.failAll(reason);
        }
    }

    private final class Server implements LaneHandler {
        private final Fragments fragments = new Fragments(MAX_BYTES);
        private @Nullable Lane lane;

        @Override
        public void opened(Lane opened) {
            lane = opened;
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // The client receives the failure.
        public void received(ByteBuf fragment) {
            ByteBuf request = fragments.receive(fragment);
            if (request == null) {
                return;
            }
            Respondent handler = request.isReadable() ? handlers.get(request.readByte()) : null;
            if (handler == null) {
                reply(null, new IOException("the node is still starting or does not support this request"));
            } else {
                handler.answer(ByteBufUtil.getBytes(request))
                        .whenComplete((response, failure) -> loop.submit(unused -> reply(response, failure), this));
            }
        }

        private void reply(byte @Nullable [] response, @Nullable Throwable failure) {
            InternalErrors.logIfInternal("answering another node's request", failure);
            if (lane == null) {
                return;
            } else if (response == null || response.length > MAX_BYTES) {
                lane.close(
                        failure == null
                                ? "response exceeds " + MAX_BYTES + " bytes"
                                : String.valueOf(failure.getMessage()));
            } else {
                Fragments.send(lane, Fragments.newMessage().writeBytes(response));
            }
        }

        @Override
        public void closed(String reason) {
            lane = null;
        }
    }
}
