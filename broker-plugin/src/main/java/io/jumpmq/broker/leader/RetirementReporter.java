package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.metrics.QueueEvent;
import org.jspecify.annotations.Nullable;

/**
 * Reports a retirement's start, progress, obstacles and end to the log and the HTTP API. It runs on the queue's loop.
 */
final class RetirementReporter {
    private final LeaderContext leader;
    private volatile @Nullable RetirementProgress progress;
    private boolean hasWarned;
    private boolean defersBind;

    RetirementReporter(LeaderContext leader) {
        this.leader = leader;
    }

    /** Null unless the queue is retiring. Any thread may call it, and the result may be slightly stale. */
    @Nullable RetirementProgress progress() {
        return progress;
    }

    void begun(Retirement retirement, long backlog) {
        hasWarned = false;
        defersBind = false;
        report(new QueueEvent.Retiring(retirement.exchange(), backlog));
    }

    /**
     * Publishes the progress. A new deferred bind repeats the warning about a stall, because an application now waits
     * too.
     */
    void update(Retirement retirement, RetirementProgress now) {
        if (!retirement.binds().isEmpty() && !defersBind) {
            report(new QueueEvent.BindDeferred(retirement.exchange()));
            hasWarned = false;
        }
        defersBind = !retirement.binds().isEmpty();
        String obstacle = now.obstacle();
        if (obstacle == null) {
            hasWarned = false;
        } else if (now.isBlocked() && !hasWarned) {
            hasWarned = true;
            report(new QueueEvent.RetirementStalled(retirement.exchange(), obstacle, defersBind));
        }
        progress = now;
    }

    /** @param last the retirement's last state, which still has its detour if it was interrupted */
    void ended(Retirement last, long moved, long backlog) {
        progress = null;
        report(new QueueEvent.RetirementEnded(last.exchange(), moved, backlog, last.hasDetour()));
    }

    private void report(QueueEvent event) {
        leader.node().queues().report(leader.queue(), event);
    }
}
