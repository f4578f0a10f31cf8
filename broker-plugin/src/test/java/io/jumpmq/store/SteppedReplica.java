package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/** One queue's log in a store whose threads a test runs step by step. */
final class SteppedReplica implements LogListener, LoopThread {
    static final long QUEUE = 1;
    static final List<Change> CATALOG = List.of(
            new Change.VhostCreated("/", "", Set.of()),
            new Change.QueueDeclared("/", "q", QUEUE, true, false, TestIds.NODE, null, FieldTable.EMPTY));

    private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
    final Loop loop = new Loop(0, this);
    final SimulatedDisk catalog;
    final SimulatedDisk disk;
    final SimulatedStore store;
    final ReplicaLog log;
    final List<Long> damaged = new ArrayList<>();
    final List<Loaded> loads = new ArrayList<>();

    SteppedReplica() throws IOException {
        this(new SimulatedDisk(), new SimulatedDisk());
    }

    SteppedReplica(SimulatedDisk catalog, SimulatedDisk disk) throws IOException {
        this(catalog, disk, Duration.ZERO);
    }

    private SteppedReplica(SimulatedDisk catalog, SimulatedDisk disk, Duration flushEvery) throws IOException {
        this.catalog = catalog;
        this.disk = disk;
        store = new SimulatedStore(
                Simulation.inOrder(0), catalog, disk, new SimulatedDisk(), flushEvery, SimulatedStore.SEGMENT);
        log = store.messages().open(QUEUE, loop, this);
        store.begin(CATALOG);
        settle();
    }

    static SteppedReplica flushingEvery(Duration interval) throws IOException {
        return new SteppedReplica(new SimulatedDisk(), new SimulatedDisk(), interval);
    }

    SteppedReplica afterPowerLoss(SplittableRandom random) throws IOException {
        return new SteppedReplica(catalog.crash(random), disk.crash(random));
    }

    void call(Consumer<ReplicaLog> calls) {
        loop.run(() -> calls.accept(log));
    }

    /** Runs one step of the writer and all work that results from it. Returns false if nothing happened. */
    boolean step() {
        int changes = disk.changes();
        boolean worked = !store.isBroken() && store.workers().get(0).step();
        for (Simulation.Work worker : store.workers().subList(1, store.workers().size())) {
            while (!store.isBroken() && worker.step()) {}
        }
        worked |= disk.changes() != changes;
        while (!turns.isEmpty()) {
            turns.remove().run();
            worked = true;
        }
        assertThat(store.defects()).isEmpty();
        return worked;
    }

    /**
     * Runs steps until several in a row do nothing, because the writer does some of its work only after an idle step.
     */
    void settle() {
        int idle = 0;
        for (int steps = 0; idle < 4; steps++) {
            assertThat(steps).as("steps until the store is idle").isLessThan(10_000);
            idle = step() ? 0 : idle + 1;
        }
    }

    /** Returns a list that gets an element once the log reports all earlier calls as safe. */
    List<Boolean> safe() {
        List<Boolean> answers = new ArrayList<>();
        call(log -> log.whenSafe(() -> answers.add(true)));
        return answers;
    }

    <T> T ask(Consumer<Receiver<T>> question) {
        List<T> answers = new ArrayList<>();
        loop.run(() -> question.accept(answers::add));
        settle();
        assertThat(answers).hasSize(1);
        return answers.get(0);
    }

    Inventory inventory() {
        return ask(log::inventory);
    }

    Loaded read(long from) {
        return ask(answer -> log.read(from, 1000, 1 << 20, answer));
    }

    Loaded load(int maxBytes, long... positions) {
        call(log -> log.load(positions, maxBytes, 0));
        settle();
        return loads.remove(loads.size() - 1);
    }

    Recovered recovered() {
        return ask(answer -> log.recover(QueueSettings.plain(true, false), answer));
    }

    /** The ready messages with a bucket, each as "POSITION in BUCKET". */
    List<String> buckets() {
        List<String> found = new ArrayList<>();
        recovered().buckets().forEach((position, bucket) -> found.add(position + " in " + bucket));
        return found;
    }

    /** All readable messages, by position. */
    NavigableMap<Long, String> contents() {
        NavigableMap<Long, String> found = new TreeMap<>();
        for (Loaded some = read(0); !some.messages().isEmpty(); some = read(found.lastKey() + 1)) {
            some.messages().forEach(one -> found.put(one.position(), describe(one)));
        }
        return found;
    }

    static String describe(Stored one) {
        return new String(one.message().body(), UTF_8).trim() + " " + one.expiresAtMillis() + " " + one.deliveryCount()
                + " " + one.death() + " " + one.persistent() + " " + one.annotated() + " " + one.stamp() + " "
                + one.bucket();
    }

    @Override
    public void durable(long position) {
        throw new AssertionError("nothing was appended, but " + position + " is reported as durable");
    }

    @Override
    public void loaded(Loaded loaded) {
        loads.add(loaded);
    }

    @Override
    public void damaged(long position) {
        damaged.add(position);
    }

    @Override
    public void execute(Runnable task) {
        turns.add(task);
    }

    @Override
    public Timer schedule(Runnable task, long delayMillis) {
        throw new AssertionError("a log sets no timers");
    }

    @Override
    public long nowMillis() {
        return 1;
    }

    @Override
    public void failed(Throwable failure) {
        throw new AssertionError(failure);
    }
}
