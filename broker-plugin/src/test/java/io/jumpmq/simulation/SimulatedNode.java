package io.jumpmq.simulation;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.security.Mechanisms;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.Permission;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A whole broker without sockets, with the virtual host "/" and the user guest. Its loops and its storage's threads are
 * {@linkplain Simulation.Actor simulated threads}.
 */
public final class SimulatedNode {
    /** The longest time that write-behind may hold a message back from the disk. */
    public static final long WRITE_BEHIND_MILLIS = 45;

    public static final String VHOST = "/";

    private static final int PACED_STEPS = 8;
    private static final int MAX_DRAWN_MESSAGES = 4;

    private static final List<ServiceLoader.Provider<ExchangeType>> TYPES =
            ServiceLoader.load(ExchangeType.class, ExchangeType.class.getClassLoader()).stream()
                    .toList();

    /**
     * The configuration of a node.
     *
     * @param loops the number of loops, without the catalog's
     * @param memoryBytes how much memory messages may take
     * @param connectionBytes how much of it connections may hold
     * @param placement creates the queue placement for a node with these loops
     * @param capacities the internal limits of its elastic queues
     */
    public record Shape(
            int loops,
            long memoryBytes,
            long connectionBytes,
            Function<List<Loop>, QueuePlacement> placement,
            Capacities capacities) {
        public Shape(
                int loops, long memoryBytes, long connectionBytes, Function<List<Loop>, QueuePlacement> placement) {
            this(loops, memoryBytes, connectionBytes, placement, Capacities.DEFAULT);
        }

        public Shape(int loops, long memoryBytes, long connectionBytes) {
            this(loops, memoryBytes, connectionBytes, unused -> QueuePlacement.HERE);
        }
    }

    private final Simulation simulation;
    private final NodeStorage storage;
    private final List<Throwable> failures = new ArrayList<>();
    private final List<Simulation.Actor> loopActors = new ArrayList<>();
    private final List<Simulation.Actor> workers = new ArrayList<>();
    private final List<Loop> loops = new ArrayList<>();
    private final Broker broker;
    private final Authenticator authenticator;
    private boolean restless;
    private long diskStallsUntilMillis;
    private boolean isDiskPaced;
    private int pacedSteps;

    /** Starts from the contents of its storage. */
    public SimulatedNode(Simulation simulation, NodeStorage storage, Shape shape) throws IOException {
        this.simulation = simulation;
        this.storage = storage;
        for (int i = 0; i < shape.loops; i++) {
            loops.add(loop(i));
        }
        Loop catalogLoop = loop(shape.loops);
        broker = new Broker(
                storage.incarnation(),
                loops,
                catalogLoop,
                TYPES.stream().map(ServiceLoader.Provider::get).toList(),
                new MemoryBudget(shape.memoryBytes, shape.connectionBytes, this::pageOut),
                storage.catalogLog(catalogLoop),
                storage.messages(),
                shape.placement.apply(loops));
        broker.queues().setCapacities(shape.capacities);
        authenticator = new Authenticator(
                broker.catalog()::user, Set.of(), Mechanisms.DEFAULT, new LoginGuard(simulation::nowMillis));
        List<Change> catalog = new ArrayList<>();
        catalogLoop.run(() -> {
            broker.commands().recover(storage.recovered(), storage.highestQueue());
            if (broker.catalog().vhosts().isEmpty()) {
                broker.commands()
                        .prepare(List.of(
                                new Command.CreateVhost(VHOST, "", Set.of()),
                                new Command.PutUser("guest", PasswordHash.of("guest", new byte[4]), Set.of()),
                                new Command.SetPermission(VHOST, "guest", Permission.ALL)));
            }
            catalog.addAll(broker.commands().snapshot());
        });
        storage.begin(catalog);
        for (Simulation.Work work : storage.workers()) {
            workers.add(simulation.actor(() -> step(work)));
        }
        if (storage.isAlone() && !storage.recovered().isEmpty()) {
            releaseEarlierIncarnations();
        }
    }

    private boolean step(Simulation.Work work) {
        boolean hasWorked = !isBroken() && !isDiskStalled() && work.step();
        if (hasWorked && isDiskPaced && ++pacedSteps % PACED_STEPS == 0) {
            stallDisk(1);
        }
        return hasWorked;
    }

    private Loop loop(int index) {
        Simulation.Actor actor = simulation.actor();
        loopActors.add(actor);
        return new Loop(index, actor.asLoopThread(failures));
    }

    /**
     * Lets the seed choose how much work fits into a turn. Mostly that is a few messages, so that decoding, commits and
     * settlements run in slices all the time.
     */
    public void drawTurns() {
        if (!simulation.oneIn(4)) {
            setMessagesPerTurn(1 + simulation.pick(MAX_DRAWN_MESSAGES));
        }
    }

