package io.jumpmq.bench.suite;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;

/** Checks through the management API that quorum queues are replicated to every node. */
final class Replicas {
    static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private Replicas() {}

    static void awaitNodes(Broker broker) throws Exception {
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
        URI uri = URI.create("http://127.0.0.1:" + broker.node(1).ports.management() + "/api/" + path);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
                .timeout(Duration.ofMinutes(1))
                .build();
        return JsonParser.parseString(
                HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body());
    }
}
