package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.runtime.QueueContext;
import java.util.ArrayDeque;

/**
 * Applies flow control to a queue's publishers, by granting credit to the event loops that publish to it in the order
 * of their requests. It runs on the loop of the queue's leader. A grant waits:
 *
 * <ul>
 * <li>until the queue's earlier writes are safe, if the store or a follower is behind;
 * <li>until a resource alarm ends, unless the queue is empty. An empty queue may be a dead-letter queue, whose
 *     consumers must get the dead letters for the alarm to end;
 * <li>while the queue is being drained from a ring, and publishers fill it too fast for its backlog to shrink;
 * <li>until fast consumers have caught up, but only briefly, so that a queue still absorbs a burst.
 * </ul>
 */
final class CreditGrants {
    /** During a resource alarm, a queue with more unacknowledged bytes than this does not count as empty. */
    private static final long MAX_UNACKNOWLEDGED_BYTES = 4 << 20;

    /**
     * While consumers are behind, a grant is delayed by at most {@link #STEP_MILLIS} for every this many bytes of the
     * credit window.
     */
    private static final int STEP_BYTES = 64 << 10;

    private static final long STEP_MILLIS = 2;

    private static final class Request {
        final Runnable grant;
        boolean awaitsLog;
        boolean awaitsConsumers;

        Request(Runnable grant) {
            this.grant = grant;
        }
    }

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final MessageQueue core;
    private final MessageLog log;
    private final ConsumerLag lag = new ConsumerLag();
    private final Signal.Watch alarmWatch;
    private final ArrayDeque<Request> waiting = new ArrayDeque<>(0);
    private boolean isThrottled;

    CreditGrants(LeaderContext leader, MessageQueue core, MessageLog log) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.core = core;
        this.log = log;
        this.alarmWatch = context.backpressure().alarmChanges().watch(loop, this::grantDue);
    }

    void request(Runnable grant) {
        Request request = new Request(grant);
        waiting.add(request);
        request.awaitsConsumers = lag.isBehind(core, loop.nowMillis());
        request.awaitsLog = log.hasLaggingFollower() || (context.store().congestion() == Congestion.BUSY && writes());
        if (request.awaitsConsumers) {
            delay(request, queue.port().creditWindow() / STEP_BYTES);
        }
        if (request.awaitsLog) {
            log.whenSafe(() -> {
                request.awaitsLog = false;
                grantDue();
            });
        }
    }

    /**
     * Delays a grant by a chain of {@code steps} short timers instead of one long one. Each timer fires late when CPU
     * is short, so the delay grows just when consumers need more time.
     */
    private void delay(Request request, int steps) {
        if (steps > 0 && request.awaitsConsumers) {
            loop.schedule(() -> delay(request, steps - 1), STEP_MILLIS);
        } else {
            request.awaitsConsumers = false;
            grantDue();
        }
    }

    private boolean writes() {
        return queue.durable()
                || core.figures().pagedOut() > 0
                || core.deliveryMemory().hasReleasedBodies();
    }

    /**
     * Samples the consumers' lag, and grants the requests that are due. It is called after each piece of the queue's
     * work, including a request.
     */
    void update() {
        lag.sample(core, loop.nowMillis());
        grantDue();
    }

    /**
     * Sets whether grants are withheld because the queue is being drained from a ring. It takes effect with the next
     * {@link #update}.
     */
    void throttle(boolean on) {
        isThrottled = on;
    }

    private void grantDue() {
        while (!waiting.isEmpty() && isDue(waiting.element())) {
            grantNext();
        }
    }

    private boolean isDue(Request request) {
        if (request.awaitsLog || (request.awaitsConsumers && lag.isBehind(core, loop.nowMillis()))) {
            return false;
        } else if (hasAlarm() && !isEmpty()) {
            alarmWatch.start();
            return false;
        }
        return !isThrottled;
    }

    /** Whether this node or an in-sync follower has a resource alarm. Any thread may call it. */
    boolean hasAlarm() {
        return context.backpressure().congestion().isAlarm() || !log.alarm().isEmpty();
    }

    private boolean isEmpty() {
        return core.ready() == 0 && core.figures().unacknowledgedBytes() <= MAX_UNACKNOWLEDGED_BYTES;
    }

    /** Grants all waiting requests, because the leader has resigned or the queue is deleted. */
    void grantAll() {
        while (!waiting.isEmpty()) {
            grantNext();
        }
    }

    private void grantNext() {
        alarmWatch.stop();
        Request request = waiting.remove();
        request.awaitsConsumers = false;
        request.grant.run();
    }
}
