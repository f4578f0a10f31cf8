package io.jumpmq.bench.suite;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.util.Map;

/** Checks through the management API that quorum queues are replicated to every node. */
public final class Replicas {
    static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");
    static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic");

    private Replicas() {}

    public static void awaitNodes(Broker broker) throws Exception {
        Await.until("all nodes to join", () -> count(get(broker, "nodes")) == broker.size());
    }

    /** Waits until the queue has a replica on each node, and returns the node of its leader. */
    static String awaitLeader(Broker broker, String queue) throws Exception {
        String path = "queues/%2F/" + queue;
        Await.until("a replica of " + queue + " on each node", () -> {
            JsonObject state = get(broker, path).getAsJsonObject();
            return state.has("leader") && state.has("members") && count(state.get("members")) == broker.size();
        });
        return get(broker, path).getAsJsonObject().get("leader").getAsString();
    }

    private static int count(JsonElement array) {
        return array.isJsonArray() ? array.getAsJsonArray().size() : 0;
    }

    private static JsonElement get(Broker broker, String path) throws IOException, InterruptedException {
        Node node = broker.node(1);
        return JsonParser.parseString(node.get(node.ports.management(), "/api/" + path));
    }
}
