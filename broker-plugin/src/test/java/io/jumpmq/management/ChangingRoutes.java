package io.jumpmq.management;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.management.http.HttpThreads;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Availability;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.KeptObjects;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeSettings;
import io.jumpmq.management.node.StartupBindings;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.security.Mechanisms;
import io.jumpmq.session.ConnectionLimit;
import io.jumpmq.session.Connections;
import io.jumpmq.session.SocketBudget;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.transport.ProcessDescriptors;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;

/** Lists the routes of the HTTP API that may change something. */
final class ChangingRoutes {
    private ChangingRoutes() {}

    /** Each route as its method, a space and its path template. */
    static List<String> all() throws Exception {
        return table().changing();
    }

    /** The table of all routes. Its handlers must not be called. */
    static Routes table() throws Exception {

        MemoryBudget memory = new MemoryBudget(1 << 20, 1 << 20, () -> {});
        EventLoops loops = new EventLoops(1, SteadyClock.ofMachine(), failure -> {});
        try (HttpThreads threads = new HttpThreads(16)) {
            Broker broker = new Broker(
                    TestIds.NODE,
                    loops.loops(),
                    loops.catalogLoop(),
                    ServiceLoader.load(ExchangeType.class),
                    memory,
                    new VolatileCatalogLog(),
                    MessageStore.VOLATILE);
            Node node = new Node(
                    "n",
                    "v",
                    Cluster.alone(new Member(TestIds.NODE.node(), "n", "", -1, "v"), TestIds.NODE),
                    SteadyClock.ofMachine(),
                    broker,
                    new Connections(new ConnectionLimit(1, new SocketBudget(new ProcessDescriptors()), () -> 0)),
                    new Availability(),
                    new KeptObjects(),
                    new StartupBindings(),
                    memory,
                    null,
                    new NodeSettings("", 1, "3.10.8"),
                    BasicFormat.INSTANCE,
                    List.of(),
                    List::of,
                    List::of);
            Authenticator authenticator =
                    new Authenticator(name -> null, Set.of(), Mechanisms.DEFAULT, new LoginGuard(() -> 0));
            try (ManagementServer server =
                    new ManagementServer(threads, node, authenticator, new NoControl(), "", Cors.NONE)) {
                return server.routes();
            }
        } finally {
            loops.close();
        }
    }

    /** A stub for tests that call no route which controls the node's process. */
    static final class NoControl implements Control {
        @Override
        public Map<String, String> settings() {
            return Map.of();
        }

        @Override
        public Set<String> chosen() {
            return Set.of();
        }

        @Override
        public List<String> recentLog() {
            return List.of();
        }

        @Override
        public void set(String key, String value) {}

        @Override
        public void rotateLogs() {}

        @Override
        public void stop() {}

        @Override
        public void start() {}

        @Override
        public void joinCluster(String contact, boolean discard) {}
    }
}
