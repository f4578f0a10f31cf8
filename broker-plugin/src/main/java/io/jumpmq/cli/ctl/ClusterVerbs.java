package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The verbs for cluster membership and status. */
final class ClusterVerbs {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private ClusterVerbs() {}

    static void addTo(Map<String, Verb> all) {
        all.put("cluster_status", new Verb("cluster_status", 0, 0, ClusterVerbs::status));
        all.put("join_cluster", new Verb("join_cluster <node@host[:port]>", 1, 1, ClusterVerbs::join));
        all.put(
                "forget_cluster_node",
                new Verb("forget_cluster_node <node>", 1, 1, (ctl, arguments) -> remove(ctl, arguments.get(0))));
        all.put(
                "leave_cluster",
                new Verb(
                        "leave_cluster",
                        0,
                        0,
                        (ctl, arguments) -> remove(ctl, Overview.of(ctl).node())));
        all.put("transfer_leader", new Verb("transfer_leader <node>", 1, 1, ClusterVerbs::transfer));
        all.put("await_online_nodes", new Verb("await_online_nodes <count>", 1, 1, ClusterVerbs::awaitNodes));
        all.put(
                "check_if_node_is_quorum_critical",
                new Verb("check_if_node_is_quorum_critical", 0, 0, (ctl, arguments) -> QuorumChecks.critical(ctl)));
        all.put(
                "check_for_quorum_queues_without_an_elected_leader",
                new Verb(
                        "check_for_quorum_queues_without_an_elected_leader [--across-all-vhosts] <pattern>",
                        1,
                        1,
                        (ctl, arguments) -> QuorumChecks.leaders(ctl, arguments.get(0), ctl.acrossAllVhosts)));
        all.put(
                "quorum_status",
                new Verb(
                        "quorum_status <queue>", 1, 1, (ctl, arguments) -> QuorumChecks.status(ctl, arguments.get(0))));
        all.put(
                "check_if_node_is_mirror_sync_critical",
                new Verb("check_if_node_is_mirror_sync_critical", 0, 0, ClusterVerbs::checkMirrors));
    }

    private static List<JsonNode> nodes(CtlCommand ctl) {
        List<JsonNode> nodes = new ArrayList<>();
        ctl.client().get(ManagementClient.path("nodes")).forEach(nodes::add);
        return nodes;
    }

    private static List<String> names(List<JsonNode> nodes) {
        return nodes.stream().map(node -> node.path("name").asText()).toList();
    }

    private static List<JsonNode> running(List<JsonNode> nodes) {
        return nodes.stream().filter(node -> node.path("running").asBoolean()).toList();
    }

    private static void status(CtlCommand ctl, List<String> arguments) {
        Overview overview = Overview.of(ctl);
        List<JsonNode> nodes = nodes(ctl);
        List<JsonNode> running = running(nodes);
        List<String> alarms = running.stream()
                .map(Overview::alarms)
                .filter(text -> !text.isEmpty())
                .toList();
        Map<String, List<String>> partitions = new LinkedHashMap<>();
        for (JsonNode node : running) {
            List<String> cutOff = new ArrayList<>();
            node.path("partitions").forEach(other -> cutOff.add(other.asText()));
            if (!cutOff.isEmpty()) {
                partitions.put(node.path("name").asText(), cutOff);
            }
        }
        String name = overview.document().path("cluster_name").asText();
        if (ctl.asJson()) {
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("cluster_name", name);
            document.put("disk_nodes", names(nodes));
            document.put("running_nodes", names(running));
            document.put(
                    "members", nodes.stream().map(node -> node.path("cluster")).toList());
            document.put("alarms", alarms);
            document.put("partitions", partitions);
            ctl.console().print(MAPPER.valueToTree(document) + "\n");
            return;
        }
        ctl.banner("Cluster status of node " + overview.node() + " ...");
        ctl.console()
                .print(ctl.line(
                        "Basics%n%nCluster name: %s%n%nDisk Nodes%n%n%s%n%nRunning Nodes%n%n%s%n%nVersions%n%n%s%n%n"
                                + "Members%n%n%s%n%nAlarms%n%n%s%n%nNetwork Partitions%n%n%s%n%nListeners%n%n%s",
                        name,
                        String.join("\n", names(nodes)),
                        String.join("\n", names(running)),
                        versions(overview, running),
                        nodes.stream().map(ClusterVerbs::member).collect(Collectors.joining("\n")),
                        alarms.isEmpty() ? "(none)" : String.join("\n", alarms),
                        partitions.isEmpty() ? "(none)" : partitions(partitions),
                        overview.listenerLinesOfAll()));
    }

