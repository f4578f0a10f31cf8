package io.jumpmq.broker.flow;

import io.jumpmq.broker.queue.HomeCongestion;
import io.jumpmq.broker.queue.QueuePort;

/** Why publishers have to wait. */
public enum Congestion {
    /** They need not. */
    NONE(""),
    /** For a moment: the disk has not flushed what came. */
    BUSY(""),
    MEMORY("low on memory"),
    DISK("low on disk");

    private final String reason;

    Congestion(String reason) {
        this.reason = reason;
    }

    /** Whether it may take long, so that clients are told. */
    public boolean isAlarm() {
        return !reason.isEmpty();
    }

    /** What clients are told, as by RabbitMQ. */
    public String reason() {
        return reason;
    }

    /**
     * The alarm that forbids publishing to these queues from a node in this state: the node's own for a local queue or for no
     * queue, that of its home for a remote queue. Empty: there is none.
     */
    public String alarmFor(QueuePort[] queues) {
        for (QueuePort queue : queues) {
            String alarm = queue.isHere() ? reason : alarmAtHome(queue);
            if (!alarm.isEmpty()) {
                return alarm;
            }
        }
        return queues.length == 0 ? reason : "";
    }

    private static String alarmAtHome(QueuePort queue) {
        HomeCongestion there = queue.congestion();
        return there == null ? "" : there.alarm();
    }
}
