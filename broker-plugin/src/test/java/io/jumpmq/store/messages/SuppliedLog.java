package io.jumpmq.store.messages;

import io.jumpmq.store.SteppedExecutor;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FailStopDisk;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.format.Segment;
import java.io.IOException;

/** A message log with the store's own supply of files, so that its segments grow and are reused. */
public final class SuppliedLog {
    public final MessageSegments log;
    final SegmentFiles files;
    private final SteppedExecutor chores = new SteppedExecutor();

    /** Opens the log. A new one gets this secret. */
    public SuppliedLog(Disk unguarded, long segmentBytes, long secret) throws IOException {
        Disk disk = new FailStopDisk(unguarded);
        files = new SegmentFiles(disk, segmentBytes, chores, new StoreFailure(cause -> {}), () -> 1);
        SegmentRecovery found = SegmentRecovery.read(disk, files, segmentBytes, DamageHandler.REFUSED);
        log = found.log();
        log.begin(found, () -> secret);
        files.start();
    }

    /** Does the background work that is due. */
    public void prepare() {
        chores.runAll();
    }

    /** Measures the free space and allocates compaction's room, as the store does once a second. */
    void check() {
        files.check(-1, false, log.compactionRoomBytes());
        prepare();
    }

    /** Writes and flushes everything, and removes the oldest segment if it is obsolete. */
    void flushAndCompact() throws IOException {
        MessageSegments.Commit commit = log.write();
        if (commit != null) {
            commit.flush();
            log.flushed(commit);
        }
        Segment obsolete = log.compact(0, 0);
        if (obsolete != null) {
            log.discard(obsolete);
        }
        prepare();
    }
}
