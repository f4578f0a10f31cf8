package io.jumpmq.broker.queue.elastic.diagnosis;

import io.jumpmq.broker.queue.elastic.balancing.Interruptions;
import io.jumpmq.broker.queue.stats.OutageFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.metrics.QueueEvent;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reports for the log when a state of an elastic queue that needs an operator begins, and when it ends. */
public final class VerdictEvents {
    /** A change of the consumers must last this long, so that a restart or a short burst causes no report. */
    private static final long LASTING_MILLIS = 10_000;

    /** A condition that counts as changed once the change has lasted. */
    private static final class Condition {
        private volatile boolean holds;
        private boolean lastSample;
        private long sinceMillis;

        /** Takes a sample, and returns whether {@link #holds} has changed. */
        boolean changes(boolean sample, long nowMillis) {
            sinceMillis = sample == lastSample ? sinceMillis : nowMillis;
            lastSample = sample;
            boolean changes = sample != holds && nowMillis - sinceMillis >= LASTING_MILLIS;
            if (changes) {
                holds = sample;
            }
            return changes;
        }
    }

    private final Consumer<QueueEvent> events;
    private final Condition noConsumers = new Condition();
    private final Condition noPrefetchLimit = new Condition();

    /** The member that was last reported to have no prefetch limit. */
    private @Nullable String unlimited;

    /** The outage whose start has been reported, but not its end. */
    private volatile @Nullable OutageFigures outage;

    public VerdictEvents(Consumer<QueueEvent> events) {
        this.events = events;
    }

    /** Whether the start of a state has been reported, but not its end. Any thread may call it. */
    public boolean hasOpenReport() {
        return outage != null || noConsumers.holds || noPrefetchLimit.holds;
    }

    /** To be called every few seconds. */
    public void review(Verdict verdict, Interruptions interruptions, long nowMillis) {
        reviewOutage(interruptions, nowMillis);
        if (noConsumers.changes(verdict.kind() == Verdict.Kind.NO_CONSUMERS, nowMillis)) {
            events.accept(new QueueEvent.NoConsumers(!noConsumers.holds));
        }
        if (noPrefetchLimit.changes(verdict.prefetchedWithoutLimit() > 0, nowMillis)) {
            unlimited = noPrefetchLimit.holds ? verdict.member() : unlimited;
            events.accept(new QueueEvent.NoPrefetchLimit(Objects.requireNonNull(unlimited), !noPrefetchLimit.holds));
        }
    }

    /** An outage that returns while the queue still raises its rate of deliveries counts as the same one. */
    private void reviewOutage(Interruptions interruptions, long nowMillis) {
        OutageFigures reported = outage;
        OutageFigures current = interruptions.outage();
        if (reported == null && current != null) {
            outage = current;
            events.accept(new QueueEvent.OutageBegan(current.durationMillis()));
        } else if (reported != null
                && current == null
                && !interruptions.failures().isThrottled()) {
            outage = null;
            events.accept(new QueueEvent.OutageEnded(nowMillis - reported.sinceMillis()));
        }
    }
}
