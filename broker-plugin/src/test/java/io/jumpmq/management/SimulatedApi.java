package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.ApiRoutes;
import io.jumpmq.management.api.problems.ProblemHistory;
import io.jumpmq.management.definitions.DefinitionFile;
import io.jumpmq.management.definitions.DefinitionResources;
import io.jumpmq.management.definitions.Definitions;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpMemory;
import io.jumpmq.management.http.HttpTransfer;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.RequestScheduler;
import io.jumpmq.management.http.Route;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Availability;
import io.jumpmq.management.node.KeptObjects;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeConditions;
import io.jumpmq.management.node.NodeSettings;
import io.jumpmq.management.node.StartupBindings;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.security.Principal;
import io.jumpmq.session.ConnectionLimit;
import io.jumpmq.session.Connections;
import io.jumpmq.session.SocketBudget;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.transport.ProcessDescriptors;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The real routes of the HTTP API on a {@link SimulatedNode}, without sockets, for the user guest. A handler that waits for the
 * broker needs {@link Simulation#callBlocking}.
 */
public final class SimulatedApi implements AutoCloseable {
    private final Node node;
    private final NodeConditions conditions;
    private final Definitions definitions;
    private final HttpMemory memory = HttpMemory.forWork();
    private final RequestScheduler parts = new RequestScheduler("simulated-parts", 2, 16);
    private final List<String> names;
    private final List<Route> routes = new ArrayList<>();
    private Cluster.@Nullable Respondent respondent;

    /** @param others finds the API of another member */
    public SimulatedApi(String name, SimulatedNode simulated, Cluster cluster, Function<NodeId, SimulatedApi> others) {
        Broker broker = simulated.broker();
        node = new Node(
                name,
                "test",
                new DirectRequests(cluster, others),
                new SteadyClock(simulated::nowMillis, () -> TimeUnit.MILLISECONDS.toNanos(simulated.nowMillis())),
                broker,
                new Connections(new ConnectionLimit(1_000, new SocketBudget(new ProcessDescriptors()), () -> 0)),
                new Availability(),
                new KeptObjects(),
                new StartupBindings(),
                broker.memory(),
                null,
                new NodeSettings("", 1, "3.10.8"),
                BasicFormat.INSTANCE,
                List.of(),
                List::of,
                List::of);
        conditions = new NodeConditions(node);
        definitions = new Definitions(node);
        Routes table = new Routes(route -> {
            routes.add(route);
            return exchange -> {};
        });
        ApiRoutes.addRunning(
                table,
                node,
                new Statistics(node),
                conditions,
                new ProblemHistory(),
                new ChangingRoutes.NoControl(),
                parts,
                memory);
        new DefinitionResources(definitions).addTo(table);
        names = table.all();
    }

    /** Does the periodic work of a real node's timers, which is due every two seconds. */
    public void review() {
        node.broker().queues().reviewConsumers();
        conditions.sample(node.clock().nowMillis());
    }

    public Node node() {
        return node;
    }

    /** Imports a file, as {@code load_definitions} does at a start. */
    public void loadDefinitions(JsonNode file, boolean skipsUnchanged) {
        definitions.load(List.of(new DefinitionFile("definitions.json", Json.write(file))), skipsUnchanged);
    }

    /**
     * Answers a request.
     *
     * @param route the method and the path template, such as {@code GET /api/queues/{vhost}/{name}}
     * @param name the parameter of that name. The virtual host is "/"
     */
    public JsonNode answer(String route, String name, Object body) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        answer(route, name, Map.of(), body, text);
        return Json.node(text.toString(UTF_8));
    }

    /** Answers a request that has query parameters, and writes the response as the server does. */
    public void answer(String route, String name, Map<String, @Nullable String> query, Object body, OutputStream into) {
        Principal user = Objects.requireNonNull(node.broker().catalog().user("guest"));
        Map<String, String> path = name.isEmpty() ? Map.of() : Map.of("vhost", SimulatedNode.VHOST, "name", name);
        try (HttpMemory.Reservation reserved = memory.reservation(user)) {
            Call call = new Call(
                    node.broker(), node.cluster(), user, path, Map.of(), header -> null, Json.write(body), reserved);
            Object document =
                    routes.get(names.indexOf(route)).answer(call.asking(query)).document();
            if (document instanceof HttpTransfer.Content content) {
                content.writeTo(into);
            } else {
                Json.write(document == null ? Map.of() : document, into);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        parts.stop();
    }

    /** Passes requests straight to the other nodes' APIs, and waits for each, so that only one thread runs at a time. */
    private final class DirectRequests implements Cluster {
        private final Cluster cluster;
        private final Function<NodeId, SimulatedApi> others;

        DirectRequests(Cluster cluster, Function<NodeId, SimulatedApi> others) {
            this.cluster = cluster;
            this.others = others;
        }

        @Override
        public CompletableFuture<byte[]> ask(NodeId member, byte[] question) {
            return CompletableFuture.completedFuture(
                    others.apply(member).respondent.answer(question).join());
        }

        @Override
        public void answerWith(Respondent own) {
            respondent = own;
        }

        @Override
        public NodeId self() {
            return cluster.self();
        }

        @Override
        public List<MemberState> members() {
            return cluster.members();
        }

        @Override
        public boolean hasQuorum() {
            return cluster.hasQuorum();
        }

        @Override
        public long appliedIndex() {
            return cluster.appliedIndex();
        }

        @Override
        public CompletableFuture<List<String>> awaitApplied(long index, long millis) {
            return cluster.awaitApplied(index, millis);
        }

        @Override
        public CompletableFuture<Void> forget(NodeId member, String user) {
            return cluster.forget(member, user);
        }

        @Override
        public long ignoredExtensions() {
            return cluster.ignoredExtensions();
        }

        @Override
        public CompletableFuture<Void> transferLeadership(NodeId member) {
            return cluster.transferLeadership(member);
        }
    }
}
