package io.jumpmq.management;

import static io.jumpmq.conformance.TestedBroker.expected;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.net.URI;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Declaring, listing and deleting queues, exchanges, bindings and policies. */
class ManagementApiTopologyTest extends ManagementApiScenario {
    private String exchange(String type) {
        String name = Api.unique("x");
        made.add("exchanges/%2f/" + name);
        api.put("exchanges/%2f/" + name, "{\"type\":\"" + type + "\",\"durable\":true}")
                .expect(201);
        return name;
    }

    @Test
    void notEvenAnAdministratorMayUseAnotherConnectionsExclusiveQueue() throws Exception {
        try (Connection connection = Api.connect("owner");
                Channel channel = connection.createChannel()) {
            String name = channel.queueDeclare(Api.unique("own"), false, true, false, null)
                    .getQueue();
            channel.basicPublish("", name, null, new byte[] {1});
            String path = "queues/%2f/" + name;
            String get = "{\"count\":1,\"ackmode\":\"ack_requeue_false\",\"encoding\":\"auto\"}";
            assertThat(api.post(path + "/get", get).expect(400).text()).contains("exclusive access");
            api.delete(path + "/contents").expect(400);
            api.delete(path).expect(400);
            assertThat(channel.basicGet(name, true)).isNotNull();
        }
    }

    @Test
    void aQueueHasTheFieldsThatClientsRead() {
        String name = queue();
        JsonNode queue = api.get("queues/%2f/" + name).expect(200).json();
        assertThat(fields(queue))
                .contains(
                        "name",
                        "vhost",
                        "durable",
                        "auto_delete",
                        "exclusive",
                        "arguments",
                        "node",
                        "type",
                        "consumer_details");
        Awaitility.await()
                .untilAsserted(
                        () -> assertThat(fields(api.get("queues/%2f/" + name).json()))
                                .contains(
                                        "messages",
                                        "messages_ready",
                                        "messages_unacknowledged",
                                        "messages_details",
                                        "consumers",
                                        "state",
                                        "memory",
                                        "message_bytes",
                                        "message_bytes_ready",
                                        "effective_policy_definition",
                                        "single_active_consumer_tag"));
        assertThat(queue.path("type").asText()).isEqualTo("classic");
        api.get("queues/%2f/" + Api.unique("none")).expect(404);
        api.get("queues/" + Api.unique("novhost")).expect(404);
    }

    @Test
    void anEquivalentRedeclarationSucceedsAndADifferentOneIsRefused() {
        String queue = queue();
        api.put("queues/%2f/" + queue, "{\"durable\":true}").expect(204);
        Api.Answer other = api.put("queues/%2f/" + queue, "{\"durable\":false}").expect(400);
        assertThat(other.json().path("reason").asText())
                .isEqualTo("inequivalent arg 'durable' for queue '" + queue
                        + "' in vhost '/': received 'false' but current" + " is 'true'");
        String exchange = exchange("topic");
        api.put("exchanges/%2f/" + exchange, "{\"type\":\"topic\",\"durable\":true}")
                .expect(204);
        api.put("exchanges/%2f/" + exchange, "{\"type\":\"fanout\",\"durable\":true}")
                .expect(400);
        assertThat(api.put("exchanges/%2f/" + Api.unique("x"), "{\"type\":\"nonsense\"}")
                        .expect(400)
                        .json()
                        .path("reason")
                        .asText())
                .contains("nonsense");
        api.put("queues/novhost/q", "{}").expect(404);
    }

    @Test
    void deletingAQueueOrExchangeAgainGets404() {
        String queue = queue();
        api.delete("queues/%2f/" + queue).expect(204);
        api.delete("queues/%2f/" + queue).expect(404);
        String exchange = exchange("direct");
        api.delete("exchanges/%2f/" + exchange).expect(204);
        api.delete("exchanges/%2f/" + exchange).expect(404);
    }

