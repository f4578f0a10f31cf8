package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The consumers and unsettled deliveries that a remote origin gives up at one leader, because they were closed, the
 * origin has detached, or its lane has broken.
 */
final class Parting {
    /**
     * Identifies a consumer that was registered by a resumption whose answer was lost. The origin then cannot name that
     * consumer by its number in the next resumption.
     */
    record Identity(Subscription terms, long subscribedMillis) {}

    final LeaderPort leader;

    /** The consumers' numbers at the leader, by their numbers on the other node. */
    final Map<Long, Long> consumers = new LinkedHashMap<>();

    /** The leader's numbers of the consumers that came with a resumption. */
    final Map<Identity, Long> resumed = new HashMap<>(0);

    final List<Delivery> deliveries = new ArrayList<>();

    /** If this is set, all deliveries that the leader has recorded under this holder are returned too. */
    @Nullable DeliveryHolder holder;

    Parting(LeaderPort leader) {
        this.leader = leader;
    }

    boolean isEmpty() {
        return consumers.isEmpty() && deliveries.isEmpty() && holder == null;
    }

    /**
     * Requeues the deliveries without raising their delivery counts, because no consumer has failed. The subscriptions
     * end only after that, so that the next active consumer gets these deliveries before newer messages.
     */
    void release(Loop from) {
        consumers.values().forEach(consumer -> leader.suspend(from, consumer));
        if (holder != null) {
            leader.settleAll(from, Settlement.RELEASE, holder);
        }
        leader.settle(from, Settlement.RELEASE, deliveries);
        leader.close(from, List.copyOf(consumers.values()), List.of(), ConsumerExit.INTERRUPTED, closed -> {});
    }

    /** Ends the subscriptions and requeues the deliveries, in one step. */
    void close(Loop from, ConsumerExit exit, Receiver<Integer> closed) {
        leader.close(from, List.copyOf(consumers.values()), deliveries, exit, closed);
    }
}
