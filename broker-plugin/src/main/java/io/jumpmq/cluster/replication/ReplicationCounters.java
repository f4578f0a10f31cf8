package io.jumpmq.cluster.replication;

import io.jumpmq.broker.runtime.ReplicationStatus;
import java.util.concurrent.atomic.LongAdder;

/** The counters behind {@link ReplicationStatus.Totals}. Thread-safe. */
final class ReplicationCounters {
    final LongAdder leaderChanges = new LongAdder();
    final LongAdder removals = new LongAdder();
    final LongAdder healedRecords = new LongAdder();
    final LongAdder commits = new LongAdder();
    final LongAdder commitNanos = new LongAdder();

    ReplicationStatus.Totals totals() {
        return new ReplicationStatus.Totals(
                leaderChanges.sum(), removals.sum(), healedRecords.sum(), commits.sum(), commitNanos.sum() / 1_000);
    }
}
