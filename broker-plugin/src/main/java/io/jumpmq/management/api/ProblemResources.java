package io.jumpmq.management.api;

import static io.jumpmq.management.api.Problem.counted;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.management.api.ScatterGather.Part;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeConditions;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.session.ConnectionLimit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * {@code /problems}: what needs an operator in the whole cluster, the most serious first. Each node reports the {@link
 * QueueProblems} of the queues that it leads. The alarms and shovels come from the parts of their own lists, which nodes
 * of earlier releases answer too. A node that does not report is a row, so an empty list means that all nodes are well.
 */
final class ProblemResources {
    static final int MAX_ROWS = 200;

    private static final String PART = "problems";
    private static final String CLUSTER_STATUS = "jumpmq cluster status";
    private static final double MEBIBYTE = 1 << 20;

    private final Node node;
    private final ScatterGather gathering;
    private final NodeConditions conditions;

    ProblemResources(Node node, ScatterGather gathering, NodeConditions conditions) {
        this.node = node;
        this.gathering = gathering;
        this.conditions = conditions;
        gathering.part(PART, this::own);
    }

    void addTo(Routes routes) {
        routes.get("/problems", this::list);
    }

    private Answer list(Call call) {
        Function<String, List<Part>> parts = gathering.promptly(
                call.withoutQuery(),
                call.isMonitor()
                        ? List.of(PART, UnservedQueues.PART, NodeResources.ALARMS, ShovelResources.STATUSES)
                        : List.of(PART, UnservedQueues.PART, NodeResources.ALARMS));
        List<Map<String, @Nullable Object>> rows = new ArrayList<>();
        List<String> unanswered = new ArrayList<>();
        long omitted = 0;
        for (Part part : parts.apply(PART)) {
            Map<String, @Nullable Object> reported = Listing.map(part.document());
            // Several nodes may report the same difference from their definitions, nested ring or flapping weight.
            Listing.maps(reported.get("problems")).stream()
                    .filter(row -> !rows.contains(row))
                    .forEach(rows::add);
            omitted += Listing.number(reported, "omitted");
            MemberState member = part.from();
            if (part.document() == null
                    || !hasAnswered(member, parts.apply(UnservedQueues.PART))
                    || !hasAnswered(member, parts.apply(NodeResources.ALARMS))
                    || (call.isMonitor() && !hasAnswered(member, parts.apply(ShovelResources.STATUSES)))) {
                unanswered.add(member.member().name());
                rows.add(ofSilentNode(member, hasAnswered(member, parts.apply(NodeResources.ALARMS))));
            }
        }
        parts.apply(NodeResources.ALARMS)
                .forEach(part -> Listing.maps(part.document()).forEach(alarm -> rows.add(ofAlarm(alarm))));
        new UnservedQueues(parts.apply(UnservedQueues.PART))
                .all()
                .forEach(queue -> rows.add(UnservedProblem.of(queue)));
        ShovelResources.merged(parts.apply(ShovelResources.STATUSES))
                .values()
                .forEach(shovel -> addShovel(rows, shovel));
        ReplicaHealth health = new ReplicaHealth(node);
        for (VirtualHost vhost : call.visibleVhosts()) {
            addDownQueues(rows, vhost, health);
            vhost.exchanges()
                    .forEach(ring -> rows.addAll(UndoneWeight.problems(vhost, ring, System.currentTimeMillis())));
        }
        Map<String, Object> document = limited(rows, omitted);
        document.put(
                "problems",
                Listing.maps(document.get("problems")).stream()
                        .map(row -> StepPermissions.addTo(row, call))
                        .toList());
        document.put("unanswered_nodes", unanswered);
        if (!call.isMonitor()) {
            document.put(
                    "vhosts",
                    call.visibleVhosts().stream().map(VirtualHost::name).toList());
        }
        return Answer.of(document);
    }

