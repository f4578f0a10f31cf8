package io.jumpmq.store;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogRecorder;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.catalog.JournalRecorder;
import io.jumpmq.store.raft.DiskRaftStore;
import io.jumpmq.store.writer.SteppedThreads;
import io.microraft.persistence.RaftStoreSerializer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * A store on simulated disks. The work of its threads runs as simulation steps, so the power may fail after any step.
 */
public final class SimulatedStore implements NodeStorage {
    public static final long SEGMENT = 64 << 10;

    private static final int LOOPS = 3;
    private static final int READERS = 2;
    private static final long CONNECTION_BYTES = 16 << 20;
    private static final long TICK_NANOS = 10_000_000;

    private final Simulation simulation;
    private final SimulatedDisk messageDisk;
    private final DiskStore store;
    private final SteppedThreads threads;
    private final Map<String, SteppedExecutor> executors = new HashMap<>();
    private final List<Simulation.Work> workers =
            List.of(this::write, this::flush, this::read, () -> tasks("files").step());
    private final List<Throwable> defects = new ArrayList<>();
    private long nanos;
    private boolean broken;
    private boolean flushesWait;
    private boolean readsWait;

    /** Opens the store on these disks. */
    public SimulatedStore(Simulation simulation, SimulatedDisk catalogDisk, SimulatedDisk messageDisk)
            throws IOException {
        this(simulation, catalogDisk, messageDisk, new SimulatedDisk(), Duration.ZERO, SEGMENT);
    }

    /** Opens the store of a node that may belong to a cluster. */
    SimulatedStore(
            Simulation simulation,
            SimulatedDisk catalogDisk,
            SimulatedDisk messageDisk,
            SimulatedDisk consensusDisk,
            Duration flushEvery,
            long segmentBytes)
            throws IOException {
        this.simulation = simulation;
        this.messageDisk = messageDisk;
        store = new DiskStore(
                () -> {},
                new StoreDisks(catalogDisk, messageDisk, consensusDisk),
                new StoreSettings(4 << 20, flushEvery, 0, 1 << 20, StoreSettings.OnDamage.QUARANTINE),
                List.of(BasicFormat.INSTANCE, Amqp10Format.INSTANCE),
                new DiskStore.Environment(
                        segmentBytes,
                        READERS,
                        (what, failure) -> tasks(what),
                        simulation.nowMillis(),
                        () -> nanos += TICK_NANOS,
                        new SplittableRandom(simulation.nowMillis())::nextLong),
                this::failed);
        threads = new SteppedThreads(store.messages());
    }

    /** Starts a standalone node on these disks. */
    static SimulatedNode node(
            SimulatedDisk catalogDisk,
            SimulatedDisk messageDisk,
            SplittableRandom random,
            long nowMillis,
            long memoryBytes)
            throws IOException {
        Simulation simulation = Simulation.anyOrder(random, nowMillis);
        return new SimulatedNode(
                simulation, new SimulatedStore(simulation, catalogDisk, messageDisk), shape(memoryBytes));
    }

    public static SimulatedNode.Shape shape(long memoryBytes) {
        return new SimulatedNode.Shape(LOOPS, memoryBytes, CONNECTION_BYTES);
    }

    /** Makes a node write a catalog snapshot and begin a new journal. */
    static void snapshot(SimulatedNode node) {
        Loop loop = node.broker().commands().loop();
        JournalRecorder recorder = (JournalRecorder) ((SimulatedStore) node.storage()).store.catalogRecorder();
        node.execute(loop, () -> loop.run(() -> recorder.snapshot(node.broker().commands())));
    }

    private SteppedExecutor tasks(String what) {
        return executors.computeIfAbsent(what, unused -> new SteppedExecutor());
    }

    private void failed(Throwable cause) {
        if (cause instanceof IOException) {
            broken = true;
        } else {
            defects.add(cause);
        }
    }

    private boolean write() {
        try {
            return threads.write();
        } catch (IOException e) {
            broken = true;
            return true;
        }
    }

    /** Advances the store's clock, which is separate from the simulation's. */
    void pass(Duration time) {
        nanos += time.toNanos();
    }

    /** Suspends or resumes the reading threads. */
    public void holdReads(boolean on) {
        readsWait = on;
    }

    private boolean read() {
        return !readsWait && (tasks("read-0").step() || tasks("read-1").step());
    }

    /** Suspends or resumes the flushing thread. */
    public void holdFlushes(boolean on) {
        flushesWait = on;
    }

    private boolean flush() {
        try {
            return !flushesWait && threads.flush();
        } catch (IOException e) {
            broken = true;
            return true;
        }
    }

    @Override
    public Incarnation incarnation() {
        return store.incarnation();
    }

    @Override
    public CatalogLog catalogLog() {
        return store.catalogLog();
    }

    DiskRaftStore.Opened openRaftStore(RaftStoreSerializer serializer) throws IOException {
        return store.openRaftStore(serializer);
    }

    CatalogRecorder recorder() {
        return store.catalogRecorder();
    }

    @Override
    public MessageStore messages() {
        return store.messages();
    }

    @Override
    public List<Change> recovered() {
        return store.recoveredChanges();
    }

    @Override
    public long highestQueue() {
        return store.highestQueue();
    }

    @Override
    public void begin(List<Change> catalog) throws IOException {
        store.begin(catalog, false);
    }

    /** Starts the store of a node that will open its Raft log next. */
    void beginMember(List<Change> catalog) throws IOException {
        store.begin(catalog, true);
    }

    @Override
    public List<Simulation.Work> workers() {
        return workers;
    }

    @Override
    public boolean isBroken() {
        return broken;
    }

    @Override
    public boolean isFailing() {
        return messageDisk.isFailing();
    }

    @Override
    public List<Throwable> defects() {
        return defects;
    }

    @Override
    public void stop(Map<Long, Long> seen) throws IOException {
        threads.stop(seen);
        while (!broken && !threads.writeLast()) {
            workers.get(simulation.pick(workers.size())).step();
        }
        threads.flush();
    }
}
