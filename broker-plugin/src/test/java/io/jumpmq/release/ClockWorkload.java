package io.jumpmq.release;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Makes a new node store a TTL and a postponement of ten years while its system clock is twenty years behind. {@code
 * record-release} then sets that clock a century ahead. So both have ended for a build that misses the stored correction, and
 * last for one that applies it.
 */
public final class ClockWorkload {
    private static final String VHOST = "clock";
    private static final long TEN_YEARS = Duration.ofDays(3_650).toMillis();

    private ClockWorkload() {}

    static void fillBeforeStep(NodeEndpoint node) throws Exception {
        WorkloadChannel.createUserAndVhost(node, VHOST);
        WorkloadChannel.forEachType(List.of(node), VHOST, client -> {
            client.declare("expiring", Map.of("x-message-ttl", TEN_YEARS));
            client.publish("", client.name("expiring"), Map.of(), "before the step");
            client.declareElastic(
                    "postponed",
                    Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 1, "x-delayed-retry-max", TEN_YEARS));
            client.publish("", client.name("postponed"), Map.of("key", "a"), "a/1", "a/2");
            Object receipt = client.next("postponed").getProps().getHeaders().get("x-receipt");
            client.publish("amq.delivery", "postpone", Map.of("receipt", receipt, "ms", TEN_YEARS), "");
        });
    }

    static void fillAfterStep(NodeEndpoint node) throws Exception {
        WorkloadChannel.forEachType(List.of(node), VHOST, client -> {
            client.publish("", client.name("expiring"), Map.of(), "after the step");
            client.publish("", client.name("postponed"), Map.of("key", "b"), "b/1");
        });
    }

    /** Returns what clients observe. This consumes the messages, and ends the postponement. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        return WorkloadChannel.observe(node, VHOST, (client, seen) -> {
            seen.put("not expired", client.take("expiring", 1).toString());
            seen.put("while a key is postponed", client.take("postponed", 1).toString());
            client.node().require("POST", client.path("postponed") + "/keys/retry", "{'key':'a'}");
            seen.put("after the postponement", client.take("postponed", 2).toString());
        });
    }
}
