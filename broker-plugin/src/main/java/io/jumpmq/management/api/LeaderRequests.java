package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.Browsed;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/** Carries an operator's request from any node or router to the leader of the queue that its path names. */
final class LeaderRequests {
    private final Node node;
    private final ScatterGather gathering;

    /** Sends a request to a queue, from that queue's own loop. */
    interface Request<R> {
        void send(QueueLeader leader, Loop loop, Receiver<QueueReply<R>> reply);
    }

    LeaderRequests(Node node, ScatterGather gathering) {
        this.node = node;
        this.gathering = gathering;
    }

    /**
     * A handler that runs on the leader's node, for the same user. It must not ask other nodes.
     *
     * @param name identifies the request between nodes
     */
    Function<Call, Answer> route(String name, BiFunction<Call, QueueRecord, Answer> handler) {
        gathering.part(name, call -> {
            QueueRecord queue = QueueSelection.named(call);
            if (!node.broker().queues().runs(queue)) {
                throw HttpError.notFound();
            }
            return handler.apply(call, queue);
        });
        return call -> {
            QueueRecord queue = QueueSelection.named(call);
            if (node.broker().queues().runs(queue)) {
                return handler.apply(call, queue);
            }
            return gathering.forward(name, queue.leaderNode().node(), call).orElseThrow(() -> unreachable(queue));
        };
    }

    /** Asks a queue that this node leads, and waits for its answer. */
    <R> R ask(QueueRecord queue, Request<R> request) {
        return send(queue, request).get();
    }

    /** As {@link #ask}, but only the returned supplier waits. */
    <R> Supplier<R> send(QueueRecord queue, Request<R> request) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        if (leader == null) {
            throw unreachable(queue);
        }
        CompletableFuture<QueueReply<R>> reply = new CompletableFuture<>();
        Loop loop = node.broker().queues().loopOf(queue);
        loop.submit(local -> request.send(local, loop, reply::complete), leader);
        return () -> Call.await(reply).orThrow(queue);
    }

    /** A page of the messages of a queue that this node leads. */
    Browsed browse(QueueRecord queue, long position) {
        return ask(queue, (leader, loop, reply) -> leader.browse(loop, position, reply));
    }

    /** The first message of a key in a queue that this node leads. */
    KeyOperations.Peeked peek(QueueRecord queue, byte[] key) {
        return ask(queue, (leader, loop, reply) -> leader.keys().peek(loop, key, reply));
    }

    private static HttpError unreachable(QueueRecord queue) {
        return HttpError.of(new QueueUnreachableException(queue));
    }
}
