package io.jumpmq.metrics;

import java.util.concurrent.atomic.LongAdder;

/** Counts the messages published to one exchange. Thread-safe. The values only grow. */
public final class ExchangeCounters {
    private final LongAdder in = new LongAdder();
    private final LongAdder out = new LongAdder();

    /** Counts a message that was routed to this many queues. */
    public void routed(int queues) {
        in.increment();
        if (queues > 0) {
            out.add(queues);
        }
    }

    /** The number of messages published to the exchange. */
    public long in() {
        return in.sum();
    }

    /** The number of copies that were routed to queues. */
    public long out() {
        return out.sum();
    }
}
