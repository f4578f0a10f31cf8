package io.jumpmq.store.writer;

import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.SegmentFiles;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The housekeeping that the writing thread does between writes: the daily scan of replicas, segment summaries,
 * compaction, damage reports, file checks, extending the catalog's journal, and the disk alarm.
 */
final class StoreMaintenance {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");
    private static final long CHECK_MILLIS = 1_000;

    private final WriterContext context;
    private final OpenQueues queues;
    private final ReplicaScan scan;

    private volatile long diskLimitBytes;
    private volatile boolean catalogIsFull;

    /** Whether compaction needs the space that further messages would take. */
    private volatile boolean isShortOfRoom;

    private long checkedNanos;
    private volatile Runnable onAlarmChange = () -> {};
    private boolean wasLowOnDisk;

    StoreMaintenance(WriterContext context, OpenQueues queues, ReplicaScan scan, long diskLimitBytes) {
        this.context = context;
        this.queues = queues;
        this.scan = scan;
        this.diskLimitBytes = diskLimitBytes;
    }

    /** Whether publishers must be blocked for lack of disk space. Thread-safe. */
    boolean isLowOnDisk() {
        return catalogIsFull || isShortOfRoom || context.files().isLowOnDisk(diskLimitBytes);
    }

    /** Sets the action that runs after {@link #isLowOnDisk} has changed. Thread-safe. */
    void watchDiskAlarm(Runnable watcher) {
        onAlarmChange = watcher;
    }

    /** The free disk space below which publishers are blocked. Thread-safe. */
    long diskLimitBytes() {
        return diskLimitBytes;
    }

    /** Sets the free space limit, which is in effect when this returns. Thread-safe. */
    void limitDisk(long bytes) {
        context.files().measure();
        diskLimitBytes = bytes;
        noteAlarm();
    }

    private synchronized void noteAlarm() {
        if (wasLowOnDisk != isLowOnDisk()) {
            wasLowOnDisk = !wasLowOnDisk;
            onAlarmChange.run();
        }
    }

    /** @param hasDeferred whether messages wait for space in the log */
    void run(boolean hasDeferred) throws IOException {
        MessageSegments segments = context.segments();
        isShortOfRoom = segments.isShortOfRoom() || (hasDeferred && segments.isKeepingRoom());

        SegmentFiles files = context.files();
        long now = context.nanoTime().getAsLong();
        scan.run(now); // Scan before compacting: the scan cannot read copies that are not written yet.
        // A summary speeds up a start, and lets it quarantine a damaged message instead of refusing the segment.
        // It can be written later, so it must not take the space that compaction needs.
        if (!isShortOfRoom) {
            writeSummaries(segments);
        }
        Segment useless = segments.compact(isLowOnDisk() ? Math.max(1, files.missingBytes(diskLimitBytes)) : 0, now);
        if (useless != null) {
            // The segment is deleted only after the pending reads, and after its summary is written.
            context.reading().afterAll(() -> files.chores().runInOrder(() -> segments.discard(useless)));
        }
        tellOfDamage();
        check(now);
        files.check(CHECK_MILLIS, isLowOnDisk(), segments.compactionRoomBytes());
        noteAlarm();
    }

    private void writeSummaries(MessageSegments segments) {
        Segment sealed = segments.segments().nextSealed();
        while (sealed != null) {
            Segment segment = sealed;
            context.files().chores().run(() -> segments.writeSummary(segment));
            sealed = segments.segments().nextSealed();
        }
    }

    private void tellOfDamage() {
        for (DamagedMessage message : context.segments().index().quarantine().news()) {
            LOG.error(
                    "Quarantined an unreadable message: {}. Its bytes are kept until the queue is purged or deleted."
                            + " Check the disk; 'jumpmq store check' shows details",
                    queues.describe(message));
            QueueLog log = queues.log(message.queue());
            if (log != null) {
                log.loop().submit(log.listener::damaged, message.position());
            }
        }
    }

    /** Periodically checks that the files still exist, and that the catalog's journal has free space. */
    private void check(long now) {
        boolean due = now - checkedNanos > TimeUnit.MILLISECONDS.toNanos(CHECK_MILLIS);
        if (due) {
            checkedNanos = now;
            context.files().chores().run(() -> {
                try {
                    context.guard().checkFiles();
                } catch (IOException e) {
                    context.failure().fail(e);
                }
            });
        }
        if (catalogIsFull ? due : context.journal().isShort()) {
            extendJournal();
        }
    }

    private void extendJournal() {
        try {
            context.journal().extend();
            if (catalogIsFull) {
                LOG.info("Disk space is available again for metadata");
            }
            catalogIsFull = false;
        } catch (IOException e) {
            if (!catalogIsFull) {
                LOG.warn(
                        "Cannot extend the metadata journal; publishers are blocked and declarations will soon be"
                                + " refused, but deletions still work: {}",
                        e.getMessage());
            }
            catalogIsFull = true;
        }
    }
}
