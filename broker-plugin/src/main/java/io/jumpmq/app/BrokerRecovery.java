package io.jumpmq.app;

import io.jumpmq.app.cluster.ClusterMembership;
import io.jumpmq.app.cluster.ContactProbe;
import io.jumpmq.app.cluster.ExcludedException;
import io.jumpmq.app.cluster.Membership;
import io.jumpmq.app.cluster.RouterMembership;
import io.jumpmq.app.plugins.Plugins;
import io.jumpmq.app.startup.BlockingCall;
import io.jumpmq.app.startup.ProductVersion;
import io.jumpmq.app.startup.StartReport;
import io.jumpmq.app.watchdog.StartWatchdog;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.RecoveryException;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.management.node.Availability;
import io.jumpmq.management.node.KeptObjects;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeSettings;
import io.jumpmq.management.node.StartupBindings;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.session.ConnectionLimit;
import io.jumpmq.session.Connections;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.DiskStore;
import io.jumpmq.store.disk.DiskStalls;
import io.jumpmq.transport.EventLoops;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Builds a broker from its settings and recovers its data directory. */
final class BrokerRecovery {

    private BrokerRecovery() {}

    /** The message formats of the enabled protocols. */
    private static List<MessageFormat> formats(JumpMq.Builder settings) {
        return settings.protocols.stream()
                .flatMap(protocol -> protocol.formats().stream())
                .toList();
    }

    static RunningBroker recover(
            JumpMq.Builder settings,
            Plugins plugins,
            Supplier<List<Listener>> listening,
            LoginGuard guard,
            CompletableFuture<Throwable> defect,
            StartReport report,
            StartWatchdog starting)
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
            return recover(settings, plugins, store, listening, guard, defect, report, starting);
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
            StartReport report,
            StartWatchdog starting)
            throws IOException {
        report.at("starting the event loops");
        SteadyClock clock = settings.clock.get();
        EventLoops loops = new EventLoops(settings.threads, clock, failure -> {
            if (failure instanceof VirtualMachineError) {
                settings.onFatal.accept(failure);
            }
            defect.complete(failure);
        });
        starting.watch(loops.watched(), (store == null ? new DiskStalls() : store.stalls())::mayDelay);
        AtomicReference<@Nullable Broker> whole = new AtomicReference<>();
        Runnable pageOut = () -> {
            Broker running = whole.get();
            if (running != null) {
                running.queues().pageOut();
            }
        };
        MemoryBudget memory = new MemoryBudget(
                settings.messageMemoryBytes,
                settings.connectionMemoryBytes,
                MessageSizes.bufferBytes(settings.connections.maxMessageBytes(), settings.connectionMemoryBytes),
                settings.threads,
                pageOut);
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
        broker.commands().queueDefaults().spreadQueues(settings.cluster != null && settings.cluster.spreadsQueues());
        try {
            recover(settings, broker, store, cluster, report);
        } catch (IOException | RuntimeException | Error e) {
            abandon(loops, store);
            throw e;
        }
        Member self = new Member(broker.incarnation().node(), settings.nodeName, "", -1, ProductVersion.get());
        Node node = node(
                settings,
                clock,
                broker,
                cluster == null ? Cluster.alone(self, broker.incarnation()) : cluster.cluster(),
                memory,
                new Connections(new ConnectionLimit(settings.maxConnections, loops.socketBudget(), clock::nowMillis)),
                plugins.described(),
                listening);
        return new RunningBroker(settings, loops, store, cluster, plugins, node, guard);
    }

    /**
     * Cleans up after a failed start. Call it only before the store starts its threads; after that, use {@link
     * RunningBroker#close}.
     */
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
                ProductVersion.get(),
                loops,
                store,
                settings.dataDirectory,
                formats(settings),
                settings.givenUp);
    }

    private static void recover(
            JumpMq.Builder settings,
            Broker broker,
            @Nullable DiskStore store,
            @Nullable Membership cluster,
            StartReport report)
            throws IOException {
        int changes = store == null ? 0 : store.recoveredChanges().size();
        report.at(() -> "loading the catalog: " + changes + " changes, "
                + broker.catalog().vhosts().stream()
                        .mapToInt(vhost -> vhost.queues().size())
                        .sum() + " queues so far");
        List<Change> snapshot = new ArrayList<>();
        try {
            BlockingCall.onLoop(broker.commands().loop(), () -> {
                if (store != null) {
                    broker.commands().recover(store.takeRecoveredChanges(), store.highestQueue());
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
        if (cluster instanceof ClusterMembership member) {
            member.requireOwnPlace(broker.catalog().cluster());
        }
        if (settings.cluster != null && changes > 0) {
            report.at("checking the versions of the other cluster nodes");
            ContactProbe.requireRecentPeers(
                    settings.cluster,
                    settings.nodeName,
                    broker.incarnation().node(),
                    broker.catalog().cluster());
        }
        if (store != null) {
            report.at("starting the store in " + settings.dataDirectory);
            if (cluster instanceof ClusterMembership) {
                store.startMember(snapshot);
            } else {
                store.start(snapshot);
            }
        }
    }

    /**
     * Whether this node must join an existing cluster, and fetch its catalog from there.
     *
     * @throws IllegalArgumentException if the data directory conflicts with the settings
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
            throw new IllegalArgumentException(ExcludedException.forgotten(String.valueOf(settings.dataDirectory))
                    .getMessage());
        }
        boolean isToJoin = !isMember && !settings.cluster.discovery().mayFound();
        if (isToJoin && !catalog.vhosts().isEmpty()) {
            throw new IllegalArgumentException(settings.dataDirectory
                    + " is not empty, and joining would discard this node's data. To keep it, as after 'jumpmq store recover',"
                    + " start without --join and without cluster_formation settings. To join, use an empty --data-dir");
        }
        return isToJoin;
    }

    private static Node node(
            JumpMq.Builder settings,
            SteadyClock clock,
            Broker broker,
            Cluster cluster,
            MemoryBudget memory,
            Connections connections,
            List<Node.Plugin> plugins,
            Supplier<List<Listener>> listening) {
        return new Node(
                settings.nodeName,
                ProductVersion.get(),
                cluster,
                clock,
                broker,
                connections,
                new Availability(),
                new KeptObjects(),
                new StartupBindings(),
                memory,
                settings.dataDirectory,
                new NodeSettings(
                        settings.defaultQueueType,
                        settings.cluster == null
                                ? 1
                                : settings.cluster.expectedSize().orElse(1),
                        settings.rabbitMqVersion),
                BasicFormat.INSTANCE,
                plugins,
                () -> listening.get().stream().map(Listener::managed).toList(),
                () -> Listener.certificates(settings.cluster == null ? null : settings.cluster.tls()));
    }
}
