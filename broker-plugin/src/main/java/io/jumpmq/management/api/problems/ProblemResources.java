package io.jumpmq.management.api.problems;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.management.api.common.FirstItems;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.common.ScatterGather.Part;
import io.jumpmq.management.api.connections.ClientLookup;
import io.jumpmq.management.api.nodes.NodeResources;
import io.jumpmq.management.api.parameters.ShovelResources;
import io.jumpmq.management.api.rings.FlappingWeight;
import io.jumpmq.management.api.rings.NestedRing;
import io.jumpmq.management.api.rings.RingDrops;
import io.jumpmq.management.api.rings.RingProblemsPart;
import io.jumpmq.management.api.rings.RowsForUser;
import io.jumpmq.management.api.rings.UndoneWeight;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.api.status.ProblemScan;
import io.jumpmq.management.api.status.UnservedProblem;
import io.jumpmq.management.api.status.UnservedQueues;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpMemory;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeConditions;
import io.jumpmq.management.node.ReplicaHealth;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code /problems}: what needs an operator in the whole cluster, the most serious first. Each node reports the {@code
 * QueueProblems} of the queues that it leads. The alarms and shovels come from the parts of their own lists. A node that does not report is a row, so an empty list means that all nodes are well.
 */
public final class ProblemResources {
    static final int MAX_ROWS = 200;

    private static final String PART = RingProblemsPart.NAME;

    /** A router's rows. Nodes of 1.1.0 know the part by this name. */
    private static final String OF_ROUTER = "refused_requests";

    private static final String RECENT = "recent";
    private static final String CLOCK = "clock";

    private final Node node;
    private final ScatterGather gathering;
    private final ClientLookup clients;
    private final NodeConditions conditions;
    private final ProblemHistory history;
    private final ProblemRecorder recorder;

    public ProblemResources(
            Node node,
            ScatterGather gathering,
            ClientLookup clients,
            NodeConditions conditions,
            ProblemHistory history,
            HttpMemory memory) {
        this.node = node;
        this.gathering = gathering;
        this.clients = clients;
        this.conditions = conditions;
        this.history = history;
        this.recorder = new ProblemRecorder(node, history, memory, this::gather);
        gathering.part(
                PART,
                call -> call.asks(RingProblemsPart.RINGS)
                        ? RingProblemsPart.of(node, call, this::ofObjects)
                        : own(call));
        gathering.part(OF_ROUTER, this::ofRouter);
    }

    public ProblemRecorder recorder() {
        return recorder;
    }

    public void addTo(Routes routes) {
        routes.get("/problems", this::list);
    }

    private Answer list(Call call) {
        boolean asksRecent = call.asks(RECENT);
        ProblemList list = gather(call.withoutQuery().asking(asksRecent ? Map.of(RECENT, "true") : Map.of()));
        if (call.isMonitor()) {
            recorder.follow(list);
        }
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("problems", forUser(call, list.rows(), RowConnections.wouldWait(list)));
        document.put("omitted", list.omitted());
        document.put("unanswered_nodes", list.unanswered());
        if (!call.isMonitor()) {
            document.put(
                    "vhosts",
                    call.visibleVhosts().stream().map(VirtualHost::name).toList());
        }
        if (asksRecent) {
            List<Map<String, @Nullable Object>> all = Stream.concat(
                            list.remembered().stream(), remembered(call).stream())
                    .toList();
            document.put(
                    RECENT, ProblemHistory.merge(all, list.rows(), node.clock().wallMillis(), MAX_ROWS));
        }
        return Answer.of(document);
    }

    /** See {@link RowsForUser}. */
    public List<Map<String, @Nullable Object>> forUser(
            Call call, List<Map<String, @Nullable Object>> rows, boolean wouldWait) {
        RowConnections connections = new RowConnections(node, clients, call, wouldWait);
        return rows.stream()
                .map(connections::addTo)
                .map(row -> StepPermissions.addTo(row, call))
                .toList();
    }

