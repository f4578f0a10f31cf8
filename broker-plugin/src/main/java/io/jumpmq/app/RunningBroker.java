package io.jumpmq.app;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.RecoveryException;
import io.jumpmq.broker.catalog.VolatileCatalogLog;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.management.api.IgnoredSettingsLog;
import io.jumpmq.management.api.QueueEventLog;
import io.jumpmq.management.api.ReplicationLog;
import io.jumpmq.management.metrics.AlarmLog;
import io.jumpmq.management.node.Availability;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeSettings;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.session.Connections;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.DiskStore;
import io.jumpmq.transport.AmqpServer;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All of a broker but its HTTP servers, from its start to its stop: a process may have several, one after the other. */
final class RunningBroker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long STOP_MILLIS = 5_000;

    /** From a queue with what is delivered to a channel that closes, and with what returns from there to the queue. */
    private static final int STOP_HOPS = 3;

    /** So many exchanges that wait for a type are told by their names. */
    private static final int SHOWN = 20;

    private final EventLoops loops;
    private final @Nullable DiskStore store;
    private final @Nullable Membership cluster;
    private final Plugins plugins;
    private final Node node;
    private final Authenticator authenticator;
    private final AmqpServer server;
    private final List<Listener> listeners = new ArrayList<>();
    private final AlarmLog alarms;
    private final Watchdog watchdog;
    private final @Nullable Path pluginsDirectory;
    private volatile FieldTable serverProperties = FieldTable.EMPTY;

    private RunningBroker(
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
        this.alarms = new AlarmLog(node);
        this.watchdog =
                new Watchdog(node, store, cluster, settings.cluster != null && settings.cluster.pausesInMinority());
        node.broker().listen(new ReplicationLog(node));
        IgnoredSettingsLog.follow(node.broker());
        node.broker().queues().reportTo(QueueEventLog::log);
        this.pluginsDirectory = settings.pluginsDirectory;
        this.authenticator = settings.authenticator(node.broker(), guard);
        this.server = new AmqpServer(
                settings.protocols,
                loops,
                node.broker(),
                authenticator,
                settings.connections,
                settings.maxConnections,
                this::serverProperties,
                node.connections());
        node.availability().listen(new Serving());
    }

    /**
     * Starts one. When it cannot be, it stops in order: what its directory held is there, and counts as before.
     *
     * @param wanted where it is to listen
     * @param listening what listens where, of the whole process, for management
     * @param onDefect told, once and by another thread than the broker's, when a defect has ended it, or a {@link
     *     ExcludedException}: it is to be closed
     * @throws IOException when it cannot listen, or not use its directory
     * @throws IllegalArgumentException when a plugin cannot be used
     */
    static RunningBroker start(
            JumpMq.Builder settings,
            List<Listener> wanted,
            Supplier<List<Listener>> listening,
            LoginGuard guard,
            Consumer<Throwable> onDefect)
            throws IOException {
        try (StartReport report = new StartReport()) {
            report.at("loading plugins");
            Plugins plugins = Plugins.load(settings.pluginsDirectory);
            if (settings.dataDirectory != null) {
                report.at("opening the data directory " + settings.dataDirectory);
            }
            CompletableFuture<Throwable> defect = new CompletableFuture<>();
            RunningBroker broker = recover(settings, plugins, listening, guard, defect, report);
            try {
                broker.begin(defect, report);
                broker.open(settings, wanted, report);
            } catch (IOException | RuntimeException | Error e) {
                broker.close();
                throw e;
            }
            broker.tellWhatWaits();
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
        }
    }

    /** In which messages may come, and be found again. */
    private static List<MessageFormat> formats(JumpMq.Builder settings) {
        return settings.protocols.stream()
                .flatMap(protocol -> protocol.formats().stream())
                .toList();
    }

    private static RunningBroker recover(
            JumpMq.Builder settings,
            Plugins plugins,
            Supplier<List<Listener>> listening,
            LoginGuard guard,
            CompletableFuture<Throwable> defect,
            StartReport report)
            throws IOException {
        try {
            DiskStore store = settings.dataDirectory == null
                    ? null
                    : DiskStore.open(
                            settings.dataDirectory,
                            settings.storeSettings,
                            formats(settings),
                            settings.onStoreFailure,
                            report::at);
            return recover(settings, plugins, store, listening, guard, defect, report);
        } catch (IOException | RuntimeException | Error e) {
            plugins.close();
            throw e;
        }
    }

    private static RunningBroker recover(
            JumpMq.Builder settings,
            Plugins plugins,
            @Nullable DiskStore store,
            Supplier<List<Listener>> listening,
            LoginGuard guard,
            CompletableFuture<Throwable> defect,
            StartReport report)
            throws IOException {
        report.at("starting the event loops");
        SteadyClock clock = settings.clock.get();
        EventLoops loops = new EventLoops(settings.threads, clock, failure -> {
            if (failure instanceof VirtualMachineError) {
                settings.onFatal.accept(failure);
            }
            defect.complete(failure);
        });
        AtomicReference<@Nullable Broker> whole = new AtomicReference<>();
        MemoryBudget memory = new MemoryBudget(settings.messageMemoryBytes, settings.connectionMemoryBytes, () -> {
            Broker running = whole.get();
            if (running != null) {
                running.queues().pageOut();
            }
        });
        Membership cluster;
        try {
            cluster = cluster(settings, loops, clock, store);
        } catch (IOException | RuntimeException | Error e) {
            abandon(loops, store);
            throw e;
        }
        Broker broker = new Broker(
                cluster != null ? cluster.incarnation() : store == null ? Incarnation.ofNewNode() : store.incarnation(),
                loops.loops(),
                loops.catalogLoop(),
                plugins.types(),
                memory,
                cluster != null ? cluster.log() : store == null ? new VolatileCatalogLog() : store.catalogLog(),
                store == null ? MessageStore.VOLATILE : store.messages(),
                cluster == null ? QueuePlacement.HERE : cluster.placement());
        whole.set(broker);
        broker.queues().suspendExpiry();
        broker.queues().setDefaultDeliveryLimit(settings.defaultDeliveryLimit);
        if (!settings.writesBehind) {
            broker.queues().disableWriteBehind();
        }
        broker.traceIn(formats(settings).get(0));
        broker.commands().awaitAll(settings.cluster != null && settings.cluster.awaitsAll());
        broker.commands().spreadQueues(settings.cluster != null && settings.cluster.spreadsQueues());
        try {
            recover(settings, broker, store, report);
        } catch (IOException | RuntimeException | Error e) {
            abandon(loops, store);
            throw e;
        }
        Member self = new Member(broker.incarnation().node(), settings.nodeName, "", -1, version());
        Node node = node(
                settings,
                clock,
                broker,
                cluster == null ? Cluster.alone(self, broker.incarnation()) : cluster.cluster(),
                memory,
                plugins.described(),
                listening);
        return new RunningBroker(settings, loops, store, cluster, plugins, node, guard);
    }

    /** Only before the store has started: after that it has threads, and it takes {@link #close} to stop them. */
    private static void abandon(EventLoops loops, @Nullable DiskStore store) {
        loops.close();
        if (store != null) {
            store.abandon();
        }
    }

    private static @Nullable Membership cluster(
            JumpMq.Builder settings, EventLoops loops, SteadyClock clock, @Nullable DiskStore store)
            throws IOException {
        if (settings.cluster == null) {
            return null;
        } else if (settings.routerRegion != null) {
            return new RouterMembership(
                    settings.cluster,
                    settings.nodeName,
                    settings.routerRegion,
                    loops,
                    clock,
                    formats(settings),
                    settings.givenUp);
        } else if (store == null || settings.dataDirectory == null) {
            throw new IllegalArgumentException("a cluster node needs a data directory for its Raft state");
        }
        return new ClusterMembership(
                settings.cluster,
                settings.nodeName,
                version(),
                loops,
                store,
                settings.dataDirectory.toFile()::getUsableSpace,
                formats(settings),
                settings.givenUp);
    }

    private static void recover(JumpMq.Builder settings, Broker broker, @Nullable DiskStore store, StartReport report)
            throws IOException {
        int changes = store == null ? 0 : store.recoveredChanges().size();
        report.at(() -> "loading the catalog: " + changes + " changes, "
                + broker.catalog().vhosts().stream()
                        .mapToInt(vhost -> vhost.queues().size())
                        .sum() + " queues so far");
        List<Change> snapshot = new ArrayList<>();
        try {
            onLoop(broker.commands().loop(), () -> {
                if (store != null) {
                    broker.commands().recover(store.recoveredChanges(), store.highestQueue());
                }
                boolean isToJoin = isToJoin(settings, broker.incarnation().node(), broker.catalog());
                if (!isToJoin && broker.catalog().vhosts().isEmpty()) {
                    broker.commands().prepare(settings.firstCommands());
                }
                snapshot.addAll(broker.commands().snapshot());
            });
        } catch (RecoveryException e) {
            throw Objects.requireNonNull(store, "nothing was recorded")
                    .refused(e.number() - 1, String.valueOf(e.getMessage()));
        }
        if (store != null) {
            report.at("starting the store in " + settings.dataDirectory);
            store.start(snapshot);
        }
    }

    /**
     * Whether the catalog is to come from other nodes.
     *
     * @throws IllegalArgumentException when the data directory does not go with the settings
     */
    private static boolean isToJoin(JumpMq.Builder settings, NodeId self, Catalog catalog) {
        boolean isMember = catalog.cluster().founded() != null;
        if (settings.cluster == null) {
            if (isMember) {
                throw new IllegalArgumentException(settings.dataDirectory + " belongs to a cluster node: start it with"
                        + " --cluster-secret-file, and --cluster-port if that is not 25672");
            }
            return false;
        }
        if (catalog.cluster().hasLost(self)) {
            throw new IllegalArgumentException(settings.dataDirectory
                    + " belongs to a node that left its cluster or was removed from it: use an empty --data-dir");
        }
        boolean isToJoin = !isMember && !settings.cluster.discovery().mayFound();
        if (isToJoin && !catalog.vhosts().isEmpty()) {
            throw new IllegalArgumentException(settings.dataDirectory
                    + " is not empty, and joining would discard this node's data: use an empty --data-dir");
        }
        return isToJoin;
    }

    private static Node node(
            JumpMq.Builder settings,
            SteadyClock clock,
            Broker broker,
            Cluster cluster,
            MemoryBudget memory,
            List<Node.Plugin> plugins,
            Supplier<List<Listener>> listening) {
        return new Node(
                settings.nodeName,
                version(),
                cluster,
                clock,
                broker,
                new Connections(),
                new Availability(),
                memory,
                settings.dataDirectory,
                new NodeSettings(
                        settings.defaultQueueType,
                        settings.maxConnections,
                        settings.cluster == null
                                ? 1
                                : settings.cluster.expectedSize().orElse(1),
                        settings.rabbitMqVersion),
                BasicFormat.INSTANCE,
                plugins,
                () -> listening.get().stream().map(Listener::managed).toList());
    }

    /** Has a loop do something, and waits until it is done; throws what that throws. */
    static void onLoop(Loop loop, Runnable action) {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        loop.submit(
                (Runnable task) -> {
                    try {
                        task.run();
                        done.complete(null);
                    } catch (RuntimeException | Error e) {
                        done.completeExceptionally(e);
                    }
                },
                action);
        try {
            done.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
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

    /** Whoever has taken a plugin away is told which exchanges need it. */
    private void tellWhatWaits() {
        Map<String, List<ExchangeRecord>> waiting = node.broker().catalog().vhosts().stream()
                .flatMap(vhost -> vhost.exchanges().stream())
                .filter(ExchangeRecord::waitsForType)
                .sorted(Comparator.comparing(ExchangeRecord::vhost).thenComparing(ExchangeRecord::name))
                .collect(Collectors.groupingBy(ExchangeRecord::type, TreeMap::new, Collectors.toList()));
        waiting.forEach((type, exchanges) -> LOG.warn(
                "No plugin provides the exchange type '{}', used by {}: {}{}. Such exchanges keep their bindings and"
                        + " state, but route nothing. Install the plugin in {} and restart, or delete them.",
                type,
                exchanges.size() == 1 ? "1 exchange" : exchanges.size() + " exchanges",
                exchanges.stream().limit(SHOWN).map(ExchangeRecord::toString).collect(Collectors.joining(", ")),
                exchanges.size() > SHOWN ? ", …" : "",
                pluginsDirectory == null ? "the plugins directory" : pluginsDirectory.toAbsolutePath()));
    }

    /** Imports what is to be there first, and lets clients in. */
    private void open(JumpMq.Builder settings, List<Listener> wanted, StartReport report) throws IOException {
        StartupImport startup = new StartupImport(node, List.copyOf(settings.definitions), settings.clusterName);
        if (cluster == null || cluster.caughtUp().isDone()) {
            report.at("importing definitions");
            startup.apply();
        } else {
            startup.applyAfter(cluster.caughtUp());
        }
        watchdog.start();
        report.at("starting the listeners");
        for (Listener listener : wanted) {
            listeners.add(listener.at(server.listen(listener.address(), listener.tls(), settings.proxyProtocol)));
        }
        node.broker().queues().resumeExpiry();
    }

    private final class Serving implements Availability.Listener {
        @Override
        public void pause(String reason) {
            node.broker().queues().interruptClients(true);
            server.pause(reason + "; connect to another node");
            LOG.info("Closing and refusing client connections: {}", reason); // Last: the log may be on a stalled disk.
        }

        @Override
        public void resume() {
            LOG.info("Accepting client connections");
            node.broker().queues().interruptClients(false);
            server.resume();
        }

        @Override
        public void handOver() {
            if (cluster != null) {
                cluster.handOver();
            }
        }
    }

    /** A loop cannot wait for its own end: that takes another thread. */
    @SuppressWarnings("FutureReturnValueIgnored") // Nobody waits for a defect.
    private static void upon(CompletableFuture<Throwable> defect, Consumer<Throwable> listener) {
        defect.thenAcceptAsync(listener, task -> new Thread(task, "jumpmq-end").start());
    }

    /** What clients are told about the server: one table for all of them, as long as it is true. */
    private FieldTable serverProperties() {
        FieldTable known = serverProperties;
        if (!node.clusterName().equals(known.text("cluster_name"))) {
            known = serverProperties(node);
            serverProperties = known;
        }
        return known;
    }

    private static FieldTable serverProperties(Node node) {
        Map<String, Object> capabilities = new LinkedHashMap<>();
        for (String capability : new String[] {
            "publisher_confirms",
            "exchange_exchange_bindings",
            "basic.nack",
            "consumer_cancel_notify",
            "connection.blocked",
            "consumer_priorities",
            "authentication_failure_close",
            "per_consumer_qos",
            "direct_reply_to"
        }) {
            capabilities.put(capability, true);
        }
        Map<String, Object> properties = new LinkedHashMap<>();
        properties.put("capabilities", FieldTable.of(capabilities));
        properties.put("cluster_name", node.clusterName());
        properties.put("node", node.name()); // RabbitMQ's client of AMQP 1.0 does not connect without.
        properties.put("product", "JumpMQ");
        properties.put("version", node.settings().rabbitMqVersion());
        properties.put("product_version", version());
        properties.put("platform", "Java " + System.getProperty("java.version"));
        properties.put("copyright", "The JumpMQ authors");
        properties.put("information", "Licensed under the Apache License 2.0");
        return FieldTable.of(properties);
    }

    static String version() {
        String version = RunningBroker.class.getPackage().getImplementationVersion();
        return version == null ? "development" : version;
    }

    Node node() {
        return node;
    }

    Authenticator authenticator() {
        return authenticator;
    }

    /** Where it listens. */
    List<Listener> listeners() {
        return List.copyOf(listeners);
    }

    /** Says goodbye to all clients and stops. */
    @Override
    public void close() {
        watchdog.close();
        node.broker().queues().suspendExpiry();
        node.broker().queues().interruptClients(true);
        stop("the client connections", server::close);
        awaitDeferredSettlements();
        if (!loops.settle(STOP_HOPS, STOP_MILLIS)) {
            LOG.warn("Shutdown timed out waiting for in-flight client operations; some messages may be redelivered");
        }
        awaitQueues(node.broker().queues().stopForwarding(), "dead letters or delayed messages may arrive twice");
        if (cluster != null) {
            awaitQueues(node.broker().queues().stopConfirming(), "other nodes may send some messages again");
            loops.settle(STOP_HOPS, STOP_MILLIS); // The confirms reach the links.
            stop("the cluster links", cluster::close);
        }
        Map<Long, Long> seen = store == null ? Map.of() : seen();
        loops.close();
        alarms.close();
        if (store != null) {
            try {
                store.close(seen);
            } catch (IOException e) {
                LOG.error("Failed to close the store cleanly; confirmed messages are safe", e);
            }
        }
        plugins.close();
    }

    /** Acknowledgements wait for the disk to flush earlier publishes. Without them, their messages would be delivered again. */
    private void awaitDeferredSettlements() {
        for (long waited = 0;
                waited < STOP_MILLIS
                        && node.broker().counters().deferredSettlements().sum() > 0;
                waited++) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    /** What does not stop in order must not keep the store from it: what was acknowledged would come back. */
    static void stop(String what, Runnable closing) {
        try {
            closing.run();
        } catch (RuntimeException e) {
            LOG.error("Failed to close {} cleanly", what, e);
        }
    }

    private static void awaitQueues(CompletableFuture<?> done, String consequence) {
        try {
            done.get(STOP_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            LOG.warn("Shutdown timed out waiting for some queues; {}", consequence);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Up to where the queues have delivered: the next start need not call everything redelivered then. */
    private Map<Long, Long> seen() {
        Map<Long, CompletableFuture<Long>> answers = node.broker().queues().noteSeen();
        awaitQueues(
                CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new)),
                "all their messages will be marked as redelivered");
        Map<Long, Long> seen = new HashMap<>();
        // Of one that has not answered, all counts as delivered.
        answers.forEach((queue, answer) -> seen.put(queue, answer.getNow(Long.MAX_VALUE)));
        return seen;
    }
}
