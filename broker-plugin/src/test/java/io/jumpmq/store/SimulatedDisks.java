package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.catalog.CatalogRecovery;
import io.jumpmq.store.catalog.IncarnationFile;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegmentsTest;
import io.jumpmq.store.messages.SlotReader;
import io.jumpmq.store.raft.DiskRaftStore;
import io.jumpmq.store.repair.StoreInspection;
import io.microraft.persistence.RaftStoreSerializer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** The simulated disks of one node's data directory. */
public final class SimulatedDisks {
    private static final long UNLIMITED = Long.MAX_VALUE / 2;

    private final SimulatedDisk catalog;
    private final SimulatedDisk messages;
    private final SimulatedDisk consensus;
    private boolean limited;
    private FlushedMessages flushed;
    private int flushedAt;

    private SimulatedDisks(SimulatedDisk catalog, SimulatedDisk messages, SimulatedDisk consensus) {
        this.catalog = catalog;
        this.messages = messages;
        this.consensus = consensus;
    }

    public static SimulatedDisks empty() {
        return new SimulatedDisks(new SimulatedDisk(), new SimulatedDisk(), new SimulatedDisk());
    }

    /** Disks on which a node starts with this identity, so that a seed always gives the same run. */
    public static SimulatedDisks of(NodeId node) throws IOException {
        SimulatedDisks disks = empty();
        disks.open(Simulation.inOrder(0)).begin(List.of());
        IncarnationFile.create(disks.catalog, new Incarnation(node, 0));
        return new SimulatedDisks(disks.catalog.kill(), disks.messages.kill(), disks.consensus.kill());
    }

    /** The memory that all simulated files have allocated in order to grow, which real files would not. */
    public static long growthBytes() {
        return SparseBytes.GROWTH_BYTES.get();
    }

    /** Opens a store on these disks. */
    public NodeStorage open(Simulation simulation) throws IOException {
        return open(simulation, Duration.ZERO);
    }

    /** Opens a store that flushes at this interval, or before each confirm if it is zero. */
    public SimulatedStore open(Simulation simulation, Duration flushEvery) throws IOException {
        return open(simulation, flushEvery, SimulatedStore.SEGMENT);
    }

    /** Opens a store with this flush interval and segment size. */
    public SimulatedStore open(Simulation simulation, Duration flushEvery, long segmentBytes) throws IOException {
        return new SimulatedStore(simulation, catalog, messages, consensus, flushEvery, segmentBytes);
    }

    /** The catalog recorder of a store that was opened on these disks. */
    public static CatalogRecorder recorder(NodeStorage opened) {
        return ((SimulatedStore) opened).recorder();
    }

    /** Opens the Raft store of a store that was opened on these disks. */
    public static DiskRaftStore.Opened openRaftStore(NodeStorage opened, RaftStoreSerializer serializer)
            throws IOException {
        return ((SimulatedStore) opened).openRaftStore(serializer);
    }

    /** Limits the free space of the catalog's disk and of the Raft log's disk to this many bytes each. */
    public void room(long bytes) {
        catalog.room(bytes);
        consensus.room(bytes);
        limited = bytes < UNLIMITED;
    }

    /** The bytes that the message disk has received. */
    public long writtenBytes() {
        return messages.writtenBytes();
    }

    /** Sets whether the message disk is too full for a new segment. */
    public void fillMessageDisk(boolean full) {
        messages.room(full ? 0 : UNLIMITED);
    }

    /** Flips a bit in each stored message that contains this text; false if none does. */
    public boolean damage(String text) {
        return messages.damage(text.getBytes(UTF_8));
    }

    /** Runs {@code store repair}; true if it found damage. */
    public boolean repair() throws IOException {
        return !repairReport().isEmpty();
    }

    /** As {@link #repair}, and returns what the command reports. */
    public List<String> repairReport() throws IOException {
        try (StoreInspection inspection =
                StoreInspection.open(() -> {}, new StoreDisks(catalog, messages, consensus))) {
            return inspection.repair(OfflineReplay::run).stream()
                    .map(StoreInspection.Finding::what)
                    .toList();
        }
    }

    /** Runs {@code store mark-restored}. */
    public void markRestored() throws IOException {
        try (StoreInspection inspection =
                StoreInspection.open(() -> {}, new StoreDisks(catalog, messages, consensus))) {
            inspection.markRestored();
        }
    }

    /** The messages that would survive a power loss now. */
    public FlushedMessages flushed() {
        if (flushed == null || flushedAt != messages.changes()) {
            flushed = new FlushedMessages(messages.flushed());
            flushedAt = messages.changes();
        }
        return flushed;
    }

    /** The catalog that would survive a power loss now. */
    public List<Change> flushedCatalog() throws IOException {
        return CatalogRecovery.read(catalog.flushed(), (file, offset, what) -> {})
                .plain();
    }

    /** A copy of the directory with only what is flushed now. */
    public StoreDisks withoutUnflushed() {
        return new StoreDisks(catalog.withoutUnflushed(), messages.withoutUnflushed(), consensus.withoutUnflushed());
    }

    public boolean isLimited() {
        return limited;
    }

    /**
     * Makes one of the next writes or flushes of the catalog or the Raft log fail, either permanently or for a single
     * flush.
     */
    public void failSoon(SplittableRandom random) {
        SimulatedDisk disk = random.nextInt(3) == 0 ? catalog : consensus;
        int calls = random.nextInt(24);
        if (calls < 12) {
            disk.failAfter(calls);
        } else {
            disk.failOneFlush(calls % 6);
        }
    }

    /** Whether the planned failure has occurred. */
    public boolean hasFailed() {
        return catalog.isFailing() || consensus.isFailing();
    }

    /** Restores the free space and cancels the planned failures. */
    public void heal() {
        room(UNLIMITED);
        catalog.heal();
        consensus.heal();
    }

    /** The disks after a kill of the process or a power loss. */
    public SimulatedDisks crash(SplittableRandom random) {
        return random.nextBoolean()
                ? new SimulatedDisks(catalog.kill(), messages.kill(), consensus.kill())
                : new SimulatedDisks(catalog.crash(random), messages.crash(random), consensus.crash(random));
    }

    /** The stored messages of a queue. */
    public List<Stored> messages(long queue) throws IOException {
        SimulatedDisk copy = messages.kill();
        MessageSegments log = MessageSegments.open(copy, MessageSegmentsTest.supply(copy), SimulatedStore.SEGMENT);
        return new SlotReader(List.of(BasicFormat.INSTANCE, Amqp10Format.INSTANCE))
                .read(log.find(queue, 0, Priorities.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE))
                .messages();
    }
}
