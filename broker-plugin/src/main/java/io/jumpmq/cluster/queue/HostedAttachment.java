package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Resumed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The state that this node keeps for one remote origin at one local queue leader, from the origin's resumption until it
 * detaches from that leader. The leader records this object as the holder of the origin's unsettled deliveries.
 */
final class HostedAttachment implements DeliveryHolder {
    final LeaderPort leader;

    /** The consumers that came with the resumption. */
    final List<HostedConsumer> resumed = new ArrayList<>(0);

    boolean hasDeliveries;
    boolean isDetached;

    /**
     * The deliveries from an elastic queue that the origin claimed in its resumption, but whose messages the leader
     * lacks. Until they are settled, other consumers get no messages from their buckets: see {@link
     * Resumed#holdsBucketOnly}.
     */
    private final List<Delivery> bucketHolds = new ArrayList<>(0);

    HostedAttachment(LeaderPort leader) {
        this.leader = leader;
    }

    /** Records deliveries from a get or a resumption as held by this origin. */
    void assign(Loop from, List<Delivery> deliveries) {
        if (!deliveries.isEmpty()) {
            hasDeliveries = true;
            deliveries.stream()
                    .filter(one -> Resumed.holdsBucketOnly(one.attempt()))
                    .forEach(bucketHolds::add);
            leader.assign(from, deliveries, this);
        }
    }

    /**
     * Arranges for this origin's unsettled deliveries to be returned to the leader, by adding them to that leader's
     * {@link Parting}. Does nothing if the origin never had a delivery.
     */
    void takeBack(Map<LeaderPort, Parting> partings) {
        if (hasDeliveries) {
            hasDeliveries = false;
            Parting parting = partings.computeIfAbsent(leader, Parting::new);
            parting.holder = this;
            parting.deliveries.addAll(bucketHolds);
        }
    }
}
