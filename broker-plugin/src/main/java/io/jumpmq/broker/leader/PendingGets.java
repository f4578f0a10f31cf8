package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.QueueReply;
import java.util.ArrayDeque;
import java.util.Deque;

/** Answers a queue's {@code basic.get} requests in order, each once its message is in memory. On the queue's loop. */
final class PendingGets {
    /** @param isMove whether it belongs to an operator's move, and so passes a pause of the queue */
    record Get(Loop from, boolean noAck, boolean isMove, Receiver<QueueReply<Fetched>> answer) {}

    private final MessageQueue queue;
    private final Loop ownerLoop;
    private final Deque<Get> waiting = new ArrayDeque<>(0);

    PendingGets(MessageQueue queue, Loop ownerLoop) {
        this.queue = queue;
        this.ownerLoop = ownerLoop;
    }

    void add(Get get) {
        waiting.add(get);
    }

    /**
     * Answers the waiting gets as far as possible. A get does not wait for memory while the queue has unacknowledged
     * messages: they may belong to its own connection, which cannot acknowledge them while it waits.
     */
    void answer() {
        for (Get get = waiting.peek(); get != null; get = waiting.peek()) {
            if ((queue.isPaused() && !get.isMove) || queue.areConsumersPaused()) {
                reply(new Fetched(null, queue.ready()));
            } else if (!get.noAck && queue.deliveryMemory().isThrottled() && queue.ready() > 0) {
                reply(Fetched.OUT_OF_MEMORY);
            } else if (!queue.awaitsLoad(!get.noAck, ownerLoop.nowMillis())) {
                long nowMillis = ownerLoop.nowMillis();
                Delivery delivery =
                        get.isMove ? queue.getForMove(get.noAck, nowMillis) : queue.get(get.noAck, nowMillis);
                // The messages in memory may have turned out to be postponed.
                if (delivery != null || !queue.awaitsLoad(!get.noAck, ownerLoop.nowMillis())) {
                    reply(new Fetched(delivery, queue.ready()));
                }
            } else if (!queue.isLoading() && queue.unacknowledged() > 0) {
                reply(Fetched.OUT_OF_MEMORY);
            } else {
                return;
            }
        }
    }

    /** Answers all waiting gets with {@code NotLeader}, because the leader has resigned. */
    void turnAway() {
        waiting.forEach(get -> ownerLoop.send(get.from, get.answer, new QueueReply.NotLeader<>()));
        waiting.clear();
    }

    private void reply(Fetched fetched) {
        Get get = waiting.remove();
        ownerLoop.send(get.from, get.answer, new QueueReply.Answered<>(fetched));
    }
}
