package io.jumpmq.management;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;

/**
 * The base of the tests of RabbitMQ's management API. Each runs against JumpMQ, or with {@code -Dmanagement.uri} and
 * {@code -Dbroker.uri} against RabbitMQ 4, and states both outcomes where they differ.
 */
abstract class ManagementApiScenario {
    final Api api = Api.asGuest();
    final List<String> made = new ArrayList<>();

    @AfterEach
    void tidyUp() {
        made.forEach(api::delete);
    }

    String queue() {
        return queueWith("{\"durable\":true}");
    }

    String queueWith(String settings) {
        String name = Api.unique("q");
        made.add("queues/%2f/" + name);
        api.put("queues/%2f/" + name, settings).expect(201);
        return name;
    }

    String user(String tags) {
        String name = Api.unique("u");
        made.add("users/" + name);
        api.put("users/" + name, "{\"password\":\"secret\",\"tags\":\"" + tags + "\"}")
                .expect(201);
        return name;
    }

    static List<String> fields(JsonNode object) {
        List<String> names = new ArrayList<>();
        object.fieldNames().forEachRemaining(names::add);
        return names;
    }

    JsonNode publish(String exchange, String key, String payload) {
        return api.post(
                        "exchanges/%2f/" + exchange + "/publish",
                        "{\"properties\":{\"delivery_mode\":2,\"headers\":{\"n\":1}},\"routing_key\":\"" + key
                                + "\",\"payload\":\"" + payload + "\",\"payload_encoding\":\"string\"}")
                .expect(200)
                .json();
    }

    static JsonNode own(JsonNode connections) {
        for (JsonNode connection : connections) {
            if (connection
                    .path("client_properties")
                    .path("connection_name")
                    .asText()
                    .equals("management test")) {
                return connection;
            }
        }
        throw new AssertionError("not listed yet");
    }
}
