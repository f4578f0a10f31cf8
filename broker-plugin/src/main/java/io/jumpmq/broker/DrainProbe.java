package io.jumpmq.broker;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.stored.Remainder;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Supports draining a queue from a ring: it finds out when the queue has settled all messages that were routed to it
 * before it left the ring. It is thread-safe. Its futures fail with {@link QueueUnreachableException} if the queue does
 * not answer.
 */
public final class DrainProbe {
    private final Broker broker;

    public DrainProbe(Broker broker) {
        this.broker = broker;
    }

    /**
     * Returns a queue position above all messages that this node has routed to the queue. Each event loop asks the
     * queue for one with {@link QueuePort#mark}, and the highest answer is returned.
     */
    public CompletableFuture<Long> mark(QueueRecord queue) {
        CompletableFuture<Long> highest = CompletableFuture.completedFuture(0L);
        for (Loop loop : broker.loops()) {
            highest = highest.thenCombine(ask(loop, queue, queue.port()::mark), Math::max);
        }
        return highest;
    }

    /** Returns the number and the positions of the ready and unsettled messages of a queue that this node leads. */
    public CompletableFuture<Remainder> remainder(QueueRecord queue) {
        QueueLeader leader = broker.queues().localQueue(queue.site().id());
        return leader == null
                ? CompletableFuture.failedFuture(new QueueUnreachableException(queue))
                : ask(broker.queues().loopOf(queue), queue, leader::remainder);
    }

    private static <R> CompletableFuture<R> ask(
            Loop loop, QueueRecord queue, BiConsumer<Loop, Receiver<QueueReply<R>>> request) {
        CompletableFuture<R> result = new CompletableFuture<>();
        Receiver<QueueReply<R>> answer = reply -> {
            if (reply instanceof QueueReply.Answered<R> answered) {
                result.complete(answered.value());
            } else {
                result.completeExceptionally(new QueueUnreachableException(queue));
            }
        };
        loop.submit(from -> request.accept(from, answer), loop);
        return result;
    }
}