    private ProblemList gather(Call call) {
        List<String> names = call.isMonitor()
                ? List.of(PART, UnservedQueues.PART, NodeResources.ALARMS, ShovelResources.STATUSES)
                : List.of(PART, UnservedQueues.PART, NodeResources.ALARMS);
        long askedMillis = node.clock().wallMillis();
        Function<String, List<Part>> parts =
                gathering.promptly(call.asking(Map.of(UnservedQueues.LIMIT, Integer.toString(MAX_ROWS))), names);
        ClockComparison clocks = new ClockComparison(askedMillis, node.clock().wallMillis());
        Set<Map<String, @Nullable Object>> reported = new LinkedHashSet<>(); // Several nodes may report the same row.
        List<Map<String, @Nullable Object>> remembered = new ArrayList<>();
        List<String> unanswered = new ArrayList<>();
        long omitted = 0;
        for (Part part : parts.apply(PART)) {
            Map<String, @Nullable Object> document = Listing.map(part.document());
            MemberState member = part.from();
            reported.addAll(Listing.maps(document.get("problems")));
            omitted += Listing.number(document, "omitted");
            remembered.addAll(Listing.maps(document.get(RECENT)));
            if (document.get(CLOCK) instanceof Number millis) {
                clocks.add(member.member().name(), millis.longValue());
            }
            if (!names.stream().allMatch(name -> hasAnswered(member, parts.apply(name)))) {
                unanswered.add(member.member().name());
                reported.add(new NodeProblems(node).ofSilentNode(member, conditions));
            }
        }
        gathering.ofRouters(OF_ROUTER, call).forEach(document -> reported.addAll(Listing.maps(document)));
        FirstItems<Map<String, @Nullable Object>> rows = new FirstItems<>(MAX_ROWS, Problem.ORDER);
        reported.forEach(rows::add);
        clocks.rows().forEach(rows::add);
        UnservedQueues unserved = new UnservedQueues(parts.apply(UnservedQueues.PART));
        unserved.all().forEach(queue -> rows.add(UnservedProblem.of(queue)));
        addDerived(rows, parts, call);
        return new ProblemList(rows.sorted(), omitted + unserved.omitted() + rows.omitted(), unanswered, remembered);
    }

    /** Adds the rows that follow from other lists, and from this node's catalog. */
    private void addDerived(
            FirstItems<Map<String, @Nullable Object>> rows, Function<String, List<Part>> parts, Call call) {
        parts.apply(NodeResources.ALARMS)
                .forEach(part -> Listing.maps(part.document()).forEach(alarm -> rows.add(NodeProblems.ofAlarm(alarm))));
        ShovelResources.merged(parts.apply(ShovelResources.STATUSES))
                .values()
                .forEach(shovel -> addShovel(rows, shovel));
        ReplicaProblems replicas = new ReplicaProblems(new ReplicaHealth(node), conditions);
        for (VirtualHost vhost : call.visibleVhosts()) {
            replicas.downQueues(vhost).ifPresent(rows::add);
            replicas.underReplicatedQueues(vhost).ifPresent(rows::add);
            vhost.exchanges()
                    .forEach(ring -> UndoneWeight.problems(vhost, ring, System.currentTimeMillis())
                            .forEach(rows::add));
        }
    }

    private static boolean hasAnswered(MemberState member, List<Part> parts) {
        return parts.stream()
                .anyMatch(
                        part -> part.from().member().id().equals(member.member().id()) && part.document() != null);
    }

