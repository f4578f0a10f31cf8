package io.jumpmq.store.raft;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.DirectoryGuard;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.StoreFailure;
import io.microraft.persistence.RaftStoreSerializer;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The directory of the Raft log. A node reads it at every start, but opens it for writing only as a cluster member. */
public final class RaftDirectory {
    private final Disk disk;
    private final RaftRecovery.Found found;
    private final DirectoryGuard guard;
    private final StoreFailure failure;
    private volatile @Nullable DiskRaftStore store;

    public RaftDirectory(Disk disk, RaftRecovery.Found found, DirectoryGuard guard, StoreFailure failure) {
        this.disk = disk;
        this.found = found;
        this.guard = guard;
        this.failure = failure;
    }

    /**
     * Opens the log, at most once.
     *
     * @param reserve bytes kept free after the last record, so that a vote can be written on a full disk
     */
    public DiskRaftStore.Opened open(NodeId owner, RaftStoreSerializer serializer, long reserve) throws IOException {
        DiskRaftStore.Opened opened = DiskRaftStore.open(disk, guard, failure, owner, serializer, reserve, found);
        store = opened.store();
        return opened;
    }

    /** At least the free space that {@link #open} needs, for the log's new file and its spare one. */
    public long bytesToOpen(long reserve) {
        return 2 * (found.bytes + 2 * reserve);
    }

    /** Sets the mark of a {@link PendingStart}, given the number of the previous start. */
    public PendingStart beginStart(long previous) throws IOException {
        return new PendingStart(disk, previous);
    }

    /** Whether the directory is a backup that no operator has allowed to run at another address. */
    public boolean isBackupForItsAddress() throws IOException {
        return new RestoreMark(disk).isSet() && !new NewAddressMark(disk).isSet();
    }

    /** Whether entries of this many bytes can be appended; always true outside a cluster. */
    public boolean hasRoom(long bytes) {
        DiskRaftStore opened = store;
        return opened == null || opened.hasRoom(bytes);
    }

    public void close() throws IOException {
        DiskRaftStore opened = store;
        if (opened != null) {
            opened.close();
        }
    }
}
