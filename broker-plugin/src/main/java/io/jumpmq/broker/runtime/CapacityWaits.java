package io.jumpmq.broker.runtime;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.port.QueuePort;
import java.util.ArrayList;
import java.util.List;

/** The answers to {@link QueuePort#awaitCapacity} that a local queue owes. On the queue's loop. */
final class CapacityWaits implements Runnable {
    /** A queue whose consumers hold more than this does not count as empty. */
    private static final long MAX_UNACKNOWLEDGED_BYTES = 4 << 20;

    private final QueueContext context;
    private final Loop loop;
    private final MessageQueue core;
    private final MessageLog log;
    private final List<Runnable> waiting = new ArrayList<>(0);

    CapacityWaits(QueueContext context, Loop loop, MessageQueue core, MessageLog log) {
        this.context = context;
        this.loop = loop;
        this.core = core;
        this.log = log;
    }

    void add(Runnable answer) {
        waiting.add(answer);
        checkNode();
    }

    /** To be called after each piece of the queue's work. */
    void checkQueue() {
        if (!waiting.isEmpty()
                && core.ready() == 0
                && core.figures().unacknowledgedBytes() <= MAX_UNACKNOWLEDGED_BYTES) {
            release();
        }
    }

    /** An alarm has changed. Any thread. */
    @Override
    public void run() {
        loop.submit(CapacityWaits::checkNode, this);
    }

    private void checkNode() {
        if (waiting.isEmpty()) {
            return;
        }
        alarmChanges().await(this);
        if (!context.backpressure().alarms().isEmpty() || log.congestion() != null) {
            return;
        }
        if (context.store().congestion() == Congestion.BUSY) {
            context.store().whenFlushed(loop, this::checkNode);
        } else {
            release();
        }
    }

    /** Gives all answers. */
    void release() {
        if (!waiting.isEmpty()) {
            alarmChanges().cancel(this);
            waiting.forEach(Runnable::run);
            waiting.clear();
        }
    }

    private Signal alarmChanges() {
        return context.backpressure().alarmChanges();
    }
}