    private Answer own(Call call) {
        FirstItems<Map<String, @Nullable Object>> rows = new FirstItems<>(MAX_ROWS, Problem.ORDER);
        new ProblemScan(node).forEachRow(call, rows::add);
        call.visibleVhosts().stream().flatMap(this::ofObjects).forEach(rows::add);
        NodeProblems ofNode = new NodeProblems(node);
        ofNode.own(conditions.outOfServiceMillis()).forEach(rows::add);
        ofNode.lowDisk(conditions).ifPresent(rows::add);
        Predicate<String> isVisible = name -> call.isMonitor()
                || call.visibleVhosts().stream().anyMatch(vhost -> vhost.name().equals(name));
        HeapProblem.of(node, isVisible).ifPresent(rows::add);
        RefusalProblems.of(node, call).forEach(rows::add);
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("problems", rows.sorted());
        document.put("omitted", rows.omitted());
        document.put(CLOCK, node.clock().wallMillis());
        if (call.asks(RECENT)) {
            document.put(RECENT, ProblemHistory.merge(remembered(call), List.of(), 0, MAX_ROWS));
        }
        return Answer.of(document);
    }

    private Answer ofRouter(Call call) {
        return Answer.of(Stream.concat(
                        RefusalProblems.of(node, call).stream(),
                        call.visibleVhosts().stream().flatMap(RingDrops::problems))
                .toList());
    }

    /** This node's rows about the definitions and rings of a virtual host. */
    private Stream<Map<String, @Nullable Object>> ofObjects(VirtualHost vhost) {
        Stream.Builder<Map<String, @Nullable Object>> rows = Stream.builder();
        node.keptObjects().problems(vhost).forEach(rows::add);
        RingDrops.problems(vhost).forEach(rows::add);
        vhost.exchanges().stream()
                .filter(ExchangeRecord::hasRing)
                .flatMap(NestedRing::starvedBy)
                .forEach(nested -> rows.add(nested.problem()));
        vhost.exchanges().stream()
                .flatMap(ring -> FlappingWeight.on(ring, System.currentTimeMillis()).stream())
                .forEach(flapping -> rows.add(flapping.problem()));
        return rows.build();
    }

    private List<Map<String, @Nullable Object>> remembered(Call call) {
        Set<String> vhosts =
                call.visibleVhosts().stream().map(VirtualHost::name).collect(Collectors.toSet());
        return history.ended(row -> call.isMonitor()
                || row.get("vhost") == null
                || (vhosts.contains(row.get("vhost"))
                        && !"shovel".equals(row.get("type"))
                        && !ProblemKind.REQUESTS_REFUSED.text().equals(row.get("kind"))));
    }

    private boolean retries(String vhost, String name) {
        return Optional.ofNullable(node.broker().catalog().vhost(vhost))
                .map(found -> found.shovel(name))
                .filter(shovel -> shovel.settings().reconnectDelaySeconds() > 0)
                .isPresent();
    }

    private void addShovel(FirstItems<Map<String, @Nullable Object>> rows, Map<String, @Nullable Object> shovel) {
        String vhost = String.valueOf(shovel.get("vhost"));
        String name = String.valueOf(shovel.get("name"));
        String reason = String.valueOf(shovel.get("reason"));
        long ageMillis = System.currentTimeMillis() - ShovelResources.sinceMillis(shovel);
        String cause = reason + (reason.endsWith(".") ? "" : ".");
        Problem problem = new Problem("shovel", vhost, name);
        if ("terminated".equals(shovel.get("state"))) {
            rows.add(problem.is(ProblemKind.SHOVEL_STOPPED, ageMillis, "The shovel has stopped: " + cause)
                    .next(
                            retries(vhost, name)
                                    ? "Remove that cause. The shovel retries by itself, and a restart only makes it try at once."
                                    : "Restart the shovel once you have removed that cause.",
                            new NextCommand("ctl restart_shovel", vhost, name).needing(Needs.VHOST_ACCESS)));
        } else if ("flow".equals(shovel.get("state")) && ageMillis >= Problem.WAIT_MILLIS) {
            rows.add(problem.is(ProblemKind.SHOVEL_WAITING, ageMillis, "The shovel waits: " + cause)
                    .next(
                            "Remove that cause, and the shovel continues by itself.",
                            new NextCommand("ctl shovel_status", vhost)));
        }
    }
}
