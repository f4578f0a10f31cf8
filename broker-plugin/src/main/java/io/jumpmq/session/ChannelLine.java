package io.jumpmq.session;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ChannelProgress.Turn;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows a client through the deliveries of one channel or AMQP 1.0 session, and reports its {@link ChannelProgress} to the
 * consumers' queues. The <i>current</i> delivery is the first unsettled one after the highest tag that the client has settled. The
 * client has passed the earlier ones, and has not reached the later ones.
 */
public final class ChannelLine<T extends ChannelLine.Held> {
    /** A client that has passed more deliveries does not work in one line. Its queues then judge each consumer alone. */
    static final int MAX_PASSED = 10_000;

    /**
     * From this age of its current delivery on, the channel has a backlog. A queue that hands over must hear of that before it has
     * waited {@link SpreadLimits#stallMillis} for a settlement, so a channel without a backlog looks for one twice in this time.
     */
    private static final long BACKLOG_MILLIS = SpreadLimits.DEFAULT.stallMillis() / 2;

    /** A consumer whose deliveries are in the line. */
    public abstract static class Member {
        private long highestSettledTag;

        /** Passes the report to the consumer's queue. */
        protected abstract void report(ChannelProgress progress);
    }

    /** An unsettled delivery. */
    public interface Held extends DeliveryTimeouts.Timed {
        /** Null if no consumer has it. */
        @Nullable Member consumer();

        /** Whether the broker has already requeued it. */
        default boolean isTakenBack() {
            return false;
        }
    }

    private final UnackedDeliveries<T> unacked;
    private final Supplier<Collection<? extends Member>> members;
    private final BiPredicate<Long, T> isExtended;

    private long highestTag;
    private long advancedMillis = Long.MIN_VALUE;

    private long nextReportMillis = Long.MIN_VALUE;
    private boolean hasReportedBacklog;

    /**
     * @param members gives the channel's present consumers
     * @param isExtended tells whether the client has asked for more time for a delivery
     */
    public ChannelLine(
            UnackedDeliveries<T> unacked,
            Supplier<Collection<? extends Member>> members,
            BiPredicate<Long, T> isExtended) {
        this.unacked = unacked;
        this.members = members;
        this.isExtended = isExtended;
    }

    /** Notes that the client has settled a delivery, in whatever way. */
    public void settled(long tag, T held, long nowMillis) {
        if (tag > highestTag) {
            highestTag = tag;
            advancedMillis = nowMillis;
        }
        Member consumer = held.consumer();
        if (consumer != null) {
            consumer.highestSettledTag = Math.max(consumer.highestSettledTag, tag);
        }
    }

    /** Reports to the consumers' queues, if that is due. To be called at each tick, and after each frame that settles deliveries. */
    public void reportIfDue(long nowMillis) {
        if (nowMillis >= nextReportMillis) {
            report(BACKLOG_MILLIS, nowMillis);
            nextReportMillis = nowMillis + (hasReportedBacklog ? ChannelProgress.INTERVAL_MILLIS : BACKLOG_MILLIS / 2);
        }
    }

    /**
     * Reports how far a client that leaves has come, so that the queues blame no delivery that it has not reached. One that has
     * settled nothing has shown no line. It may run its queues side by side, and have crashed on any delivery.
     */
    public void onClose(long nowMillis) {
        report(highestTag > 0 ? 0 : Long.MAX_VALUE, nowMillis);
    }

    /** @param backlogMillis from this age of its current delivery on, the channel has a backlog */
    private void report(long backlogMillis, long nowMillis) {
        Collection<? extends Member> consumers = members.get();
        if (!hasReportedBacklog && (consumers.size() < 2 || unacked.size() == 0)) {
            return;
        }
        Map<Member, Turn> turns = new HashMap<>();
        long currentTag = unacked.findTag(MAX_PASSED + 1, (tag, held) -> {
            noteReached(tag, held, turns);
            return tag > highestTag && !held.isTakenBack();
        });
        T current = unacked.get(currentTag);
        if (current != null && nowMillis - current.deliveredMillis() >= backlogMillis) {
            long stalledMillis = isExtended.test(currentTag, current)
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
    private static void noteReached(long tag, Held held, Map<Member, Turn> turns) {
        Member consumer = held.consumer();
        if (consumer != null) {
            turns.put(consumer, tag < consumer.highestSettledTag ? Turn.NEXT_WAITS : Turn.REACHED);
        }
    }
}