    private static String member(JsonNode node) {
        JsonNode member = node.path("cluster");
        return node.path("name").asText() + ": " + member.path("role").asText()
                + ", applied index " + member.path("applied_index").asText("?")
                + ", incarnation " + member.path("incarnation").asText("?")
                + (node.path("being_drained").asBoolean() ? ", drained for maintenance" : "");
    }

    private static String versions(Overview overview, List<JsonNode> running) {
        String product = overview.document().path("product_name").asText();
        return running.stream()
                .map(node -> node.path("name").asText() + ": " + product + " "
                        + node.path("cluster").path("version").asText())
                .collect(Collectors.joining("\n"));
    }

    private static String partitions(Map<String, List<String>> partitions) {
        return partitions.entrySet().stream()
                .map(entry ->
                        "Node " + entry.getKey() + " cannot communicate with " + String.join(", ", entry.getValue()))
                .collect(Collectors.joining("\n"));
    }

    /** Joins a cluster, but only if this node is empty. 'jumpmq cluster join --discard' discards existing data. */
    private static void join(CtlCommand ctl, List<String> arguments) {
        String other = arguments.get(0);
        ctl.banner("Clustering node " + ctl.client().base() + " with " + other);
        ctl.client()
                .post(
                        ManagementClient.path("cluster", "join"),
                        Map.of("contact", other.substring(other.indexOf('@') + 1)));
    }

    private static void remove(CtlCommand ctl, String node) {
        ctl.banner("Removing node " + node + " from the cluster");
        JsonNode belongings = ctl.client().get(ManagementClient.path("cluster", "nodes", node, "belongings"));
        tell(ctl, belongings.path("queues"), "will be deleted");
        tell(ctl, belongings.path("moving_queues"), "is moving, and will lose the messages that are on that node");
        tell(ctl, belongings.path("unsynchronized_queues"), "has no other replica in sync, and may lose messages");
        String note = belongings.path("voting_note").asText();
        if (!note.isEmpty()) {
            ctl.say("Afterwards: " + note);
        }
        ctl.client().delete(ManagementClient.path("cluster", "nodes", node));
    }

    private static void tell(CtlCommand ctl, JsonNode queues, String fate) {
        for (JsonNode queue : queues) {
            ctl.say("Queue '" + queue.path("name").asText() + "' in virtual host '"
                    + queue.path("vhost").asText() + "' " + fate);
        }
    }

    private static void transfer(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Transferring leadership to node " + arguments.get(0));
        ctl.client().put(ManagementClient.path("cluster", "leader"), Map.of("name", arguments.get(0)));
    }

    private static void awaitNodes(CtlCommand ctl, List<String> arguments) throws InterruptedException {
        int wanted;
        try {
            wanted = Integer.parseInt(arguments.get(0));
        } catch (NumberFormatException e) {
            throw CtlException.usage("the node count must be a number, not '" + arguments.get(0) + "'");
        }
        ctl.banner("Will wait for at least " + wanted + " nodes to join the cluster of "
                + ctl.client().target() + ". Timeout: " + ctl.timeoutSeconds + " seconds.");
        if (!ctl.polling().until(() -> online(ctl) >= wanted)) {
            throw new CtlException(CtlException.TIMEOUT, "Error:\nfewer than " + wanted + " nodes are online");
        }
    }

    /** The number of running nodes; 0 while the queried node does not answer, or its broker is stopped. */
    private static int online(CtlCommand ctl) {
        try {
            return running(nodes(ctl)).size();
        } catch (ManagementException e) {
            if (e.isOutage()) {
                return 0;
            }
            throw e;
        }
    }

    private static void checkMirrors(CtlCommand ctl, List<String> arguments) {
        String node = Overview.of(ctl).node();
        ctl.banner("Checking if node " + node + " is critical for data safety of any classic mirrored queues ...");
        ctl.client().get(ManagementClient.path("health", "checks", "node-is-mirror-sync-critical"));
        ctl.say("Node " + node + " reported no classic mirrored queues without online synchronised mirrors");
    }
}
