package io.jumpmq.release;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Makes a broker store what withholds a queue's messages, and reads it back as clients would, to test upgrades. It
 * covers a paused queue; a queue, a key and a tenant that are paused for a duration; and delivery limits from arguments
 * and from a policy.
 */
public final class PauseWorkload {
    private static final String VHOST = "pauses";
    private static final Map<String, Object> HEADERS = Map.of("key", "k", "account", "t");

    /** The longest allowed duration. A recorded data directory outlives it, so the check accepts a pause that has ended. */
    private static final Duration YEAR = Duration.ofDays(365);

    /** Around the end of a pause, the check accepts both states for this long. */
    private static final Duration MARGIN = Duration.ofHours(1);

    /** The queues with a timed pause, each with the parts of the requests that start and end that pause. */
    private enum TimedPause {
        QUEUE("timed-queue", "PUT", "", ""),
        KEY("timed-key", "POST", "/keys", "'tenant':'t','key':'k'"),
        TENANT("timed-tenant", "POST", "/tenants", "'tenant':'t'");

        final String queue;
        final String method;
        final String route;
        final String subject;

        TimedPause(String queue, String method, String route, String subject) {
            this.queue = queue;
            this.method = method;
            this.route = route;
            this.subject = subject;
        }

        void start(WorkloadChannel client) throws Exception {
            String fields = (subject.isEmpty() ? "" : subject + ",") + "'duration_milliseconds':" + YEAR.toMillis();
            client.node().require(method, client.path(queue) + route + "/pause", "{" + fields + "}");
        }

        /** Ignores the status, because the pause may just have ended by itself. */
        void end(WorkloadChannel client) throws Exception {
            client.node().send(method, client.path(queue) + route + "/resume", "{" + subject + "}");
        }
    }

    private PauseWorkload() {}

    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        WorkloadChannel.createVhost(nodes.get(0), VHOST);
        nodes.get(0).require("PUT", "policies/" + VHOST + "/rate", """
                {'pattern':'^policy-rate','apply-to':'queues','definition':{'delivery-rate':'1/h','max-length':9}}""");
        nodes.get(0).require("PUT", "operator-policies/" + VHOST + "/unacked", """
                {'pattern':'^policy-unacked','apply-to':'queues','definition':{'max-unacked':2}}""");
        WorkloadChannel.forEachType(nodes, VHOST, client -> {
            fillQueue(client, "rate", Map.of("x-delivery-rate", "1/h"));
            fillQueue(client, "unacked", Map.of("x-max-unacked", 2));
            for (String queue : List.of("policy-rate", "policy-unacked", "paused", "resumed")) {
                fillQueue(client, queue, Map.of());
            }
            client.node().require("PUT", client.path("paused") + "/pause", "");
            client.node().require("PUT", client.path("resumed") + "/pause", "");
            client.node().require("PUT", client.path("resumed") + "/resume", "");
            startTimedPauses(client);
        });
    }

    /** Returns what clients observe. This consumes the messages, and ends the pauses. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        return WorkloadChannel.observe(node, VHOST, (client, seen) -> {
            for (String source : List.of("", "policy-")) {
                seen.put(source + "rate", client.take(source + "rate", 1).toString());
                seen.put(source + "unacked", client.hold(source + "unacked", 2).toString());
            }
            seen.put("resumed", client.take("resumed", 3).toString());
            seen.put("while paused", client.take("paused", 0).toString());
            client.node().require("PUT", client.path("paused") + "/resume", "");
            seen.put("after the pause", client.take("paused", 3).toString());
            endTimedPauses(client, seen);
        });
    }

    private static void fillQueue(WorkloadChannel client, String queue, Map<String, Object> arguments)
            throws Exception {
        client.declare(queue, arguments);
        client.publish("", client.name(queue), HEADERS, "1", "2", "3");
    }

    /** Starts the pauses, and leaves the time of their end in a message. */
    private static void startTimedPauses(WorkloadChannel client) throws Exception {
        client.declare("end", Map.of());
        client.publish("", client.name("end"), HEADERS, Instant.now().plus(YEAR).toString());
        for (TimedPause pause : TimedPause.values()) {
            client.declareElastic(pause.queue, Map.of("x-tenant-header", "account"));
            client.publish("", client.name(pause.queue), HEADERS, "1", "2", "3");
            pause.start(client);
        }
    }

    /** Resumes the pauses, unless they must have ended by themselves. */
    private static void endTimedPauses(WorkloadChannel client, ObjectNode seen) throws Exception {
        Instant end = Instant.parse(client.take("end", 1).get(0));
        Instant now = Instant.now();
        for (TimedPause pause : TimedPause.values()) {
            List<String> early = now.isBefore(end.minus(MARGIN)) ? client.take(pause.queue, 0) : List.of();
            seen.put(pause.queue + " while paused", early.toString());
            if (now.isBefore(end.plus(MARGIN))) {
                pause.end(client);
            }
            seen.put(
                    pause.queue + " after the pause",
                    client.take(pause.queue, 3 - early.size()).toString());
        }
    }
}
