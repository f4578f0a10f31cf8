package io.jumpmq.management.api.cluster;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.common.ClusterDocuments;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The routes that grow, shrink and rebalance many quorum queues at once. A refusal for one queue does not affect the
 * others. As in RabbitMQ, the response has no body, unless a change was refused or {@code ?report=true} asks for each
 * queue's result.
 */
public final class BulkReplicaResources {
    private static final String ON_NODE = "/queues/quorum/replicas/on/{node}";
    private static final String OK = "ok";
    private static final int MAX_IN_FLIGHT = 200;

    private final Node node;

    public BulkReplicaResources(Node node) {
        this.node = node;
    }

    public void addTo(Routes routes) {
        routes.post(ON_NODE + "/grow", Call::requireAdministrator, this::grow)
                .delete(ON_NODE + "/shrink", Call::requireAdministrator, this::shrink)
                .post("/rebalance/queues", Call::requireAdministrator, this::rebalance);
    }

    private Answer grow(Call call) {
        MemberState target = ClusterDocuments.named(node.cluster(), call.at("node"));
        Fields body = call.json();
        body.require("vhost_pattern", "queue_pattern", "strategy");
        ReplicaResources.requireMembership(body);
        String strategy = body.requiredText("strategy");
        if (!strategy.equals("all") && !strategy.equals("even")) {
            throw HttpError.badRequest("strategy must be all or even, not '" + strategy + "'");
        } else if (!target.isReachable()) {
            throw new HttpError(404, "not_found", HomeResources.unreachable(target));
        }
        NodeId id = target.member().id();
        List<QueueRecord> queues = select(matching(body).and(queue -> {
            List<NodeId> nodes = ReplicaHealth.replicas(queue).nodes();
            return !nodes.contains(id) && (strategy.equals("all") || nodes.size() % 2 == 0);
        }));
        return change(call, queues, queue -> new Command.AddReplica(queue.vhost(), queue.name(), id), Answer.done());
    }

    private Answer shrink(Call call) {
        NodeId id =
                ClusterDocuments.named(node.cluster(), call.at("node")).member().id();
        List<QueueRecord> queues = select(queue -> ReplicaHealth.replicas(queue).replicaOn(id) != null);
        return change(
                call,
                queues,
                queue -> new Command.RemoveReplica(queue.vhost(), queue.name(), id),
                ReplicaResources.ACCEPTED);
    }

    private Answer rebalance(Call call) {
        ReplicaHealth health = new ReplicaHealth(node);
        NodeAvailability availability = node.broker().catalog().cluster().availability();
        Predicate<NodeId> mayLead = id -> health.isOnline(id) && availability.isEligible(id);
        Predicate<QueueRecord> wanted = matching(call.json());
        List<LeaderBalance.Lead<QueueRecord, NodeId>> leads = new ArrayList<>();
        Map<QueueRecord, NodeId> plan = new LinkedHashMap<>();
        for (QueueRecord queue : select(wanted.and(queue -> !health.isDown(queue)))) {
            ReplicaSet set = ReplicaHealth.replicas(queue);
            NodeId successor = set.successor();
            NodeId preferred = set.preferred();
            List<NodeId> candidates = set.inSync().stream().filter(mayLead).toList();
            if (successor != null) {
                leads.add(new LeaderBalance.Lead<>(queue, successor, List.of()));
            } else if (preferred != null && candidates.contains(preferred)) {
                // The queue is due to move to another leader, such as the one that it had before a failover. Make that
                // transfer now: otherwise it would happen by itself after the rebalance, and upset the balance.
                plan.put(queue, preferred);
                leads.add(new LeaderBalance.Lead<>(queue, preferred, candidates));
            } else {
                leads.add(new LeaderBalance.Lead<>(queue, set.leader().node(), candidates));
            }
        }
        plan.putAll(LeaderBalance.plan(leads));
        return change(
                call,
                List.copyOf(plan.keySet()),
                queue -> new Command.TransferLead(queue.vhost(), queue.name(), Objects.requireNonNull(plan.get(queue))),
                Answer.done());
    }

    private static Predicate<QueueRecord> matching(Fields body) {
        Predicate<String> vhosts = QueueSelection.matcher(body.text("vhost_pattern", ""));
        Predicate<String> names = QueueSelection.matcher(body.text("queue_pattern", ""));
        return queue -> vhosts.test(queue.vhost()) && names.test(queue.name());
    }

    private List<QueueRecord> select(Predicate<QueueRecord> test) {
        return QueueSelection.quorumQueues(node.broker().catalog().vhosts(), test);
    }

    private Answer change(Call call, List<QueueRecord> queues, Function<QueueRecord, Command> command, Answer plain) {
        List<Map<String, Object>> report = new ArrayList<>();
        for (int first = 0; first < queues.size(); first += MAX_IN_FLIGHT) {
            Map<QueueRecord, CompletableFuture<?>> answers = new LinkedHashMap<>();
            for (QueueRecord queue : queues.subList(first, Math.min(first + MAX_IN_FLIGHT, queues.size()))) {
                answers.put(
                        queue,
                        node.broker()
                                .commands()
                                .administer(
                                        List.of(command.apply(queue)),
                                        call.user().name()));
            }
            answers.forEach((queue, answer) -> report.add(row(queue, result(answer, !report.isEmpty()))));
        }
        if (call.asks("report") || !report.stream().allMatch(row -> OK.equals(row.get("result")))) {
            call.awaitAll(); // Waits until all nodes show the changes that the report lists.
            return Answer.of(report);
        }
        call.awaitAllIfAsked();
        return plain;
    }

    /**
     * Waits for the change of one queue, and returns its result for the report. A failure that is not specific to the
     * queue, such as a lost quorum, ends the whole request.
     *
     * @param hasBegun whether the request may have changed other queues already
     */
    private static String result(CompletableFuture<?> answer, boolean hasBegun) {
        try {
            Call.await(answer);
            return OK;
        } catch (HttpError e) {
            if (e.status() == 503 && hasBegun) {
                throw HttpError.unanswered(e.error(), "only some queues may have changed: " + e.reason());
            } else if (e.status() >= 500) {
                throw e;
            }
            return "error: " + e.reason();
        }
    }

    private static Map<String, Object> row(QueueRecord queue, String result) {
        ReplicaSet set = ReplicaHealth.replicas(queue);
        Map<String, Object> row = new LinkedHashMap<>();
        row.put("vhost", queue.vhost());
        row.put("name", queue.name());
        row.put("size", set.replicas().size() - (set.leaving() == null ? 0 : 1));
        row.put("result", result);
        return row;
    }
}
