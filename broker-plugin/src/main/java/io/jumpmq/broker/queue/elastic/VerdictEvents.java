package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.metrics.QueueEvent;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reports for the log when a state of an elastic queue that needs an operator begins, and when it ends. */
final class VerdictEvents {
    /** A change of the consumers must last this long, so that a restart or a short burst causes no report. */
    private static final long LASTING_MILLIS = 10_000;

    /** A condition that counts as changed once the change has lasted. */
    private static final class Condition {
        boolean holds;
        private boolean lastSample;
        private long sinceMillis;

        /** Takes a sample, and returns whether {@link #holds} has changed. */
        boolean changes(boolean sample, long nowMillis) {
            sinceMillis = sample == lastSample ? sinceMillis : nowMillis;
            lastSample = sample;
            boolean changes = sample != holds && nowMillis - sinceMillis >= LASTING_MILLIS;
            holds ^= changes;
            return changes;
        }
    }

    private final Consumer<QueueEvent> events;
    private final Condition noConsumers = new Condition();
    private final Condition noPrefetchLimit = new Condition();

    /** The member that was last reported to have no prefetch limit. */
    private @Nullable String unlimited;

    VerdictEvents(Consumer<QueueEvent> events) {
        this.events = events;
    }

    /** To be called every few seconds. */
    void review(Verdict verdict, long nowMillis) {
        if (noConsumers.changes(verdict.kind() == Verdict.Kind.NO_CONSUMERS, nowMillis)) {
            events.accept(new QueueEvent.NoConsumers(!noConsumers.holds));
        }
        if (noPrefetchLimit.changes(verdict.prefetched() > 0, nowMillis)) {
            unlimited = noPrefetchLimit.holds ? verdict.member() : unlimited;
            events.accept(new QueueEvent.NoPrefetchLimit(Objects.requireNonNull(unlimited), !noPrefetchLimit.holds));
        }
    }
}
