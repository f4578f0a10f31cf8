package io.jumpmq.broker.queue.window;

import io.jumpmq.broker.queue.RecordingChannel;
import io.jumpmq.broker.queue.consumer.QueueConsumer;

/** A consumer with its pattern and its window. */
final class WindowUnderTest {
    final QueueConsumer consumer = new QueueConsumer(new RecordingChannel(), "c", false, false, 0, false, 0);
    private final AckPattern pattern = new AckPattern();
    private final DeliveryWindow window = new DeliveryWindow(pattern, 0);

    WindowUnderTest() {
        consumer.setDeliveryWindow(window.size());
    }

    void delivered(long nowMillis) {
        if (consumer.unacknowledged() == 1) {
            pattern.wokeUp(nowMillis);
        }
    }

    void acknowledged(int number, int depth, long latencyMillis, long nowMillis) {
        pattern.acknowledged(number, consumer.delivered(), consumer.unacknowledged(), latencyMillis, nowMillis);
        window.acknowledged(depth, consumer.delivered(), consumer.unacknowledged(), latencyMillis);
        consumer.setDeliveryWindow(window.size());
    }

    boolean widenIfSilent(int first, long nowMillis) {
        boolean widens = window.widenIfSilent(consumer.unacknowledged(), first, nowMillis);
        consumer.setDeliveryWindow(window.size());
        return widens;
    }

    int concurrency() {
        return (int) Math.ceil(pattern.concurrency());
    }
}
