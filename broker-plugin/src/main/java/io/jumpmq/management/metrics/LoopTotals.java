package io.jumpmq.management.metrics;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.runtime.BrokerCounters;
import io.jumpmq.broker.runtime.DeathCounters;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DeliveryCounters;
import io.jumpmq.metrics.SocketCounters;
import java.util.List;
import java.util.function.ToLongFunction;

/** What the loops of a node have counted, summed up. */
final class LoopTotals {
    private final List<Loop> loops;
    private final BrokerCounters counters;

    LoopTotals(List<Loop> loops, BrokerCounters counters) {
        this.loops = loops;
        this.counters = counters;
    }

    /** Of all channels. */
    long channels(ToLongFunction<ChannelCounters> of) {
        return loops.stream().map(counters::channels).mapToLong(of).sum();
    }

    /** Of deliveries from quorum queues, or from all others. */
    long deliveries(boolean quorum, ToLongFunction<DeliveryCounters> of) {
        return channels(channel -> of.applyAsLong(channel.of(quorum)));
    }

    /** Of all sockets. */
    long sockets(ToLongFunction<SocketCounters> of) {
        return loops.stream().map(counters::sockets).mapToLong(of).sum();
    }

    /** Of messages that died. */
    long deaths(ToLongFunction<DeathCounters> of) {
        return loops.stream().map(counters::deaths).mapToLong(of).sum();
    }
}
