package io.jumpmq.app.watchdog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.app.CapturedLog;
import io.jumpmq.app.cluster.Membership;
import io.jumpmq.app.startup.StartReport;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Fitness;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.loop.SteppedThread;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.management.node.Availability;
import io.jumpmq.management.node.KeptObjects;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeSettings;
import io.jumpmq.management.node.StartupBindings;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConnectionLimit;
import io.jumpmq.session.Connections;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.session.SocketBudget;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.disk.DiskStalls;
import io.jumpmq.testing.Timeouts;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the watchdog decides. The test moves its timer, so no time passes. */
@Timeout(value = Timeouts.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WatchdogTest {
    private static final String STALL = "event loop 0 has made no progress for over 10 s";
    private static final String HANG = "this node's event loop 0 has made no progress for over 60 s";
    private static final String DISK_STALL = "this node's disk has not responded for 10 s";
    private static final String CUT_OFF = "this node is cut off";

    private final SteppedThread loopThread = new SteppedThread();
    private final Loop clientLoop = new Loop(0, loopThread);
    private final StickingThread loop = StickingThread.waiting("event loop 0");
    private final StickingThread catalog = new StickingThread("catalog loop", loop.thread());
    private final StickingThread writer = StickingThread.waiting("store writer");
    private final DiskStalls disk = new DiskStalls();
    private final Peers cluster = new Peers();
    private final Recorder actions = new Recorder();
    private final ManualTimer timer = new ManualTimer();
    private final CapturedLog log = new CapturedLog("jumpmq.server");
    private final Node node = node();
    private final Availability availability = node.availability();

    /** Ends the steps of a shutdown that the watchdog has given up. */
    private final CompletableFuture<Boolean> testEnded = new CompletableFuture<>();

    /** The node's cluster, as far as the watchdog uses it. */
    private static final class Peers implements Membership {
        Fitness fitness = Fitness.FIT;
        boolean isInMinority;
        String stall = "never told";

        @Override
        public Fitness fitness() {
            return fitness;
        }

        @Override
        public boolean isInMinority() {
            return isInMinority;
        }

        @Override
        public void setStall(String description) {
            stall = description;
        }

        @Override
        public Incarnation incarnation() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CatalogLog log() {
            throw new UnsupportedOperationException();
        }

        @Override
        public QueuePlacement placement() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Cluster cluster() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void begin(Broker broker, ClientConnections connections, BooleanSupplier drained, StartReport report) {}

        @Override
        public void close() {}
    }

    /** Records what the watchdog does to the node. */
    private static final class Recorder implements Watchdog.Actions, Availability.Listener, SocketBudget.Descriptors {
        final List<Thread> disconnected = new ArrayList<>();
        final List<String> hangs = new CopyOnWriteArrayList<>();

        @Nullable RuntimeException failure;

        int descriptorCounts;

        @Override
        public void disconnectClientsOf(Thread stuck) {
            if (failure != null) {
                throw failure;
            }
            disconnected.add(stuck);
        }

        @Override
        public void hangs(String reason) {
            hangs.add(reason);
        }

        @Override
        public void pause(String reason) {}

        @Override
        public void resume() {}

        @Override
        public void handOver() {}

        @Override
        public long limit() {
            return 1_024;
        }

        @Override
        public long open() {
            descriptorCounts++;
            return 10;
        }
    }

    private Node node() {
        MemoryBudget memory = new MemoryBudget(1 << 20, 1 << 20, () -> {});
        Broker broker = new Broker(
                TestIds.NODE,
                List.of(clientLoop),
                new Loop(1, new SteppedThread()),
                ServiceLoader.load(ExchangeType.class),
                memory,
                new VolatileCatalogLog(),
                MessageStore.VOLATILE);
        Availability serving = new Availability();
        serving.listen(actions);
        return new Node(
                "n",
                "v",
                Cluster.alone(new Member(TestIds.NODE.node(), "n", "", -1, "v"), TestIds.NODE),
                SteadyClock.ofMachine(),
                broker,
                new Connections(new ConnectionLimit(1, new SocketBudget(actions), () -> 0)),
                serving,
                new KeptObjects(),
                new StartupBindings(),
                memory,
                null,
                new NodeSettings("", 1, "3.10.8"),
                BasicFormat.INSTANCE,
                List.of(),
                List::of,
                List::of);
    }

    private Watchdog watchdog(@Nullable Membership membership, boolean pausesInMinority) {
        return new Watchdog(
                node, List.of(loop, catalog, writer), disk, membership, pausesInMinority, actions, timer.guarded());
    }

    private Watchdog start() {
        Watchdog watchdog = watchdog(cluster, false);
        watchdog.start();
        return watchdog;
    }

    /** The watchdog's warnings, without those about slow turns. */
    private List<String> warnings() {
        BackgroundLogTest.flush();
        return log.lines().stream()
                .filter(line -> !line.contains("has finished no turn"))
                .toList();
    }

    /** Runs an action while one call to the disk does not return. */
    private void whileTheDiskHangs(Runnable action) throws IOException {
        SimulatedDisk hanging = new SimulatedDisk();
        hanging.duringCalls(action);
        disk.watch(hanging).usableBytes();
    }

    @AfterEach
    void end() {
        testEnded.complete(true);
        BackgroundLogTest.flush();
        log.close();
    }

    // Threads and the disk.

    @Test
    void aHealthyNodeIsLeftAlone() {
        start();

        timer.pass(120_000);

        assertThat(availability.whyNot()).isEmpty();
        assertThat(availability.whyHung()).isEmpty();
        assertThat(cluster.stall).isEmpty();
        assertThat(actions.disconnected).isEmpty();
        assertThat(actions.hangs).isEmpty();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aSlowTurnIsLoggedAndMeasured() {
        start();
        loop.isStuck = true;

        timer.pass(3_000);

        BackgroundLogTest.flush();
        assertThat(log.lines()).containsExactly("WARN The event loop 0 has finished no turn for 1 s");
        assertThat(node.broker().counters().longestTurns().millisByThread())
                .containsEntry(loop.name, 3_000L)
                .containsEntry(writer.name, 0L);
    }

    @Test
    void aStuckThreadTakesTheNodeOutOfServiceAndMakesTheClusterMoveItsQueues() {
        start();
        loop.isStuck = true;
        loop.serving = "a queue whose name no client may learn";
        timer.pass(9_750);
        assertThat(availability.whyNot()).isEmpty();
        assertThat(cluster.stall).isEmpty();

        timer.pass(250);
        assertThat(availability.whyNot()).isEqualTo("this node's " + STALL);
        assertThat(cluster.stall).isEqualTo("its " + STALL);

        timer.pass(1_000);
        loop.isStuck = false;
        timer.pass(250);
        assertThat(availability.whyNot()).isEmpty();
        assertThat(cluster.stall).isEmpty();
        assertThat(warnings()).containsExactly("WARN Out of service: this node's " + STALL);
    }

    @Test
    void aStandaloneNodeLeavesServiceToo() {
        watchdog(null, true).start();
        loop.isStuck = true;

        timer.pass(10_000);

        assertThat(availability.whyNot()).isEqualTo("this node's " + STALL);
    }

    @Test
    void eachCheckDisconnectsTheClientsOfEachStuckThreadOnce() {
        start();
        loop.isStuck = true;
        catalog.isStuck = true;
        timer.pass(250);
        writer.isStuck = true;
        timer.pass(9_500);
        assertThat(actions.disconnected).isEmpty();

        timer.pass(500);

        assertThat(actions.disconnected).containsExactly(loop.thread(), loop.thread(), writer.thread());
    }

    @Test
    void eachHangOfAMinuteIsReportedOnceAndFailsTheLivenessCheckWhileItLasts() {
        start();
        loop.isStuck = true;
        timer.pass(59_750);
        assertThat(availability.whyHung()).isEmpty();
        assertThat(actions.hangs).isEmpty();

        timer.pass(250);
        assertThat(availability.whyHung()).isEqualTo(HANG);
        timer.pass(5_000);
        assertThat(actions.hangs).containsExactly(HANG);

        loop.isStuck = false;
        timer.pass(250);
        assertThat(availability.whyHung()).isEmpty();
        loop.isStuck = true;
        timer.pass(60_000);
        assertThat(actions.hangs).containsExactly(HANG, HANG);
    }

    @Test
    void aStalledDiskTakesTheNodeOutOfServiceButItsWaitingThreadsDoNotHang() throws IOException {
        start();
        writer.isStuck = true;

        whileTheDiskHangs(() -> {
            timer.pass(9_750);
            assertThat(availability.whyNot()).isEmpty();
            timer.pass(250);
            assertThat(availability.whyNot()).isEqualTo(DISK_STALL);
            assertThat(cluster.stall).isEqualTo("its disk does not respond");
            timer.pass(120_000);
        });
        timer.pass(250);

        assertThat(availability.whyNot()).isEmpty();
        assertThat(cluster.stall).isEmpty();
        assertThat(actions.hangs).isEmpty();
        assertThat(actions.disconnected).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(quoteCharacter = '"', textBlock = """
            false, false, this node is cut off, ""
            false, true, this node's disk, its disk
            true, false, this node's event loop 0, its event loop 0
            true, true, this node's event loop 0, its event loop 0
            """)
    void aStuckThreadIsNamedBeforeTheDiskAndTheDiskBeforeTheCluster(
            boolean isStuck, boolean isDiskStalled, String toClients, String toCluster) throws IOException {
        start();
        cluster.fitness = new Fitness(CUT_OFF, false);
        loop.isStuck = isStuck;
        timer.pass(10_000);

        if (isDiskStalled) {
            whileTheDiskHangs(() -> timer.pass(10_000));
        }

        assertThat(availability.whyNot()).startsWith(toClients);
        assertThat(cluster.stall).startsWith(toCluster);
        assertThat(cluster.stall.isEmpty()).isEqualTo(toCluster.isEmpty());
    }

    @Test
    void testsCanShortenTheLimits() {
        System.setProperty(WatchdogLimits.STALLED_PROPERTY, "2");
        System.setProperty(WatchdogLimits.HUNG_PROPERTY, "3");
        try {
            start();
        } finally {
            System.clearProperty(WatchdogLimits.STALLED_PROPERTY);
            System.clearProperty(WatchdogLimits.HUNG_PROPERTY);
        }
        loop.isStuck = true;

        timer.pass(2_000);
        assertThat(availability.whyNot()).endsWith("for over 2 s");
        timer.pass(1_000);
        assertThat(availability.whyHung()).endsWith("for over 3 s");
    }

    // The cluster.

    @Test
    void theFirstCheckIsDoneBeforeAClientCanConnect() {
        cluster.fitness = new Fitness(CUT_OFF, false);

        start();

        assertThat(availability.whyNot()).isEqualTo(CUT_OFF);
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void aNodeInAMinorityPausesOnlyIfItIsConfiguredTo(boolean isConfigured, boolean isInMinority) {
        watchdog(cluster, isConfigured).start();
        boolean pauses = isConfigured && isInMinority;

        cluster.isInMinority = isInMinority;
        timer.pass(1_000);
        assertThat(availability.whyNot()).isEqualTo(pauses ? "this node has lost quorum and is paused" : "");

        cluster.isInMinority = false;
        timer.pass(250);
        assertThat(availability.whyNot()).isEmpty();
        assertThat(warnings()).hasSize(pauses ? 1 : 0).allMatch(line -> line.contains("cluster.minority = pause"));
    }

    /** A connection with an idle channel, and a channel that consumes from a plain queue and from the given one. */
    private final class Client implements Connections.Live {
        final List<String> closings = new ArrayList<>();
        boolean isOpen = true;
        private final List<ChannelInfo> channels;

        Client(QueueRecord queue, int unacknowledged) {
            channels = List.of(channel(0), channel(unacknowledged, queue("classic", "plain"), queue));
            node.connections().add(this);
        }

        @Override
        public Loop loop() {
            return clientLoop;
        }

        @Override
        public @Nullable ConnectionInfo describe() {
            InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
            ConnectionInfo.Socket socket = new ConnectionInfo.Socket(address, address, null, 0, 0, 0, 0);
            ConnectionId id = new ConnectionId(TestIds.NODE, 1);
            ConnectionInfo.State state = ConnectionInfo.State.RUNNING;
            return isOpen
                    ? new ConnectionInfo(id, "", "", "/", "", FieldTable.EMPTY, 0, 0, 0, 0, state, socket, channels)
                    : null;
        }

        @Override
        public void shutDown(String reason) {
            closings.add(reason);
        }
    }

    private static ChannelInfo channel(int unacknowledged, QueueRecord... queues) {
        List<ConsumerInfo> consumers = Stream.of(queues)
                .map(queue -> new ConsumerInfo(queue, "tag", null, 0, false, false, 1, 0, 0, true, FieldTable.EMPTY))
                .toList();
        return new ChannelInfo(
                1, false, false, 1, 0, unacknowledged, 0, 0, 0, ChannelCounters.ofLoop(), consumers, List.of());
    }

    private static QueueRecord queue(String type, String kind) {
        boolean isElastic = kind.equals("elastic");
        FieldTable arguments = FieldTable.of(
                kind.equals("plain") ? Map.of("x-queue-type", type) : Map.of("x-queue-type", type, "x-" + kind, true));
        Catalog catalog = new Catalog(ServiceLoader.load(ExchangeType.class), CatalogObserver.NONE);
        catalog.apply(new Change.VhostCreated("/", "", Set.of()));
        catalog.apply(
                new Change.QueueDeclared("/", "q", 1, true, false, TestIds.NODE, null, arguments, isElastic, false));
        return catalog.requireVhost("/").requireQueue("q");
    }

    private void setClaimsInDoubt(boolean inDoubt) {
        cluster.fitness = new Fitness("", inDoubt);
        timer.pass(1_000);
        loopThread.runTasks();
        assertThat(loopThread.failures).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "quorum, elastic, 1, true",
        "quorum, single-active-consumer, 1, true",
        "quorum, elastic, 0, false",
        "quorum, plain, 1, false",
        "classic, elastic, 1, false",
        "classic, single-active-consumer, 1, false"
    })
    void aConnectionIsClosedIfTheClusterMayHaveGivenItsKeysToOthers(
            String type, String kind, int unacknowledged, boolean isClosed) {
        Client client = new Client(queue(type, kind), unacknowledged);
        start();

        setClaimsInDoubt(true);

        assertThat(client.closings).hasSize(isClosed ? 1 : 0).allMatch(why -> why.contains("keys to other consumers"));
    }

    @Test
    void keyHoldersAreClosedOnceEachTimeTheirClaimsComeIntoDoubt() {
        Client client = new Client(queue("quorum", "elastic"), 1);
        Client gone = new Client(queue("quorum", "elastic"), 1);
        gone.isOpen = false;
        start();

        setClaimsInDoubt(false);
        assertThat(client.closings).isEmpty();
        setClaimsInDoubt(true);
        setClaimsInDoubt(false);
        assertThat(client.closings).hasSize(1);
        setClaimsInDoubt(true);
        assertThat(client.closings).hasSize(2);
        assertThat(gone.closings).isEmpty();
    }

    // The checks themselves.

    @Test
    void theFileDescriptorsAreCountedEveryFiveSeconds() {
        start();

        timer.pass(10_000);

        assertThat(actions.descriptorCounts).isEqualTo(3);
    }

    @Test
    void aCheckThatFailsIsReportedAndLaterChecksStillRun() throws InterruptedException {
        start();
        loop.isStuck = true;
        actions.failure = new IllegalStateException("a defect");
        CompletableFuture<Throwable> reported = new CompletableFuture<>();
        CompletableFuture<Boolean> hasReported = new CompletableFuture<>();
        Thread checking = new Thread(() -> {
            timer.pass(10_000);
            BackgroundLogTest.flush(); // A thread that has ended has no handler.
            hasReported.complete(reported.isDone());
        });
        checking.setUncaughtExceptionHandler((thread, failure) -> reported.complete(failure));
        checking.start();
        checking.join();
        assertThat(hasReported).isCompletedWithValue(true);
        assertThat(reported).isCompletedWithValue(actions.failure);

        actions.failure = null;
        timer.pass(250);
        assertThat(actions.disconnected).containsExactly(loop.thread());
    }

    // The shutdown. Its steps run on their own thread, and move the timer from there.

    @Test
    void aShutdownThatFinishesEndsTheChecks() {
        Watchdog watchdog = start();

        watchdog.stop(() -> timer.pass(59_750));

        assertThat(timer.isShutdown()).isTrue();
        timer.pass(1_000);
        assertThat(actions.hangs).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aShutdownIsGivenUpAfterAMinuteEvenIfTheStartHasFailed(boolean hasStarted) {
        Watchdog watchdog = hasStarted ? start() : watchdog(cluster, false);

        watchdog.stop(() -> {
            timer.pass(60_000);
            testEnded.join();
        });

        timer.pass(1_000);
        assertThat(actions.hangs).containsExactly("the shutdown cannot finish, because it has taken 60 s");
    }

    @Test
    void aShutdownIsGivenUpWhenAThreadIsStuckAndLeavesTheNodeAsItIs() {
        Watchdog watchdog = start();
        loop.isStuck = true;

        watchdog.stop(() -> {
            timer.pass(10_000);
            testEnded.join();
        });

        timer.pass(1_000);
        assertThat(actions.hangs).containsExactly("the shutdown cannot finish, because the " + STALL);
        assertThat(actions.disconnected).isEmpty();
        assertThat(availability.whyNot()).isEmpty();
    }

    @Test
    void theExceptionOfAShutdownReachesTheCaller() {
        RuntimeException failure = new IllegalStateException("a defect");

        assertThatThrownBy(() -> start().stop(() -> {
                    throw failure;
                }))
                .isSameAs(failure);
        assertThat(timer.isShutdown()).isTrue();
    }

    @Test
    void theErrorOfAShutdownReachesTheCallerAsACause() {
        Error failure = new AssertionError("a broken invariant");

        assertThatThrownBy(() -> start().stop(() -> {
                    throw failure;
                }))
                .isInstanceOf(CompletionException.class)
                .hasCause(failure);
    }
}