    private static boolean hasAnswered(MemberState member, List<Part> parts) {
        return parts.stream()
                .anyMatch(
                        part -> part.from().member().id().equals(member.member().id()) && part.document() != null);
    }

    private Answer own(Call call) {
        List<Map<String, @Nullable Object>> rows = new ProblemScan(node).rows(call);
        for (VirtualHost vhost : call.visibleVhosts()) {
            rows.addAll(node.keptObjects().problems(vhost));
            vhost.exchanges().stream()
                    .filter(ExchangeRecord::hasRing)
                    .flatMap(NestedRing::starvedBy)
                    .forEach(nested -> rows.add(nested.problem()));
            vhost.exchanges().stream()
                    .flatMap(ring -> FlappingWeight.on(ring, System.currentTimeMillis()).stream())
                    .forEach(flapping -> rows.add(flapping.problem()));
        }
        addOutOfService(rows, node, conditions.outOfServiceMillis());
        addConnectionLimit(rows, node);
        return Answer.of(limited(rows, 0));
    }

    static void addOutOfService(List<Map<String, @Nullable Object>> rows, Node node, @Nullable Long ageMillis) {
        String whyNot = node.whyNotServing();
        if (!whyNot.isEmpty()) {
            boolean isDrained =
                    node.availability().isDrained() && !node.availability().hasFault();
            rows.add(new Problem("node", null, node.name())
                    .is(
                            ProblemKind.OUT_OF_SERVICE,
                            !isDrained,
                            ageMillis,
                            "The node serves no clients: " + whyNot + ".")
                    .next(isDrained ? "Revive it when the maintenance is over." : "Read its log.", CLUSTER_STATUS));
        }
    }

    static void addConnectionLimit(List<Map<String, @Nullable Object>> rows, Node node) {
        ConnectionLimit limit = node.connections().limit();
        if (limit.isRefusing()) {
            String raise =
                    limit.isSetByFiles() ? "the process's limit on open files, and restart the node" : "connection_max";
            rows.add(new Problem("node", null, node.name())
                    .is(
                            ProblemKind.CONNECTION_LIMIT,
                            null,
                            "The node refuses new connections: " + limit.describe() + ".")
                    .next(
                            "Stop the application that leaks connections. If all are needed, raise " + raise + ".",
                            "jumpmq ctl list_connections user vhost peer_host connected_at"));
        }
    }