    @Test
    void ifEmptyDeletesOnlyAnEmptyQueue() {
        String queue = queue();
        publish("amq.default", queue, "m");
        api.delete("queues/%2f/" + queue + "?if-empty=true").expect(400);
        api.delete("queues/%2f/" + queue + "/contents").expect(204);
        Awaitility.await()
                .untilAsserted(() ->
                        api.delete("queues/%2f/" + queue + "?if-empty=true").expect(204));
    }

    @Test
    void aNewBindingIsFoundAtItsLocationHeader() {
        String queue = queue();
        Api.Answer made = api.post(
                        "bindings/%2f/e/amq.direct/q/" + queue, "{\"routing_key\":\"a b\",\"arguments\":{\"x\":1}}")
                .expect(201);
        String location = String.valueOf(made.header("location"));
        URI resolved = URI.create("http://host/api/bindings/%2f/e/amq.direct/q/" + queue)
                .resolve(location);
        JsonNode binding = api.get("bindings/%2f/e/amq.direct/q/" + queue + "/"
                        + resolved.getRawPath().replaceFirst(".*/", ""))
                .expect(200)
                .json();
        assertThat(binding.path("routing_key").asText()).isEqualTo("a b");
        assertThat(binding.path("arguments").path("x").asInt()).isEqualTo(1);
        JsonNode listed =
                api.get("bindings/%2f/e/amq.direct/q/" + queue).expect(200).json();
        assertThat(listed).hasSize(1);
        String key = listed.get(0).path("properties_key").asText();
        assertThat(key).isEqualTo(URLDecoder.decode(resolved.getRawPath().replaceFirst(".*/", ""), UTF_8));
        api.delete("bindings/%2f/e/amq.direct/q/" + queue + "/" + Api.encoded(key))
                .expect(204);
        api.delete("bindings/%2f/e/amq.direct/q/" + queue + "/" + Api.encoded(key))
                .expect(404);
    }

    @Test
    void aBindingWithoutAKeyHasATildeAsItsPropertiesKey() {
        String queue = queue();
        api.post("bindings/%2f/e/amq.fanout/q/" + queue, "{}").expect(201);
        assertThat(api.get("bindings/%2f/e/amq.fanout/q/" + queue)
                        .json()
                        .get(0)
                        .path("properties_key")
                        .asText())
                .isEqualTo("~");
        api.delete("bindings/%2f/e/amq.fanout/q/" + queue + "/~").expect(204);
    }

    @Test
    void bindingsAreListedBySourceAndByDestination() {
        String queue = queue();
        String exchange = exchange("x-consistent-hash");
        String other = exchange("fanout");
        api.post("bindings/%2f/e/" + exchange + "/q/" + queue, "{\"routing_key\":\"2\"}")
                .expect(201);
        api.post("bindings/%2f/e/" + other + "/e/" + exchange, "{}").expect(201);
        assertThat(api.get("exchanges/%2f/" + exchange + "/bindings/source").json())
                .hasSize(1);
        assertThat(api.get("exchanges/%2f/" + exchange + "/bindings/destination")
                        .json()
                        .get(0)
                        .path("source")
                        .asText())
                .isEqualTo(other);
        assertThat(api.get("queues/%2f/" + queue + "/bindings").json().findValuesAsText("source"))
                .containsExactlyInAnyOrder("", exchange);
        api.post("bindings/%2f/e/" + exchange + "/q/" + queue, "{\"routing_key\":\"no number\"}")
                .expect(400);
    }

