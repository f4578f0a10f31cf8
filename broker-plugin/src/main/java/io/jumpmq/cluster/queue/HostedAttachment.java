package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryHolder;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Resumed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A remote origin's use of one leader, from its resumption until it detaches. The leader records its deliveries. */
final class HostedAttachment implements DeliveryHolder {
    final LeaderPort leader;

    /** The consumers that came with the resumption. */
    final List<HostedConsumer> resumed = new ArrayList<>(0);

    boolean hasDeliveries;
    boolean isDetached;

    /** The granted claims that {@linkplain Resumed#holdsBucketOnly only hold a bucket}, and so have no message. */
    private final List<Delivery> bucketHolds = new ArrayList<>(0);

    HostedAttachment(LeaderPort leader) {
        this.leader = leader;
    }

    /** Takes deliveries that were fetched or claimed. */
    void assign(Loop from, List<Delivery> deliveries) {
        if (!deliveries.isEmpty()) {
            hasDeliveries = true;
            deliveries.stream()
                    .filter(one -> Resumed.holdsBucketOnly(one.attempt()))
                    .forEach(bucketHolds::add);
            leader.assign(from, deliveries, this);
        }
    }

    /** Adds its deliveries, if it has had any, to what returns to its leader. */
    void takeBack(Map<LeaderPort, Parting> partings) {
        if (hasDeliveries) {
            hasDeliveries = false;
            Parting parting = partings.computeIfAbsent(leader, Parting::new);
            parting.holder = this;
            parting.deliveries.addAll(bucketHolds);
        }
    }
}
