package io.jumpmq.store;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.raft.DiskRaftStore;
import io.jumpmq.store.raft.RaftRecovery;
import io.microraft.persistence.RaftStoreSerializer;
import java.io.IOException;
import java.util.SplittableRandom;

/** A node's log, vote and snapshot in their files, on a disk from which the power may go at any write. */
public final class SimulatedRaftDisk {
    /** Little, so that files grow often. */
    private static final long RESERVE = 1 << 10;

    private static final NodeId OWNER = NodeId.of(1, 1);

    private SimulatedDisk disk = new SimulatedDisk();

    /** Starts on what there is. */
    public DiskRaftStore.Opened open(RaftStoreSerializer serializer, Runnable onFailure) throws IOException {
        RaftRecovery.Found found = RaftRecovery.read(disk, DamageHandler.REFUSED);
        return DiskRaftStore.open(
                disk, () -> {}, new StoreFailure(cause -> onFailure.run()), OWNER, serializer, RESERVE, found);
    }

    /** All calls that change something fail after so many. */
    public void failAfter(int changes) {
        disk.failAfter(changes);
    }

    /** The power goes. */
    public void crash(SplittableRandom random) {
        disk = disk.crash(random);
    }

    /** The process ends. */
    public void kill() {
        disk = disk.kill();
    }
}