    @Test
    void listsComeInPages() {
        String prefix = Api.unique("page");
        for (int i = 0; i < 5; i++) {
            made.add("queues/%2f/" + prefix + i);
            api.put("queues/%2f/" + prefix + i, "{}").expect(201);
        }
        JsonNode page = api.get("queues?page=2&page_size=2&name=" + prefix + "&columns=name,vhost")
                .expect(200)
                .json();
        assertThat(page.path("filtered_count").asInt()).isEqualTo(5);
        assertThat(page.path("item_count").asInt()).isEqualTo(2);
        assertThat(page.path("page_count").asInt()).isEqualTo(3);
        assertThat(page.path("page").asInt()).isEqualTo(2);
        assertThat(page.path("page_size").asInt()).isEqualTo(2);
        assertThat(page.path("total_count").asInt()).isGreaterThanOrEqualTo(5);
        assertThat(fields(page.path("items").get(0))).containsExactlyInAnyOrder("name", "vhost");
        assertThat(api.get("queues?page=1&page_size=100&use_regex=true&name=" + Api.encoded("^" + prefix + "[12]$"))
                        .json()
                        .path("items")
                        .findValuesAsText("name"))
                .containsExactlyInAnyOrder(prefix + 1, prefix + 2);
        assertThat(api.get("queues?page=1&page_size=100&sort=name&sort_reverse=true&name=" + prefix)
                        .json()
                        .path("items")
                        .findValuesAsText("name"))
                .startsWith(prefix + 4, prefix + 3);
        assertThat(api.get("queues?page=9&page_size=2&name=" + prefix)
                        .expect(400)
                        .json()
                        .path("error")
                        .asText())
                .isEqualTo("page_out_of_range");
        api.get("queues?page=x").expect(400);
    }

    /** Sorting by virtual host first keeps the queues of one virtual host together across pages. */
    @Test
    void listsAreByVirtualHostAndThenByNameUnlessSortedByName() {
        String prefix = Api.unique("z");
        for (String vhost : List.of("%2f", prefix)) {
            if (vhost.equals(prefix)) {
                made.add("vhosts/" + prefix);
                api.put("vhosts/" + prefix, "").expect(201);
            }
            for (String end : List.of("b", "a")) {
                made.add(0, "queues/" + vhost + "/" + prefix + end);
                api.put("queues/" + vhost + "/" + prefix + end, "{}").expect(201);
            }
        }
        assertThat(names("queues?page=1&name=" + prefix, prefix))
                .containsExactly("/a", "/b", prefix + "a", prefix + "b");
        assertThat(names("queues?page=1&sort=name&name=" + prefix, prefix))
                .extracting(name -> name.charAt(name.length() - 1))
                .containsExactly('a', 'a', 'b', 'b');
        assertThat(names("queues?page=1&page_size=2&name=" + prefix, prefix)).containsExactly("/a", "/b");
        assertThat(names("queues?page=1&sort_reverse=true&name=" + prefix, prefix))
                .containsExactly(prefix + "b", prefix + "a", "/b", "/a");
    }

    private List<String> names(String path, String prefix) {
        List<String> names = new ArrayList<>();
        api.get(path)
                .expect(200)
                .json()
                .path("items")
                .forEach(item -> names.add(
                        item.path("vhost").asText() + item.path("name").asText().substring(prefix.length())));
        return names;
    }

    @Test
    void policiesTakeEffectAtOnce() {
        String name = Api.unique("p");
        String queue = queue();
        made.add("policies/%2f/" + name);
        made.add("operator-policies/%2f/" + name);
        api.put(
                        "policies/%2f/" + name,
                        "{\"pattern\":\"^" + queue
                                + "$\",\"definition\":{\"max-length\":10},\"priority\":7,\"apply-to\":\"queues\"}")
                .expect(201);
        api.put("operator-policies/%2f/" + name, "{\"pattern\":\"^" + queue + "$\",\"definition\":{\"max-length\":3}}")
                .expect(201);
        Awaitility.await().untilAsserted(() -> {
            JsonNode document = api.get("queues/%2f/" + queue).json();
            assertThat(document.path("policy").asText()).isEqualTo(name);
            assertThat(document.path("operator_policy").asText()).isEqualTo(name);
            assertThat(document.path("effective_policy_definition")
                            .path("max-length")
                            .asInt())
                    .isEqualTo(3);
        });
        JsonNode policy = api.get("policies/%2f/" + name).expect(200).json();
        assertThat(policy.path("apply-to").asText()).isEqualTo("queues");
        assertThat(policy.path("priority").asInt()).isEqualTo(7);
        api.put("policies/%2f/" + name, "{\"pattern\":\"[\",\"definition\":{\"max-length\":10}}")
                .expect(400);
        api.put("policies/%2f/" + name, "{\"pattern\":\"a\",\"definition\":{\"nonsense\":10}}")
                .expect(400);
        api.delete("policies/%2f/" + name).expect(204);
        api.delete("policies/%2f/" + name).expect(404);
    }

