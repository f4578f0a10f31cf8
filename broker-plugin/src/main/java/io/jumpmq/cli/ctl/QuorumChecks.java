package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.ArrayList;
import java.util.List;

/** The verbs that read the state of quorum queues; rabbitmq-queues and rabbitmq-diagnostics share them. */
final class QuorumChecks {
    private static final List<String> STATUS =
            List.of("Node Name", "Raft State", "Membership", "Term", "State", "Lag Bytes", "Lag ms", "Catch-up Bytes");

    private QuorumChecks() {}

    static void status(VerbCommand command, String queue) {
        JsonNode replicas =
                command.client().get(ManagementClient.path("queues", "quorum", command.vhost, queue, "status"));
        command.banner("Status of quorum queue " + queue + " on node "
                + Overview.of(command).node() + " ...");
        List<String> columns = new ArrayList<>(STATUS);
        if (replicas.path(0).hasNonNull("Zone")) {
            columns.add("Zone");
        }
        command.print(Rows.of(columns, replicas));
        JsonNode document = command.client().get(ManagementClient.path("queues", command.vhost, queue));
        JsonNode replication = document.path("replication");
        command.banner(command.line(
                "%s%d of %d requested replicas are in sync and reachable; confirms need %d.",
                document.path("state").asText().equals("down")
                        ? "DOWN: "
                        : replication.path("under_replicated").asBoolean() ? "UNDER-REPLICATED: " : "",
                replication.path("available").asInt(),
                replication.path("requested").asInt(),
                replication.path("minimum").asInt()));
        if (replication.hasNonNull("majority_zone")) {
            command.banner(command.line(
                    "MAJORITY IN ONE ZONE: the queue is down if zone %s fails. Add a replica in another zone with"
                            + " add_member, then remove one with delete_member.",
                    Rows.cell(replication.path("majority_zone"))));
        }
    }

    static void critical(VerbCommand command) {
        String node = Overview.of(command).node();
        command.banner("Checking if node " + node + " is critical for quorum of any quorum queues ...");
        check(
                command,
                ManagementClient.path("health", "checks", "node-is-quorum-critical"),
                "Node " + node + " reported no quorum queues with minimum quorum");
    }

    static void leaders(VerbCommand command, String pattern, boolean allVhosts) {
        command.banner("Checking the leaders of quorum queues that match '" + pattern + "' in "
                + (allVhosts ? "all vhosts" : "vhost " + command.vhost) + " ...");
        check(
                command,
                ManagementClient.path("health", "checks", "quorum-queues-without-elected-leaders")
                        + (allVhosts ? "/all-vhosts" : "/vhost/" + ManagementClient.encoded(command.vhost))
                        + "/pattern/" + ManagementClient.encoded(pattern),
                "Node " + Overview.of(command).node() + " reported that all these quorum queues have a leader");
    }

    private static void check(VerbCommand command, String path, String success) {
        ObjectNode result = JsonNodeFactory.instance.objectNode();
        try {
            command.client().get(path);
        } catch (ManagementException e) {
            JsonNode queues = e.document().path("queues");
            if (!queues.isArray()) {
                throw e;
            }
            command.print(
                    result.put("result", "error").put("message", e.getMessage()).set("queues", queues), "");
            StringBuilder text = new StringBuilder("Error:\n" + e.getMessage());
            queues.forEach(queue -> text.append("\n  ").append(Rows.cell(queue.path("readable_name"))));
            throw new CtlException(CtlException.UNAVAILABLE, text.toString());
        }
        if (command.asJson()) {
            command.print(result.put("result", "ok"), "");
        } else {
            command.say(success);
        }
    }
}
