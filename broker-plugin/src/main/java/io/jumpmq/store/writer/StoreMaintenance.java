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
 * What is seen to between rounds of writing: summaries of segments, segments that are of no use any more, damage, the files, and
 * room on the disk. For the writing thread.
 */
final class StoreMaintenance {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");
    private static final long CHECK_MILLIS = 1_000;

    private final WriterContext context;
    private final OpenQueues queues;
    private final ReplicaScan scan;

    private volatile long diskLimitBytes;
    private volatile boolean catalogIsFull;
    private long checkedNanos;
    private volatile Runnable onAlarmChange = () -> {};
    private boolean wasLowOnDisk;

    StoreMaintenance(WriterContext context, OpenQueues queues, ReplicaScan scan, long diskLimitBytes) {
        this.context = context;
        this.queues = queues;
        this.scan = scan;
        this.diskLimitBytes = diskLimitBytes;
    }

    /** Whether publishers have to wait for room. Any thread. */
    boolean isLowOnDisk() {
        return catalogIsFull || context.files().isLowOnDisk(diskLimitBytes);
    }

    /** Sets what runs after {@link #isLowOnDisk} has changed. Any thread. */
    void watchDiskAlarm(Runnable watcher) {
        onAlarmChange = watcher;
    }

    /** When less is free, publishers wait. Any thread. */
    long diskLimitBytes() {
        return diskLimitBytes;
    }

    /** The new limit is in effect when this returns. Any thread. */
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

    void run() throws IOException {
        MessageSegments segments = context.segments();
        SegmentFiles files = context.files();
        long now = context.nanoTime().getAsLong();
        scan.run(now); // Before compaction, whose copies are not written yet.
        Segment sealed = segments.segments().nextSealed();
        while (sealed != null) {
            Segment segment = sealed;
            files.run(() -> segments.writeSummary(segment));
            sealed = segments.segments().nextSealed();
        }
        Segment useless = segments.compact();
        if (useless != null) {
            // After the reads that were asked for, and not before its summary is written.
            context.reading().afterAll(() -> files.runInOrder(() -> segments.discard(useless)));
        }
        tellOfDamage();
        check(now);
        files.check(CHECK_MILLIS, isLowOnDisk());
        noteAlarm();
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

    /** Looks now and then whether the files are there, and for room for the catalog. */
    private void check(long now) {
        boolean due = now - checkedNanos > TimeUnit.MILLISECONDS.toNanos(CHECK_MILLIS);
        if (due) {
            checkedNanos = now;
            context.files().run(() -> {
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