    @Test
    void aBindingIsFoundByItsPropertiesKeyEscapedOnceOrTwice() {
        String queue = queue();
        String between = "bindings/%2f/e/amq.topic/q/" + queue;
        api.post(between, "{\"routing_key\":\"a.*.b\"}").expect(201);
        assertThat(api.get(between).json().findValuesAsText("properties_key")).containsExactly("a.%2A.b");
        api.get(between + "/a.%2A.b").expect(200);
        api.get(between + "/a.%252A.b").expect(200);
        api.delete(between + "/a.%2A.b").expect(204);
        String location =
                api.post(between, "{\"routing_key\":\"a.*.b\"}").expect(201).header("location");
        assertThat(location).endsWith("/a.%252A.b");
        api.delete(between + "/a.%252A.b").expect(204);
        api.get(between + "/a.%2A.b").expect(404);
    }

    @Test
    void aQuorumQueuesDocumentListsItsMembers() {
        String queue = Api.unique("quorum");
        made.add("queues/%2f/" + queue);
        api.put("queues/%2f/" + queue, "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"quorum\"}}")
                .expect(201);
        String node = api.get("overview").expect(200).json().path("node").asText();
        JsonNode document = api.get("queues/%2f/" + queue).expect(200).json();
        assertThat(document.path("leader").asText()).isEqualTo(node);
        String[] nodes = api.get("nodes")
                .expect(200)
                .json()
                .valueStream()
                .map(one -> one.path("name").asText())
                .toArray(String[]::new);
        assertThat(document.path("members")).map(JsonNode::asText).containsExactlyInAnyOrder(nodes);
        assertThat(document.path("online")).map(JsonNode::asText).containsExactlyInAnyOrder(nodes);
    }

    @Test
    void publishingToAMissingExchangeIsRefused() {
        JsonNode refusal = api.post(
                        "exchanges/%2f/" + Api.unique("none") + "/publish",
                        "{\"properties\":{},\"routing_key\":\"k\",\"payload\":\"m\",\"payload_encoding\":\"string\"}")
                .expect(expected(400, 404))
                .json();
        assertThat(refusal.path("error").asText()).isEqualTo(expected("bad_request", "not_found"));
        assertThat(refusal.path("reason").asText())
                .startsWith(expected("404 NOT_FOUND - no exchange 'none-", "exchange_not_found"));
    }

    @Test
    void exportingAMissingVirtualHostGets400() {
        String path = "definitions/" + Api.unique("none");
        assertThat(api.get(path).expect(400).json().path("reason").asText()).isEqualTo("vhost_not_found");
        api.post(path, "{\"queues\":[]}").expect(404);
    }

    @Test
    void aPolicysPriorityMustBeANumber() {
        String policy = "policies/%2f/" + Api.unique("p");
        made.add(policy);
        for (String priority : List.of("\"3\"", "null", "true", "[]")) {
            api.put(policy, "{\"pattern\":\"^none$\",\"definition\":{\"max-length\":1},\"priority\":" + priority + "}")
                    .expect(400);
        }
        api.put(policy, "{\"pattern\":\"^none$\",\"definition\":{\"max-length\":1},\"priority\":3.0}")
                .expect(201);
    }

    @Test
    void aHashHeaderOrPropertyThatIsNotAStringIsRefused() {
        for (String argument : List.of("hash-header", "hash-property")) {
            api.put(
                            "exchanges/%2f/" + Api.unique("x"),
                            "{\"type\":\"x-consistent-hash\",\"arguments\":{\"" + argument + "\":1}}")
                    .expect(400);
        }
    }
}
