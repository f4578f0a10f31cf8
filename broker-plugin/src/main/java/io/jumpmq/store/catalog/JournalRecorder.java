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

/** Keeps the catalog in its journal. Flushing is seen to by the store's threads: the journal before messages of its queues. */
public final class JournalRecorder implements CatalogRecorder {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /** A snapshot for which there was no room is tried again after so long. */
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
     * Records nothing before {@link #begin}.
     *
     * @param queues ids of all queues that have messages, or may still get some
     * @param whenFlushed has something run when all that was written so far is flushed
     * @param logRoom whether the log that nodes agree on has room for entries of so many bytes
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
     * Begins a generation with the whole catalog.
     *
     * @param catalog the changes that lead to it
     * @throws NotWrittenException when the disk has no room
     */
    public void begin(List<Change> catalog) throws IOException {
        journal.snapshot(catalog, beyond(catalog));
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

    /** With its notes, or without if there is no room for them; empty: there is none. */
    private List<Change> write(CatalogLog.Decision decision) throws IOException {
        if (journal.append(decision.noted(), false)) {
            return decision.noted();
        }
        return journal.append(decision.changes(), decision.isShrinking()) ? decision.changes() : List.of();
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
            snapshot(catalog::snapshot);
        }
    }

    /** Begins a generation, if there is room for it. */
    public void snapshot(Supplier<List<Change>> catalog) {
        try {
            begin(catalog.get());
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

    /** Queues with messages that this catalog does not have: they are deleted, and their messages will be. */
    private Set<Long> beyond(List<Change> catalog) {
        Set<Long> beyond = new HashSet<>(queues.get());
        beyond.removeAll(SiteIds.in(catalog));
        return beyond;
    }
}
