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
 * The session of a remote origin with one local leader, from its resumption until it detaches. The leader records the
 * origin's unsettled deliveries under this object.
 */
final class HostedAttachment implements DeliveryHolder {
    final LeaderPort leader;

    /** The consumers that came with the resumption. */
    final List<HostedConsumer> resumed = new ArrayList<>(0);

    boolean hasDeliveries;
    boolean isDetached;

    /**
     * The resumed deliveries of an elastic queue whose message the leader lacks. Until they are settled, they
     * {@linkplain Resumed#holdsBucketOnly keep their buckets} from other consumers.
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

    /** Adds this origin's unsettled deliveries, if it has had any, to those that are returned to the leader. */
    void takeBack(Map<LeaderPort, Parting> partings) {
        if (hasDeliveries) {
            hasDeliveries = false;
            Parting parting = partings.computeIfAbsent(leader, Parting::new);
            parting.holder = this;
            parting.deliveries.addAll(bucketHolds);
        }
    }
}