    /** @param omitted the number of rows that the nodes have already left out */
    private static Map<String, Object> limited(List<Map<String, @Nullable Object>> rows, long omitted) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put(
                "problems", rows.stream().sorted(Problem.ORDER).limit(MAX_ROWS).toList());
        document.put("omitted", omitted + Math.max(0, rows.size() - MAX_ROWS));
        return document;
    }

    /** @param answersOlderParts whether it has answered a request that all releases know */
    private Map<String, @Nullable Object> ofSilentNode(MemberState member, boolean answersOlderParts) {
        Problem problem = new Problem("node", null, member.member().name());
        String alarms = member.alarms().isEmpty()
                ? ""
                : " It has last reported that " + String.join("; ", member.alarms()) + ".";
        String unknown = "so the problems of the queues that it leads are unknown.";
        if (!member.isReachable()) {
            String quorum = node.cluster().hasQuorum() ? "" : " There is no quorum, so all changes are refused.";
            String ifLost = node.cluster().hasQuorum()
                    ? "If it is lost for good, forget it."
                    : "If a majority is lost for good, stop the other nodes, and run 'jumpmq store recover' on the data"
                            + " directory of one.";
            long ageMillis = conditions.unreachableMillis(member.member().id());
            return problem.is(ProblemKind.NODE_ABSENT, ageMillis, "The node is unreachable." + alarms + quorum)
                    .next(
                            (alarms.isEmpty() ? "Start it," : "Read its log. If it has exited, start it,")
                                    + " or repair its network. " + ifLost,
                            CLUSTER_STATUS);
        } else if (answersOlderParts && !node.broker().catalog().cluster().allKnow(LeaderRequests.QUEUE_OPERATIONS)) {
            return problem.is(ProblemKind.NODE_OUTDATED, null, "The node runs an earlier release, " + unknown)
                    .next("Finish the upgrade. Until then, the queues' pages have their verdicts.", CLUSTER_STATUS);
        }
        return problem.is(ProblemKind.NODE_UNANSWERED, null, "The node did not answer in time, " + unknown + alarms)
                .next("Try again. If it stays silent, check its load and its log.", CLUSTER_STATUS);
    }

    private static Map<String, @Nullable Object> ofAlarm(Map<String, @Nullable Object> alarm) {
        boolean isMemory = "memory".equals(alarm.get("resource"));
        String cause = String.format(
                Locale.ROOT,
                "Publishers are blocked: %s %,.1f MiB, and the limit is %,.1f MiB.",
                isMemory ? "messages use" : "the free disk space is",
                Listing.number(alarm, "value") / MEBIBYTE,
                Listing.number(alarm, "limit") / MEBIBYTE);
        Long ageMillis = alarm.get("milliseconds") instanceof Number age ? Long.valueOf(age.longValue()) : null;
        return new Problem("node", null, String.valueOf(alarm.get("node")))
                .is(isMemory ? ProblemKind.MEMORY_ALARM : ProblemKind.DISK_ALARM, ageMillis, cause)
                .next(
                        "Consume or purge the longest queues, or "
                                + (isMemory ? "raise vm_memory_high_watermark." : "free disk space."),
                        "jumpmq ctl list_queues name messages message_bytes memory");
    }

    private static void addShovel(List<Map<String, @Nullable Object>> rows, Map<String, @Nullable Object> shovel) {
        String vhost = String.valueOf(shovel.get("vhost"));
        String name = String.valueOf(shovel.get("name"));
        String reason = String.valueOf(shovel.get("reason"));
        long ageMillis = System.currentTimeMillis() - ShovelResources.sinceMillis(shovel);
        String cause = reason + (reason.endsWith(".") ? "" : ".");
        Problem problem = new Problem("shovel", vhost, name);
        if ("terminated".equals(shovel.get("state"))) {
            rows.add(problem.is(ProblemKind.SHOVEL_STOPPED, ageMillis, "The shovel has stopped: " + cause)
                    .next(
                            "Remove that cause, and restart the shovel.",
                            new NextCommand("ctl restart_shovel", vhost, name).needing(Needs.VHOST_ACCESS)));
        } else if ("flow".equals(shovel.get("state")) && ageMillis >= Problem.WAIT_MILLIS) {
            rows.add(problem.is(ProblemKind.SHOVEL_WAITING, ageMillis, "The shovel waits: " + cause)
                    .next(
                            "Remove that cause, and the shovel continues by itself.",
                            new NextCommand("ctl shovel_status", vhost)));
        }
    }

    /** Adds one row for all of a virtual host's queues that are down, because one absent node can take down thousands. */
    private static void addDownQueues(
            List<Map<String, @Nullable Object>> rows, VirtualHost vhost, ReplicaHealth health) {
        List<String> down = vhost.ordinaryQueues()
                .filter(health::isDown)
                .map(QueueRecord::name)
                .sorted()
                .toList();
        if (!down.isEmpty()) {
            String cause = down.size() == 1
                    ? "The queue '" + down.get(0) + "' is down."
                    : counted(down.size(), "queue") + " are down, such as '" + down.get(0) + "'.";
            rows.add(new Problem("vhost", vhost.name(), vhost.name())
                    .is(ProblemKind.QUEUES_DOWN, null, cause)
                    .next(
                            "Start the nodes that have their replicas.",
                            new NextCommand("ctl list_queues", vhost.name(), "name", "state").with("--offline")));
        }
    }
}
