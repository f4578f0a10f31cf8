package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.flow.Congestion;
import org.jspecify.annotations.Nullable;

/**
 * Why publishers to a queue have to wait: another node, its leader or a follower, can take no more.
 *
 * @param alarm what clients are told, for it may take long; empty: it is for a moment
 */
public record HomeCongestion(String alarm) {
    /** As much is on its way as may be. */
    public static final HomeCongestion BUSY = new HomeCongestion("");

    /** Null for {@link Congestion#NONE}. */
    public static @Nullable HomeCongestion of(Congestion congestion) {
        if (congestion == Congestion.NONE) {
            return null;
        }
        return congestion.isAlarm() ? new HomeCongestion(congestion.reason()) : BUSY;
    }

    /**
     * The alarm that forbids publishing to these queues from a node in the given state; empty if there is none. The node's own alarm
     * counts for its local queues, and for a message without a queue.
     */
    public static String alarmFor(QueuePort[] queues, Congestion here) {
        for (QueuePort queue : queues) {
            if (here.isAlarm() && queue.isHere()) {
                return here.reason();
            }
            HomeCongestion there = queue.congestion();
            if (there != null && !there.alarm.isEmpty()) {
                return there.alarm;
            }
        }
        return queues.length == 0 ? here.reason() : "";
    }
}
