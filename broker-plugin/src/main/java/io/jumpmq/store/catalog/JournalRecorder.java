package io.jumpmq.store.catalog;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.SiteIds;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.disk.StoreFailure;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records catalog changes in the {@link CatalogJournal}. Recording does not flush. Unless a caller uses {@link #flush},
 * that is left to the message store's threads. They flush the journal first, so that a queue's declaration is durable
 * before its messages.
 */
public final class JournalRecorder implements CatalogRecorder {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /** The delay before a snapshot that failed on a full disk is retried. */
    private static final long SNAPSHOT_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final CatalogJournal journal;
    private final Supplier<Set<Long>> queues;
    private final Consumer<Runnable> whenFlushed;
    private final LongPredicate logRoom;
    private final StoreFailure failure;
    private final LongSupplier nanoTime;

    private boolean snapshotFailed;
    private long snapshotFailedNanos;

    /**
     * Creates a recorder, which records nothing before {@link #begin}.
     *
     * @param queues supplies the ids of all queues that have messages, or may still get some
     * @param whenFlushed runs an action once everything written so far is flushed; if the store has a flush interval,
     *     it does not wait for the flush
     * @param logRoom tests whether the Raft log has space for entries of the given size
     */
    public JournalRecorder(
            CatalogJournal journal,
            Supplier<Set<Long>> queues,
            Consumer<Runnable> whenFlushed,
            LongPredicate logRoom,
            StoreFailure failure,
            LongSupplier nanoTime) {
        this.journal = journal;
        this.queues = queues;
        this.whenFlushed = whenFlushed;
        this.logRoom = logRoom;
        this.failure = failure;
        this.nanoTime = nanoTime;
    }

    /**
     * Writes a snapshot of the whole catalog, and starts a new journal file after it.
     *
     * @param catalog the changes that rebuild the catalog
     * @throws NotWrittenException if the disk is full
     */
    public void begin(List<Change> catalog) throws IOException {
        journal.snapshot(catalog, beyond(catalog));
    }

    /** The free space that {@link #begin} needs for this catalog. */
    public long bytesToBegin(List<Change> catalog) {
        return journal.bytesForFirstSnapshot(catalog, beyond(catalog));
    }

    @Override
    public boolean record(CatalogLog.Decision decision, CatalogLog.Machine catalog) throws IOException {
        failure.check();
        try {
            List<Change> recorded = write(decision);
            if (recorded.isEmpty()) {
                return false;
            }
            apply(recorded, catalog);
            return true;
        } catch (IOException e) {
            failure.fail(e);
            throw e;
        }
    }

    /**
     * Writes the changes of one request. If space is short, it leaves out the entries that only add to a ring's
     * history. Returns the written changes, or an empty list if the disk is full.
     */
    private List<Change> write(CatalogLog.Decision decision) throws IOException {
        if (journal.append(decision.noted(), false)) {
            return decision.noted();
        }
        boolean always = decision.isRemovalWithWaits() ? journal.hasSpare(decision.changes()) : decision.isShrinking();
        return journal.append(decision.changes(), always) ? decision.changes() : List.of();
    }

    private void apply(List<Change> changes, CatalogLog.Machine catalog) throws IOException {
        boolean applied = false;
        try {
            catalog.apply(changes);
            applied = true;
        } finally {
            if (!applied) {
                journal.retract();
            }
        }
    }

    @Override
    public void whenFlushed(Runnable action) {
        whenFlushed.accept(action);
    }

    @Override
    public boolean hasRoom(long bytes) {
        try {
            return !failure.isThere() && logRoom.test(bytes) && journal.hasRoom(bytes);
        } catch (IOException e) {
            failure.fail(e);
            return false;
        }
    }

    @Override
    public void flush() throws IOException {
        failure.check();
        try {
            journal.flush();
        } catch (IOException e) {
            failure.fail(e);
            throw e;
        }
    }

    @Override
    public void compact(CatalogLog.Machine catalog) {
        if (journal.isLong() && !isSnapshotTooSoon()) {
            snapshot(catalog);
        }
    }

    /** Replaces the journal with a snapshot of the catalog, unless the disk is full. */
    public void snapshot(CatalogLog.Machine catalog) {
        try {
            List<Change> changes = catalog.snapshot();
            journal.snapshot(changes, beyond(changes), catalog::noteProgress);
            snapshotFailed = false;
        } catch (NotWrittenException e) {
            LOG.warn("Cannot write a metadata snapshot; will retry: {}", e.getMessage());
            snapshotFailed = true;
            snapshotFailedNanos = nanoTime.getAsLong();
        } catch (IOException e) {
            failure.fail(e);
        }
    }

    private boolean isSnapshotTooSoon() {
        return snapshotFailed && nanoTime.getAsLong() - snapshotFailedNanos < SNAPSHOT_RETRY_NANOS;
    }

    /**
     * The ids of queues that the message store still knows, but that are not in this catalog. These queues were
     * deleted, and the deletion of their messages is pending.
     */
    private Set<Long> beyond(List<Change> catalog) {
        Set<Long> beyond = new HashSet<>(queues.get());
        beyond.removeAll(SiteIds.in(catalog));
        return beyond;
    }
}
