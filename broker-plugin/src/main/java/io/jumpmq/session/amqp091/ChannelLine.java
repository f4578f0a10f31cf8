package io.jumpmq.session.amqp091;

import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ChannelProgress.Turn;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.session.DeliveryTimeouts;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Follows a client through the deliveries of one channel, and reports its {@link ChannelProgress} to the consumers' queues. The
 * <i>current</i> delivery is the first unsettled one after the highest tag that the client has settled. The client has passed the
 * earlier ones, and has not reached the later ones.
 */
final class ChannelLine {
    /** A client that has passed more deliveries does not work in one line. Its queues then judge each consumer alone. */
    static final int MAX_PASSED = 10_000;

    private final UnackedDeliveries<Unacked> unacked;
    private final DeliveryTimeouts<Unacked> timeouts;

    private long highestTag;
    private long advancedMillis = Long.MIN_VALUE;

    private long nextReportMillis = Long.MIN_VALUE;
    private boolean hasReportedBacklog;

    ChannelLine(UnackedDeliveries<Unacked> unacked, DeliveryTimeouts<Unacked> timeouts) {
        this.unacked = unacked;
        this.timeouts = timeouts;
    }

    /** Notes that the client has settled a delivery, in whatever way. */
    void settled(long tag, Unacked held, long nowMillis) {
        if (tag > highestTag) {
            highestTag = tag;
            advancedMillis = nowMillis;
        }
        ChannelConsumer consumer = held.consumer();
        if (consumer != null) {
            consumer.settled(tag);
        }
    }

    /** Reports to the queues of these consumers, if that is due. */
    void onTick(Collection<ChannelConsumer> consumers, long nowMillis) {
        if (nowMillis < nextReportMillis || (!hasReportedBacklog && (consumers.size() < 2 || unacked.size() == 0))) {
            return;
        }
        nextReportMillis = nowMillis + ChannelProgress.INTERVAL_MILLIS;
        Map<ChannelConsumer, Turn> turns = new HashMap<>();
        long currentTag = unacked.findTag(MAX_PASSED + 1, (tag, held) -> {
            noteReached(tag, held, turns);
            return tag > highestTag && !held.isTakenBack();
        });
        Unacked current = unacked.get(currentTag);
        if (current != null && nowMillis - current.deliveredMillis() >= ChannelProgress.INTERVAL_MILLIS) {
            long stalledMillis = timeouts.isExtended(currentTag)
                    ? 0
                    : Math.max(1, nowMillis - Math.max(current.deliveredMillis(), advancedMillis));
            consumers.forEach(consumer ->
                    consumer.report(new ChannelProgress(turns.getOrDefault(consumer, Turn.ALL_WAIT), stalledMillis)));
            hasReportedBacklog = true;
        } else if (hasReportedBacklog) {
            consumers.forEach(consumer -> consumer.report(ChannelProgress.NO_BACKLOG));
            hasReportedBacklog = false;
        }
    }

    /** The tags rise, so a consumer's last reached delivery decides its turn. */
    private static void noteReached(long tag, Unacked held, Map<ChannelConsumer, Turn> turns) {
        ChannelConsumer consumer = held.consumer();
        if (consumer != null) {
            turns.put(consumer, consumer.hasPassed(tag) ? Turn.NEXT_WAITS : Turn.REACHED);
        }
    }
}
