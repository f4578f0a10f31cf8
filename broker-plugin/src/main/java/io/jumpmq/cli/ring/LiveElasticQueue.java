package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.http.ManagementClient;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes an elastic queue of a running broker, over the management API. In a map of weights, null removes
 * the weight that an operator has set.
 */
final class LiveElasticQueue {
    private final ManagementClient client;
    private final String queuePath;
    private final String path;

    LiveElasticQueue(ManagementClient client, String vhost, String queue) {
        this.client = client;
        this.queuePath = ManagementClient.path("queues", vhost, queue);
        this.path = queuePath + "/members";
    }

    JsonNode members() {
        return client.get(path);
    }

    int stuckKeys() {
        return client.get(queuePath + "?columns=stuck_keys").path("stuck_keys").asInt();
    }

    /** The names of the connections whose consumer of this queue has a tag. */
    List<String> connectionsOf(String consumerTag) {
        return client.get(queuePath + "?columns=consumer_details")
                .path("consumer_details")
                .valueStream()
                .filter(consumer -> consumer.path("consumer_tag").asText().equals(consumerTag))
                .map(consumer ->
                        consumer.path("channel_details").path("connection_name").asText())
                .toList();
    }

    JsonNode locate(byte[] key) {
        return client.get(path + "/locate?hex=" + HexFormat.of().formatHex(key));
    }

    JsonNode preview(int add, List<String> remove, Map<String, @Nullable Number> weights) {
        return client.post(path + "/preview", Map.of("add", add, "remove", remove, "weights", weights));
    }

    void set(Map<String, @Nullable Number> weights) {
        client.put(path + "/weights?await=all", Map.of("weights", weights));
    }
}
