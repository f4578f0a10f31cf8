package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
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

/** What one node has its data directory on. */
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

    /** Empty ones. */
    public static SimulatedDisks empty() {
        return new SimulatedDisks(new SimulatedDisk(), new SimulatedDisk(), new SimulatedDisk());
    }

    /** Those of a node that has this identity when it starts, so that a seed tells the same story each time. */
    public static SimulatedDisks of(NodeId node) throws IOException {
        SimulatedDisks disks = empty();
        disks.open(Simulation.inOrder(0)).begin(List.of());
        IncarnationFile.create(disks.catalog, new Incarnation(node, 0));
        return new SimulatedDisks(disks.catalog.kill(), disks.messages.kill(), disks.consensus.kill());
    }

    /** Opens a store on them. */
    public NodeStorage open(Simulation simulation) throws IOException {
        return open(simulation, Duration.ZERO);
    }

    /** Opens a store that flushes at this interval; zero: before each confirm. */
    public SimulatedStore open(Simulation simulation, Duration flushEvery) throws IOException {
        return open(simulation, flushEvery, SimulatedStore.SEGMENT);
    }

    /** The same with segments of another size. */
    public SimulatedStore open(Simulation simulation, Duration flushEvery, long segmentBytes) throws IOException {
        return new SimulatedStore(simulation, catalog, messages, consensus, flushEvery, segmentBytes);
    }

    /** Where a store that was opened here keeps its catalog. */
    public static CatalogRecorder recorder(NodeStorage opened) {
        return ((SimulatedStore) opened).recorder();
    }

    /** The engine's store beside it. */
    public static DiskRaftStore.Opened openRaftStore(NodeStorage opened, RaftStoreSerializer serializer)
            throws IOException {
        return ((SimulatedStore) opened).openRaftStore(serializer);
    }

    /** From now on, catalog and consensus log can each grow by so much, beyond what they have taken already. */
    public void room(long bytes) {
        catalog.room(bytes);
        consensus.room(bytes);
        limited = bytes < UNLIMITED;
    }

    /** From now on no new segment fits on the disk, or every one does. */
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
            return inspection.repair().stream()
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

    public boolean isLimited() {
        return limited;
    }

    /** One of the next writes or flushes of the catalog or the consensus log fails, and all after it; or only one flush does. */
    public void failSoon(SplittableRandom random) {
        SimulatedDisk disk = random.nextInt(3) == 0 ? catalog : consensus;
        int calls = random.nextInt(24);
        if (calls < 12) {
            disk.failAfter(calls);
        } else {
            disk.failOneFlush(calls % 6);
        }
    }

    /** Whether it has come to that. */
    public boolean hasFailed() {
        return catalog.isFailing() || consensus.isFailing();
    }

    /** There is room, and what was to fail does not. */
    public void heal() {
        room(UNLIMITED);
        catalog.heal();
        consensus.heal();
    }

    /** What is there after the process was killed, or the power went. */
    public SimulatedDisks crash(SplittableRandom random) {
        return random.nextBoolean()
                ? new SimulatedDisks(catalog.kill(), messages.kill(), consensus.kill())
                : new SimulatedDisks(catalog.crash(random), messages.crash(random), consensus.crash(random));
    }

    /** The messages that a queue has there. */
    public List<Stored> messages(long queue) throws IOException {
        SimulatedDisk copy = messages.kill();
        MessageSegments log = MessageSegments.open(copy, MessageSegmentsTest.supply(copy), SimulatedStore.SEGMENT);
        return new SlotReader(List.of(BasicFormat.INSTANCE, Amqp10Format.INSTANCE))
                .read(log.find(queue, 0, Priorities.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE))
                .messages();
    }
}