    public void setMessagesPerTurn(int messages) {
        loops.forEach(loop -> loop.setStepsPerTurn(messages * Loop.STEPS_PER_MESSAGE));
    }

    private void releaseEarlierIncarnations() {
        CompletableFuture<?> released = broker.commands().releaseEarlierIncarnations();
        settleLoops();
        if (released.isCompletedExceptionally() && !isBroken()) {
            throw new IllegalStateException("what earlier lives left is still there");
        }
    }

    public Broker broker() {
        return broker;
    }

    public Authenticator authenticator() {
        return authenticator;
    }

    public VirtualHost vhost() {
        return Objects.requireNonNull(broker.catalog().vhost(VHOST));
    }

    public NodeStorage storage() {
        return storage;
    }

    public List<Loop> loops() {
        return loops;
    }

    /** The errors that neither a client's mistake nor a disk failure explains. */
    public List<Throwable> failures() {
        List<Throwable> all = new ArrayList<>(failures);
        all.addAll(storage.defects());
        return all;
    }

    /** Whether a disk has failed, so that the store does nothing more. */
    public boolean isBroken() {
        return storage.isBroken() || restless;
    }

    /** Whether the node never becomes idle, because it keeps retrying a full disk. */
    public boolean isRestless() {
        return restless && !storage.isBroken();
    }

    /** Runs a task on a loop's thread. */
    public void execute(Loop loop, Runnable task) {
        loopActors.get(loop.index()).execute(task);
    }

    /** Makes all queues page out, as when memory is short. */
    public void pageOut() {
        broker.queues().pageOut();
    }

    public long nowMillis() {
        return simulation.nowMillis();
    }

    /** Sets the system clock forward or back, and lets the queues follow, as a real node does within a second. */
    public void setSystemClock(long millis) {
        loopActors.forEach(actor -> actor.setSystemClock(millis));
        broker.queues().followClock();
    }

    /** Makes the system clock jump. The steady clock follows only forward jumps, as when a machine wakes from sleep. */
    public void jumpClock(long millis) {
        loopActors.forEach(actor -> actor.jumpClock(millis));
    }

    /** Stalls the storage's threads for this long from now on; 0 ends a stall. */
    public void stallDisk(long millis) {
        diskStallsUntilMillis = nowMillis() + millis;
    }

    /**
     * Sets whether the storage's threads pause after a few steps, as they do between attempts to write to a full disk.
     */
    public void paceDisk(boolean on) {
        isDiskPaced = on;
    }

    public boolean isDiskStalled() {
        return nowMillis() < diskStallsUntilMillis;
    }

    /** Stops or continues all its threads. */
    public void pause(boolean on) {
        loopActors.forEach(actor -> actor.pause(on));
        workers.forEach(actor -> actor.pause(on));
    }

    /** Stops or continues one loop. */
    public void pause(Loop loop, boolean on) {
        loopActors.get(loop.index()).pause(on);
    }

    public boolean step() {
        return simulation.step();
    }

    /** Runs all work that is due now. */
    public void settle() {
        expectRest(simulation.settle());
    }

    /** Lets time pass. */
    public void advance(long millis) {
        expectRest(simulation.advance(millis));
    }

    private void expectRest(boolean atRest) {
        if (!atRest) {
            if (!storage.isFailing()) {
                throw new AssertionError("it does not come to rest");
            }
            restless = true;
        }
    }

    /** Runs the loops until they are idle, with occasional steps of the storage. */
    public void settleLoops() {
        while (loopActors.stream().anyMatch(Simulation.Actor::step)) {
            work();
        }
    }

    private void work() {
        if (!workers.isEmpty() && simulation.oneIn(4)) {
            workers.get(simulation.pick(workers.size())).step();
        }
    }

    /** Stops in an orderly way, after the storage has finished its work. All clients must have disconnected. */
    public void stop() throws IOException {
        settleLoops();
        awaitDeferredSettlements();
        Map<Long, CompletableFuture<Long>> answers = broker.queues().noteSeen();
        settleLoops();
        Map<Long, Long> seen = new HashMap<>();
        answers.forEach((queue, answer) -> seen.put(queue, answer.join()));
        storage.stop(seen);
        kill();
    }

    /**
     * Waits, as a stopping node does, until the queues have applied the acknowledgements and rejects that were
     * deferred. The wait is limited, because the store may have failed or another node may not answer.
     */
    private void awaitDeferredSettlements() {
        for (int step = 0;
                step < 1_000 && broker.counters().deferredSettlements().sum() > 0;
                step++) {
            work();
            settleLoops();
        }
    }

    /** Stops the node between two steps, like a process that is killed. */
    public void kill() {
        loopActors.forEach(Simulation.Actor::leave);
        workers.forEach(Simulation.Actor::leave);
    }
}
