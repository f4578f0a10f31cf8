package io.jumpmq.management.review;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.StuckQueue;
import io.jumpmq.watch.GuardedTimer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the periodic review of a node's queues, on which their verdicts and the detection of hangs depend. The same
 * thread lets the queues follow a step of the system clock, and polls the {@link AlarmLog}.
 */
public final class NodeReview implements AutoCloseable {
    private static final Logger ALARMS = LoggerFactory.getLogger("jumpmq.alarm");
    private static final Logger SERVER = LoggerFactory.getLogger("jumpmq.server");

    /** Alarms can start and end within milliseconds, and logging each one would flood the log. */
    private static final long POLL_MILLIS = 500;

    private static final long REVIEW_MILLIS = 2_000;

    private final Node node;
    private final AlarmLog alarms;
    private final StuckLog stuck = new StuckLog(SERVER::warn);
    private final GuardedTimer timer = new GuardedTimer("jumpmq-review");

    /** Starts the thread. */
    public NodeReview(Node node) {
        this.node = node;
        this.alarms = new AlarmLog(node);
        timer.repeat(this::poll, POLL_MILLIS);
        timer.repeat(this::reviewQueues, REVIEW_MILLIS);
    }

    private void poll() {
        followClock();
        alarms.poll();
    }

    private void followClock() {
        long stepMillis = node.broker().queues().followClock();
        if (stepMillis != 0) {
            ALARMS.warn(
                    "The system clock was set {} by {} s. Timeouts, TTLs and the waits that began on this node keep their length; waits from before a restart or a failover follow the clock",
                    stepMillis > 0 ? "forward" : "back",
                    Math.round(Math.abs(stepMillis) / 1000.0));
        }
    }

    private void reviewQueues() {
        Stream<QueueRecord> reviewed =
                node.broker().queues().reviewConsumers().stream().filter(queue -> !queue.isHolding());
        stuck.report(
                StuckQueue.among(node, reviewed, StuckQueue::hasStuckKeys),
                node.clock().nowMillis());
    }

    @Override
    public void close() {
        timer.close();
        alarms.flush();
    }
}
