package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.ctl.QueuesCommand.Entry;
import io.jumpmq.cli.http.ManagementClient;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The verbs for replicas. A verb that changes a leader returns when the leader transfer is complete. */
final class ReplicaVerbs {
    private static final String REPORT = "?report=true";

    /**
     * The query string that makes a request wait until all nodes have applied its catalog change. Only then can the
     * node with the queue's leader report the change's progress.
     */
    private static final String AWAIT = "?await=all";

    private static final String OK = "ok";

    static final List<Entry> ALL = List.of(
            new Entry(
                    "quorum_status <queue>",
                    (command, arguments) -> QuorumChecks.status(command, arguments.get(0)),
                    "Shows each replica's role, state and lag."),
            new Entry(
                    "check_if_node_is_quorum_critical",
                    (command, arguments) -> QuorumChecks.critical(command),
                    "Fails if stopping the node would take a quorum queue down, or cost the cluster its quorum."),
            new Entry(
                    "add_member <queue> <node>",
                    ReplicaVerbs::add,
                    "Adds a replica, which catches up in the background."),
            new Entry(
                    "delete_member <queue> <node>",
                    ReplicaVerbs::delete,
                    "Removes a replica, unless too few in-sync replicas would remain. If the replica is the leader, it first transfers its leadership."),
            new Entry(
                    "grow <node> <all|even>",
                    ReplicaVerbs::grow,
                    "Adds a replica on the node to all matching queues, or to those with an even number of replicas."),
            new Entry("shrink <node>", ReplicaVerbs::shrink, "Removes the node's replicas of all quorum queues."),
            new Entry(
                    "rebalance <all|quorum>",
                    ReplicaVerbs::rebalance,
                    "Spreads the leaders of quorum queues evenly over their replicas. Copies no messages."),
            new Entry(
                    "transfer_leadership <queue> <node>",
                    ReplicaVerbs::transfer,
                    "Makes the replica on the node the leader, once it is in sync."),
            new Entry(
                    "force-leader <queue> <node>",
                    ReplicaVerbs::force,
                    "Last resort for a queue that is down: makes a replica the leader although it may lack confirmed messages. Asks first."));

    private ReplicaVerbs() {}

    private static String path(QueuesCommand command, String queue, String rest) {
        return ManagementClient.path("queues", "quorum", command.vhost, queue) + "/" + rest;
    }

    private static String onNode(String node, String action) {
        return ManagementClient.path("queues", "quorum", "replicas", "on", node, action) + REPORT;
    }

    private static void add(QueuesCommand command, List<String> arguments) {
        command.banner("Adding a replica for queue " + arguments.get(0) + " on node " + arguments.get(1) + "...");
        command.client()
                .post(
                        path(command, arguments.get(0), "replicas/add"),
                        Map.of("node", arguments.get(1), "membership", membership(command)));
    }

    private static String membership(QueuesCommand command) {
        return oneOf("--membership", command.membership, "promotable", "voter");
    }

    private static String oneOf(String what, String value, String... allowed) {
        if (!List.of(allowed).contains(value)) {
            throw CtlException.usage(what + " must be " + String.join(" or ", allowed) + ", not '" + value + "'");
        }
        return value;
    }

    private static void delete(QueuesCommand command, List<String> arguments) throws InterruptedException {
        String queue = arguments.get(0);
        String node = arguments.get(1);
        command.banner("Removing a replica of queue " + queue + " on node " + node + "...");
        command.client().delete(path(command, queue, "replicas/delete") + AWAIT, Map.of("node", node));
        awaitOne(command, queue, document -> !hasMember(document, node));
    }

    private static boolean hasMember(JsonNode queue, String node) {
        return queue.path("members")
                .valueStream()
                .anyMatch(member -> member.asText().equals(node));
    }

    private static void transfer(QueuesCommand command, List<String> arguments) throws InterruptedException {
        String queue = arguments.get(0);
        String node = arguments.get(1);
        command.banner("Transferring leadership of quorum queue " + queue + " to node " + node + "...");
        command.client().put(path(command, queue, "leader") + AWAIT, Map.of("node", node));
        awaitOne(command, queue, document -> document.path("leader").asText().equals(node));
    }

    private static void grow(QueuesCommand command, List<String> arguments) {
        String node = arguments.get(0);
        Map<String, String> body = Map.of(
                "vhost_pattern",
                command.vhostPattern,
                "queue_pattern",
                command.queuePattern,
                "strategy",
                oneOf("the strategy", arguments.get(1), "all", "even"),
                "membership",
                membership(command));
        command.banner("Growing " + arguments.get(1) + " quorum queues on " + node + "...");
        JsonNode report = command.client().post(onNode(node, "grow"), body);
        printReport(command, report);
        requireNoErrors(report);
    }

    private static void shrink(QueuesCommand command, List<String> arguments) throws InterruptedException {
        String node = arguments.get(0);
        command.banner("Shrinking quorum queues on " + node + "...");
        JsonNode report = command.client().delete(onNode(node, "shrink"), Map.of());
        awaitAll(command, report, queue -> !hasMember(queue, node));
        printReport(command, report);
        requireNoErrors(report);
    }

