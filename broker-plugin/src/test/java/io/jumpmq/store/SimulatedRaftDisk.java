package io.jumpmq.store;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.DamageHandler;
import io.jumpmq.store.raft.DiskRaftStore;
import io.jumpmq.store.raft.RaftRecovery;
import io.microraft.persistence.RaftStoreSerializer;
import java.io.IOException;
import java.util.SplittableRandom;

/** A node's Raft log, vote and snapshot on a simulated disk, which may lose power at any write. */
public final class SimulatedRaftDisk {
    /** Small, so that the files grow often. */
    private static final long RESERVE = 1 << 10;

    private static final NodeId OWNER = NodeId.of(1, 1);

    private SimulatedDisk disk = new SimulatedDisk();

    /** Opens the store on the disk's current contents. */
    public DiskRaftStore.Opened open(RaftStoreSerializer serializer, Runnable onFailure) throws IOException {
        RaftRecovery.Found found = RaftRecovery.read(disk, DamageHandler.REFUSED);
        return DiskRaftStore.open(
                disk, () -> {}, new StoreFailure(cause -> onFailure.run()), OWNER, serializer, RESERVE, found);
    }

    /** Makes all modifying calls fail after this many more have succeeded. */
    public void failAfter(int changes) {
        disk.failAfter(changes);
    }

    /** Simulates a power loss. */
    public void crash(SplittableRandom random) {
        disk = disk.crash(random);
    }

    /** Simulates a kill of the process. */
    public void kill() {
        disk = disk.kill();
    }
}
