package io.jumpmq.app;

import io.jumpmq.app.cluster.Membership;
import io.jumpmq.app.plugins.MissingPlugins;
import io.jumpmq.app.plugins.Plugins;
import io.jumpmq.app.startup.LostExchangeLog;
import io.jumpmq.app.startup.StartReport;
import io.jumpmq.app.watchdog.BackgroundLog;
import io.jumpmq.app.watchdog.StartWatchdog;
import io.jumpmq.app.watchdog.Watchdog;
import io.jumpmq.broker.shovel.Shovels;
import io.jumpmq.management.api.parameters.IgnoredSettingsLog;
import io.jumpmq.management.api.parameters.ReplicationLog;
import io.jumpmq.management.api.queues.QueueEventLog;
import io.jumpmq.management.api.rings.RingLog;
import io.jumpmq.management.node.Availability;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.review.NodeReview;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.store.DiskStore;
import io.jumpmq.store.disk.DiskStalls;
import io.jumpmq.transport.AmqpServer;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.watch.InternalErrors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops a broker, apart from its HTTP servers. A process may run several in succession. */
final class RunningBroker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long STOP_MILLIS = 5_000;

    /**
     * How many times in succession a shutdown lets the event loops pass messages to each other before it goes on. That
     * is enough for a delivery to reach a closing channel and return to its queue.
     */
    private static final int STOP_HOPS = 3;

    private final EventLoops loops;
    private final @Nullable DiskStore store;
    private final @Nullable Membership cluster;
    private final Plugins plugins;
    private final Node node;
    private final Authenticator authenticator;
    private final AmqpServer server;
    private final List<Listener> listeners = new ArrayList<>();
    private final NodeReview review;
    private final Watchdog watchdog;
    private final Shovels shovels;
    private final StartupImport startupImport;
    private volatile @Nullable HeapWatch heapWatch;

    RunningBroker(
            JumpMq.Builder settings,
            EventLoops loops,
            @Nullable DiskStore store,
            @Nullable Membership cluster,
            Plugins plugins,
            Node node,
            LoginGuard guard) {
        this.loops = loops;
        this.store = store;
        this.cluster = cluster;
        this.plugins = plugins;
        this.node = node;
        this.review = new NodeReview(node);
        this.watchdog = new Watchdog(
                node,
                Stream.concat(
                                loops.watched().stream(),
                                Stream.ofNullable(store)
                                        .map(its -> its.messages().watched()))
                        .toList(),
                store == null ? new DiskStalls() : store.stalls(),
                cluster,
                settings.cluster != null && settings.cluster.pausesInMinority(),
                new StuckNode(settings.onHang));
        node.broker().listen(new ReplicationLog(node));
        node.broker().listen(new RingLog(node.broker().catalog()));
        IgnoredSettingsLog.follow(node.broker());
        node.broker().queues().reportTo(QueueEventLog::log);
        node.broker().commands().reportLostExchangesTo(LostExchangeLog::log);
        this.authenticator = settings.authenticator(node.broker(), guard);
        this.server = new AmqpServer(
                settings.protocols,
                loops,
                node.broker(),
                authenticator,
                settings.connections,
                new ServerProperties(node)::current,
                node.connections());
        this.shovels = ShovelWiring.attach(settings, node, authenticator);
        this.startupImport = new StartupImport(node, cluster, settings);
        node.availability().listen(new Serving());
    }

    /**
     * Starts a broker. A failed start shuts down cleanly and preserves the stored data.
     *
     * @param wanted the AMQP listeners to open
     * @param listening all listeners of the process, for the management API
     * @param onDefect called once, outside the broker's threads, with a fatal internal error or an {@code
     *     ExcludedException}; the caller must then close the broker
     * @throws IOException when it cannot listen, or cannot use its data directory
     * @throws IllegalArgumentException when a plugin cannot be used
     */
    static RunningBroker start(
            JumpMq.Builder settings,
            List<Listener> wanted,
            Supplier<List<Listener>> listening,
            LoginGuard guard,
            Consumer<Throwable> onDefect)
            throws IOException {
        StartWatchdog starting = new StartWatchdog(settings.onHang);
        try (StartReport report = new StartReport()) {
            report.at("loading plugins");
            Plugins plugins = Plugins.load(settings.pluginsDirectory);
            if (settings.dataDirectory != null) {
                report.at("opening the data directory " + settings.dataDirectory);
            }
            CompletableFuture<Throwable> defect = new CompletableFuture<>();
            RunningBroker broker =
                    BrokerRecovery.recover(settings, plugins, listening, guard, defect, report, starting);
            try {
                broker.begin(defect, report);
                report.at("importing definitions");
                broker.startupImport.start();
                starting.stop();
                broker.open(settings, wanted, report);
            } catch (IOException | RuntimeException | Error e) {
                starting.stop();
                broker.close();
                throw e;
            }
            MissingPlugins.warn(broker.node.broker().catalog(), settings.pluginsDirectory);
            upon(defect, onDefect);
            LOG.info(
                    "Node {} has started, version {}, {}: {}",
                    broker.node.name(),
                    broker.node.version(),
                    settings.dataDirectory == null
                            ? "without a data directory"
                            : "data directory " + settings.dataDirectory,
                    broker.listeners.stream().map(Listener::described).collect(Collectors.joining(", ")));
            return broker;
        } finally {
            starting.stop();
        }
    }

    private void begin(CompletableFuture<Throwable> defect, StartReport report) throws IOException {
        if (cluster != null) {
            cluster.begin(node.broker(), server, node.availability()::isDrained, report);
            cluster.whenExcluded(defect::complete);
            return;
        }
        try {
            node.broker().commands().releaseEarlierIncarnations().join();
        } catch (CompletionException e) {
            throw new IOException("cannot write to the catalog at startup: " + e.getMessage(), e);
        }
    }

    private void open(JumpMq.Builder settings, List<Listener> wanted, StartReport report) throws IOException {
        if (settings.ownsHeap) {
            heapWatch = HeapWatch.start(node);
        }
        watchdog.start();
        report.at("starting the listeners");
        for (Listener listener : wanted) {
            listeners.add(listener.at(
                    server.listen(listener.address(), listener.tls(), settings.proxyProtocol, settings.keepsAlive)));
        }
        node.broker().queues().resumeExpiry();
        if (settings.routerRegion == null) {
            shovels.startAfter(cluster == null ? CompletableFuture.completedFuture(null) : cluster.caughtUp());
        }
    }

    private final class Serving implements Availability.Listener {
        @Override
        public void pause(String reason) {
            node.broker().queues().interruptClients(true);
            shovels.setPaused(true);
            server.pause(reason + "; connect to another node");
            BackgroundLog.write(() -> LOG.info("Closing and refusing client connections: {}", reason));
        }

        @Override
        public void resume() {
            BackgroundLog.write(() -> LOG.info("Accepting client connections"));
            node.broker().queues().interruptClients(false);
            server.resume();
            shovels.setPaused(false);
        }

        @Override
        public void handOver() {
            if (cluster != null) {
                cluster.handOver();
            }
        }
    }

    private final class StuckNode implements Watchdog.Actions {
        private final Consumer<String> onHang;

        StuckNode(Consumer<String> onHang) {
            this.onHang = onHang;
        }

        @Override
        public void disconnectClientsOf(Thread stuck) {
            server.disconnectClientsOf(stuck);
        }

        @Override
        public void hangs(String reason) {
            onHang.accept(reason);
        }
    }

    /** Calls the listener on a new thread, because a loop cannot wait for its own shutdown. */
    @SuppressWarnings("FutureReturnValueIgnored") // The listener has no result.
    private static void upon(CompletableFuture<Throwable> defect, Consumer<Throwable> listener) {
        defect.thenAcceptAsync(listener, task -> new Thread(task, "jumpmq-end").start());
    }

    Node node() {
        return node;
    }

    Authenticator authenticator() {
        return authenticator;
    }

    List<Listener> listeners() {
        return List.copyOf(listeners);
    }

    /** Stops the broker, or gives up if it is stuck; see {@link Watchdog#stop}. */
    @Override
    public void close() {
        startupImport.close();
        HeapWatch watching = heapWatch;
        if (watching != null) {
            watching.close();
        }
        watchdog.stop(this::stopInOrder);
    }

    /** Closes the client connections, then the cluster links, the loops and the store. */
    private void stopInOrder() {
        node.broker().queues().suspendExpiry();
        node.broker().queues().interruptClients(true);
        await(shovels.close(), "the shovels, if any run; their messages may arrive twice");
        stop("the client connections", server::close);
        awaitDeferredSettlements();
        if (!loops.settle(STOP_HOPS, STOP_MILLIS)) {
            LOG.warn("Shutdown timed out waiting for in-flight client operations; some messages may be redelivered");
        }
        awaitQueues(node.broker().queues().stopForwarding(), "dead letters or delayed messages may arrive twice");
        if (cluster != null) {
            awaitQueues(node.broker().queues().stopConfirming(), "other nodes may send some messages again");
            // Lets the last publisher confirms reach the links to other nodes before those close.
            loops.settle(STOP_HOPS, STOP_MILLIS);
            stop("the cluster links", cluster::close);
        }
        Map<Long, Long> seen = store == null ? Map.of() : seen();
        loops.close();
        long orphans = node.memory().connections().orphans();
        node.broker().counters().drops().count(DropReason.PUBLISHER_GONE, "the stopping node", orphans);
        review.close();
        if (store != null) {
            try {
                store.close(seen);
            } catch (IOException e) {
                LOG.error("Failed to close the store cleanly; confirmed messages are safe", e);
            }
        }
        plugins.close();
    }

    /**
     * Waits for the consumer acknowledgements that the broker holds back until earlier publishes are flushed. If the
     * shutdown dropped them, the acknowledged messages would be delivered again.
     */
    private void awaitDeferredSettlements() {
        for (long waited = 0;
                waited < STOP_MILLIS
                        && node.broker().counters().deferredSettlements().sum() > 0;
                waited++) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    /**
     * Runs one step of the shutdown. A failure is only logged, so that the store still closes cleanly; otherwise
     * acknowledged messages would be redelivered.
     */
    static void stop(String what, Runnable closing) {
        try {
            closing.run();
        } catch (RuntimeException e) {
            LOG.error("Failed to close {} cleanly", what, e);
        }
    }

    private static void awaitQueues(CompletableFuture<?> done, String consequence) {
        await(done, "some queues; " + consequence);
    }

    private static void await(CompletableFuture<?> done, String what) {
        try {
            done.get(STOP_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            InternalErrors.logIfInternal("a step of the shutdown", e);
            LOG.warn("Shutdown timed out waiting for {}", what);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * The position up to which each queue has delivered, by queue id. After a restart, only those messages are marked
     * as redelivered.
     */
    private Map<Long, Long> seen() {
        Map<Long, CompletableFuture<Long>> answers = node.broker().queues().noteSeen();
        awaitQueues(
                CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new)),
                "all their messages will be marked as redelivered");
        Map<Long, Long> seen = new HashMap<>();
        // If a queue has not answered, all its messages count as delivered.
        answers.forEach((queue, answer) -> seen.put(queue, answer.getNow(Long.MAX_VALUE)));
        return seen;
    }
}