    private static void rebalance(QueuesCommand command, List<String> arguments) throws InterruptedException {
        oneOf("the queue type", arguments.get(0), "all", "quorum");
        command.banner("Rebalancing the leaders of quorum queues...");
        JsonNode report = command.client()
                .post(
                        ManagementClient.path("rebalance", "queues") + REPORT,
                        Map.of("vhost_pattern", command.vhostPattern, "queue_pattern", command.queuePattern));
        awaitAll(command, report, queue -> !queue.has("move"));
        Map<String, Integer> leaders = new TreeMap<>();
        for (JsonNode queue : queues(command)) {
            if (queue.has("leader")) {
                leaders.merge(queue.path("leader").asText(), 1, Integer::sum);
            }
        }
        command.print(new Rows(
                List.of("Node name", "Number of quorum queues"),
                leaders.entrySet().stream()
                        .map(node -> List.<JsonNode>of(
                                TextNode.valueOf(node.getKey()), JsonNodeFactory.instance.numberNode(node.getValue())))
                        .toList()));
        requireNoErrors(report);
    }

    private static boolean failed(JsonNode row) {
        return !row.path("result").asText().equals(OK);
    }

    private static void printReport(QueuesCommand command, JsonNode report) {
        command.print(Rows.of(
                List.of("vhost", "name", "size", "result"),
                report.valueStream()
                        .filter(row -> !command.errorsOnly || failed(row))
                        .toList()));
    }

    private static void requireNoErrors(JsonNode report) {
        List<JsonNode> failed =
                report.valueStream().filter(ReplicaVerbs::failed).toList();
        if (!failed.isEmpty()) {
            throw new CtlException(
                    CtlException.UNAVAILABLE,
                    "Error:\n" + failed.size() + " of " + report.size() + " queues were not changed; the first "
                            + Rows.cell(failed.get(0).path("result")));
        }
    }

    private static JsonNode queues(QueuesCommand command) {
        return command.client()
                .get(ManagementClient.path("queues") + "?holding=true&columns=vhost,name,leader,members,move");
    }

    private static void awaitOne(QueuesCommand command, String queue, Predicate<JsonNode> isDone)
            throws InterruptedException {
        String path = ManagementClient.path("queues", command.vhost, queue);
        await(command, () -> List.of(command.client().get(path)), isDone);
    }

    /**
     * Waits until {@code isDone} holds for every queue whose change the broker has accepted, according to its report on
     * a request for many queues.
     */
    private static void awaitAll(QueuesCommand command, JsonNode report, Predicate<JsonNode> isDone)
            throws InterruptedException {
        Set<List<JsonNode>> accepted = new HashSet<>();
        report.valueStream().filter(row -> !failed(row)).forEach(row -> accepted.add(key(row)));
        await(
                command,
                () -> queues(command)
                        .valueStream()
                        .filter(queue -> accepted.contains(key(queue)))
                        .toList(),
                isDone);
    }

    private static List<JsonNode> key(JsonNode queue) {
        return List.of(queue.path("vhost"), queue.path("name"));
    }

    private static void await(QueuesCommand command, Supplier<List<JsonNode>> queues, Predicate<JsonNode> isDone)
            throws InterruptedException {
        if (!command.polling().until(() -> areHandedOver(queues.get(), isDone))) {
            throw new CtlException(
                    CtlException.TIMEOUT,
                    "Error:\nthe hand-over is not complete after " + command.timeoutSeconds
                            + " s and continues in the background; 'jumpmq cluster status' shows the progress");
        }
    }

    /** Whether all hand-overs are complete. It fails if one has been abandoned. */
    private static boolean areHandedOver(List<JsonNode> queues, Predicate<JsonNode> isDone) {
        List<JsonNode> pending = queues.stream().filter(isDone.negate()).toList();
        for (JsonNode queue : pending) {
            if (!queue.has("move")) {
                throw new CtlException(
                        CtlException.UNAVAILABLE,
                        "Error:\nthe hand-over of queue '" + Rows.cell(queue.path("name"))
                                + "' was abandoned because a node failed or another command replaced it;"
                                + " check 'jumpmq queues quorum_status' and try again");
            }
        }
        return pending.isEmpty();
    }

    private static void force(QueuesCommand command, List<String> arguments) {
        String path = path(command, arguments.get(0), "force-leader");
        Map<String, String> body = Map.of("node", arguments.get(1));
        Console console = command.console();
        JsonNode preview = command.client().post(path + "?preview=true", body);
        command.print(preview, Rows.cell(preview.path("warning")) + "\n");
        if (!command.yes && !(console.interactive() && console.confirms("Force the leader?"))) {
            throw new CtlException(CtlException.USAGE, "Nothing was changed. Use --yes to force the leader.");
        }
        command.client().post(path, body);
        command.banner("Node " + arguments.get(1) + " now leads queue " + arguments.get(0) + ".");
    }
}
