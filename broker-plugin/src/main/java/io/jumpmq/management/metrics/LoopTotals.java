package io.jumpmq.management.metrics;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.runtime.BrokerCounters;
import io.jumpmq.broker.runtime.DeathCounters;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DeliveryCounters;
import io.jumpmq.metrics.SocketCounters;
import java.util.List;
import java.util.function.ToLongFunction;

/** Sums counters over all event loops of a node. */
final class LoopTotals {
    private final List<Loop> loops;
    private final BrokerCounters counters;

    LoopTotals(List<Loop> loops, BrokerCounters counters) {
        this.loops = loops;
        this.counters = counters;
    }

    /** The sum of a channel counter. */
    long channels(ToLongFunction<ChannelCounters> of) {
        return loops.stream().map(counters::channels).mapToLong(of).sum();
    }

    /** The sum of a delivery counter, either for quorum queues or for all other queues. */
    long deliveries(boolean quorum, ToLongFunction<DeliveryCounters> of) {
        return channels(channel -> of.applyAsLong(channel.of(quorum)));
    }

    /** The sum of a socket counter. */
    long sockets(ToLongFunction<SocketCounters> of) {
        return loops.stream().map(counters::sockets).mapToLong(of).sum();
    }

    /** The messages that this node's queues have accepted, including queues that it no longer has. */
    long publishedToQueues() {
        return loops.stream()
                .mapToLong(loop -> counters.queues(loop).published())
                .sum();
    }

    /** The sum of a dead-letter counter. */
    long deaths(ToLongFunction<DeathCounters> of) {
        return loops.stream().map(counters::deaths).mapToLong(of).sum();
    }
}
