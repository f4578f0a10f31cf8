package io.jumpmq.management.api.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.common.ClusterDocuments;
import io.jumpmq.management.api.common.Columns;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.queues.QueueDocuments;
import io.jumpmq.management.api.queues.ReplicaDocuments;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code /queues/quorum/VHOST/NAME}: the replicas and the leader of one quorum queue. */
public final class ReplicaResources {
    public static final String QUEUE = "/queues/quorum/{vhost}/{name}";
    static final Answer ACCEPTED = new Answer(202, null, Map.of());

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.replication");

    private final Node node;
    private final QueueDocuments documents;

    public ReplicaResources(Node node, QueueDocuments documents) {
        this.node = node;
        this.documents = documents;
    }

    public void addTo(Routes routes) {
        routes.get(QUEUE + "/status", this::status)
                .post(QUEUE + "/replicas/add", Call::requireAdministrator, this::add)
                .delete(QUEUE + "/replicas/delete", Call::requireAdministrator, this::remove)
                .put(QUEUE + "/leader", Call::requireAdministrator, this::transfer)
                .post(QUEUE + "/force-leader", Call::requireAdministrator, this::force);
    }

    /**
     * Responds with each replica's status: those of RabbitMQ's columns that apply to JumpMQ, and further columns in the
     * same style.
     */
    private Answer status(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        if (!queue.settings().quorum()) {
            return Answer.unhealthy(Map.of("status", "failed", "reason", "classic_queue_not_supported"));
        }
        JsonNode replication = Json.node(Json.text(documents
                        .of(call, List.of(queue), Columns.of(List.of(ReplicaDocuments.REPLICATION)))
                        .get(0)))
                .path(ReplicaDocuments.REPLICATION);
        List<Map<String, Object>> rows = new ArrayList<>();
        for (JsonNode replica : replication.path("replicas")) {
            boolean isUnreachable = replica.path("state").asText().equals(ReplicaDocuments.UNREACHABLE);
            Map<String, Object> row = new LinkedHashMap<>();
            row.put("Node Name", replica.path("node"));
            row.put("Raft State", isUnreachable ? "noproc" : replica.path("role"));
            row.put("Membership", replica.path("in_sync").asBoolean() ? "voter" : "promotable");
            row.put("Term", replication.path("epoch"));
            row.put("State", replica.path("state"));
            row.put("Lag Bytes", replica.path("lag_bytes"));
            row.put("Lag ms", replica.path("lag_milliseconds"));
            row.put("Catch-up Bytes", replica.path("catch_up_bytes"));
            row.put("Zone", replica.path("zone"));
            rows.add(row);
        }
        return Answer.of(rows);
    }

    private Answer add(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        requireMembership(call.json());
        MemberState target = target(call);
        if (!target.isReachable()) {
            throw refused(HomeResources.unreachable(target));
        }
        carryOut(
                call,
                new Command.AddReplica(
                        queue.vhost(), queue.name(), target.member().id()));
        return Answer.done();
    }

    /**
     * Checks the field {@code membership} of a request to add a replica. Only {@code promotable} and {@code voter} are
     * accepted, because JumpMQ has no permanent non-voters: every replica counts fully once it is in sync.
     */
    static void requireMembership(Fields body) {
        String membership = body.text("membership", "promotable");
        if (!membership.equals("promotable") && !membership.equals("voter")) {
            throw HttpError.badRequest("membership must be promotable or voter, not '" + membership + "'");
        }
    }

    private Answer remove(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        carryOut(
                call,
                new Command.RemoveReplica(
                        queue.vhost(), queue.name(), target(call).member().id()));
        return ACCEPTED;
    }

    private Answer transfer(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        carryOut(
                call,
                new Command.TransferLead(
                        queue.vhost(), queue.name(), target(call).member().id()));
        return ACCEPTED;
    }

    private Answer force(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        NodeId target = target(call).member().id();
        String warning = forceWarning(queue, target);
        if (!call.asks("preview")) {
            carryOut(call, new Command.ForceLeader(queue.vhost(), queue.name(), target));
            LOG.warn("user '{}' forced a leader. {}", call.user().name(), warning);
        }
        return Answer.of(Map.of("warning", warning));
    }

    private String forceWarning(QueueRecord queue, NodeId target) {
        ReplicaHealth health = new ReplicaHealth(node);
        ReplicaSet set = ReplicaHealth.replicas(queue);
        String name = health.name(target);
        if (set.replicaOn(target) == null) {
            throw refused(queue + " has no replica on node '" + name + "'; it has replicas on "
                    + String.join(", ", health.names(set.nodes().stream())));
        } else if (!health.isBelowMinimum(queue)) {
            throw refused(queue + " has enough replicas online and in sync: use 'jumpmq queues transfer_leadership'");
        } else if (!node.broker().catalog().cluster().availability().isUp(target)) {
            throw refused("node '" + name + "' is unreachable: start it, or choose another node");
        }
        String replica = "The replica of " + queue + " on " + name;
        if (set.isComplete(target)) {
            return replica
                    + (set.isCandidate(target) ? " was in sync before its restart" : " is in sync")
                    + " and has every confirmed message. Until another replica has caught up, it is the only"
                    + " one, and losing its disk loses confirmed messages.";
        }
        List<String> complete = health.names(set.nodes().stream().filter(set::isComplete));
        return replica
                + " is not in sync. Messages that it lacks will be lost although they were confirmed, and acknowledged"
                + " messages may be delivered again. The other replicas will be overwritten with its contents. "
                + (complete.isEmpty()
                        ? "No replica is known to be complete."
                        : "To lose nothing, start " + String.join(" or ", complete) + " instead.");
    }

    private MemberState target(Call call) {
        String name = call.json().requiredText("node");
        try {
            return ClusterDocuments.named(node.cluster(), name);
        } catch (HttpError e) {
            throw new HttpError(503, "unknown_node", e.reason());
        }
    }

    private static void carryOut(Call call, Command command) {
        try {
            call.carryOut(command);
        } catch (HttpError e) {
            throw e.status() == 400 ? refused(e.reason()) : e;
        }
    }

    /** The error for a refused change of replicas. Its status is 503, as in RabbitMQ. */
    private static HttpError refused(String reason) {
        return new HttpError(503, "service_unavailable", reason);
    }
}
