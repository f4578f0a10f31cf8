package io.jumpmq.management.definitions;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.app.JumpMq;
import io.jumpmq.management.Api;
import io.jumpmq.simulation.Seeds;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Another broker can import whatever a broker exports. */
class ExportImportTest {
    private static JumpMq start() {
        return JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    }

    /**
     * Returns an export whose objects could not be created under its own limit, which was set below the number of
     * queues. A ring with an exchange among its destinations has a policy that asks for order.
     */
    private static String restrictedAfterwards() {
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);
            api.post("definitions/%2f", """
                    {"queues": [{"name": "a"}, {"name": "b"}],
                     "exchanges": [{"name": "ring", "type": "x-consistent-hash"}, {"name": "x", "type": "fanout"}],
                     "bindings": [{"source": "ring", "destination": "a", "routing_key": "1"},
                                  {"source": "ring", "destination": "x", "destination_type": "exchange", "routing_key": "2"}]}
                    """).expect(204);
            api.put("policies/%2f/ordered", "{\"pattern\":\"^ring$\",\"definition\":{\"ordered\":true}}");
            api.put("vhost-limits/%2f/max-queues", "{\"value\":1}").expect(204);
            return api.get("definitions").text();
        }
    }

    @Test
    void objectsThatALimitWouldNowRefuseAreImported() {
        String export = restrictedAfterwards();
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);
            api.post("definitions", export).expect(204);
            assertThat(api.get("rings/%2f/ring/export").json().path("digest"))
                    .isEqualTo(Api.json(export).at("/rings/0/digest"));
            assertThat(api.get("exchanges/%2f/ring").text()).contains("their keys are not kept in order");
            api.put("queues/%2f/c", "{}").expect(400);

            api.post("definitions", """
                    {"vhosts": [{"name": "/", "limits": {"max-queues": 3}}], "queues": [{"name": "c", "vhost": "/"}]}
                    """).expect(204);
        }
    }

    /** Releases before 0.6.0 did not limit the steps of policies. */
    @Test
    void policiesThatTakeTooManyStepsAreImported() {
        String name = "a".repeat(240);
        String export = """
                {"policies": [{"name": "p0", "pattern": "%1$s", "definition": {"max-length": 5}},
                              {"name": "p1", "pattern": "%1$s|^d", "definition": {"max-length": 5}}],
                 "exchanges": [{"name": "%2$s", "type": "fanout"}],
                 "queues": [{"name": "%2$s"}]}
                """.formatted("^(a+)+\\\\1[bc]$", name);
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);

            api.post("definitions/%2f", export).expect(204);

            api.get("queues/%2f/" + name).expect(200);
            assertThat(api.put("queues/%2f/a" + name, "{}").expect(400).text()).contains("more than 2000000 steps");
        }
    }

    @Test
    void anUnknownExchangeTypeIsSkippedWithAllThatNeedsIt() {
        String export = restrictedAfterwards().replace("\"fanout\"", "\"x-message-deduplication\"");
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);
            JsonNode skipped =
                    api.post("definitions", export).expect(200).json().path("skipped");
            assertThat(skipped.findValuesAsText("section")).containsExactly("exchanges", "bindings", "rings");
            assertThat(skipped.at("/0/reason").asText()).contains("x-message-deduplication", "x-deduplication-window");
            assertThat(api.get("rings/%2f/ring").json().findValuesAsText("destination"))
                    .containsExactly("a");

            assertThat(api.post("definitions/%2f", "{\"exchanges\":[{\"name\":\"e\",\"type\":\"drect\"}]}")
                            .expect(200)
                            .text())
                    .contains("did you mean 'direct'");
        }
    }

    @Test
    void aPolicyWithAnUnsupportedKeyIsSkippedButAMisspeltKeyIsRefused() {
        String file = """
                {"policies": [{"name": "spread", "pattern": "^clicks$", "definition": {"%s": 2, "max-length": 5}}],
                 "queues": [{"name": "mail"}]}
                """;
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);
            for (String key : List.of("message-tll", "messageTTL", "dlx", "x-queue-type", "routing-key")) {
                assertThat(api.post("definitions/%2f", file.formatted(key))
                                .expect(400)
                                .text())
                        .contains("[" + key + "] are not recognised");
            }
            assertThat(api.post("definitions/%2f", file.formatted("shards-per-node\": 1, \"dlx"))
                            .expect(400)
                            .text())
                    .contains("[dlx] are not recognised");

            JsonNode report = api.post("definitions/%2f", file.formatted("shards-per-node"))
                    .expect(200)
                    .json();

            assertThat(report.at("/skipped/0/name").asText()).isEqualTo("spread");
            assertThat(report.at("/skipped/0/reason").asText()).isEqualTo("unsupported policy keys: shards-per-node");
            assertThat(api.get("policies").json()).isEmpty();
            api.get("queues/%2f/mail").expect(200);
        }
    }

    @Test
    void noKeyOfRabbitMqRefusesAFile() {
        String file = """
                {"policies": [
                   {"name": "federate", "pattern": "^e$", "definition": {"federation-upstream-pattern": "eu"}},
                   {"name": "spread", "pattern": "^c$", "definition": {"shards-per-node": 2, "routing-key": "1"}},
                   {"name": "all-others", "pattern": "^q$", "definition": {
                      "alternate-exchange": "ae", "consumer-disconnected-timeout": 1000, "consumer-timeout": 60000,
                      "dead-letter-exchange": "dlx", "dead-letter-routing-key": "k", "dead-letter-strategy": "at-most-once",
                      "federation-upstream": "eu", "federation-upstream-set": "all", "initial-cluster-size": 3,
                      "max-age": "7D", "queue-leader-locator": "balanced", "queue-master-locator": "min-masters",
                      "queue-mode": "lazy", "stream-filter-size-bytes": 32, "stream-max-segment-size-bytes": 1000, SHARED}}],
                 "parameters": [
                   {"component": "operator_policy", "name": "place", "value": {
                      "pattern": "^p$", "definition": {"queue-master-locator": "balanced"}}},
                   {"component": "operator_policy", "name": "all-others", "value": {"pattern": "^q$", "definition": {SHARED}}}]}
                """.replace("SHARED", """
                "delayed-retry-type": "all", "delayed-retry-min": 1000, "delayed-retry-max": 2000, "delivery-limit": -1,
                "expires": 60000, "max-in-memory-bytes": 1, "max-in-memory-length": 1, "max-length": 1,
                "max-length-bytes": 1, "member-placement-tag": "zone", "message-ttl": 1, "overflow": "drop-head",
                "queue-version": 2, "target-group-size": 3
                """);
        try (JumpMq broker = start()) {
            JsonNode report =
                    Api.of(broker).post("definitions/%2f", file).expect(200).json();

            assertThat(report.path("skipped").findValuesAsText("name")).containsExactly("place", "federate", "spread");
            assertThat(report.path("imported").findValuesAsText("name")).containsExactly("all-others", "all-others");
        }
    }

    /** The export of an unconfigured RabbitMQ 4.2.5 has this exchange. */
    @Test
    void theLogExchangeOfRabbitMqIsLeftOutAndOnlyItsBindingsAreSkipped() {
        String file = """
                {"rabbitmq_version": "4.2.5", "queues": [{"name": "q"}],
                 "exchanges": [{"name": "%s", "type": "topic"}], "bindings": [%s]}
                """;
        String binding = """
                {"source": "amq.rabbitmq.log", "destination": "q", "routing_key": "#"}""";
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);

            JsonNode unused = api.post("definitions/%2f", file.formatted("amq.rabbitmq.log", ""))
                    .expect(200)
                    .json();
            JsonNode bound = api.post("definitions/%2f", file.formatted("amq.rabbitmq.log", binding))
                    .expect(200)
                    .json();

            api.get("queues/%2f/q").expect(200);
            assertThat(unused.path("skipped")).isEmpty();
            assertThat(unused.path("warnings").findValuesAsText("name")).containsExactly("amq.rabbitmq.log");
            assertThat(bound.path("skipped").findValuesAsText("section")).containsExactly("bindings");
            api.post("definitions/%2f", file.formatted("amq.mine", "")).expect(400);
        }
    }

    @Test
    void aModulusExchangeOfRabbitMqGetsAWarningWhenItIsCreated() {
        String file = """
                {"%s": "4.2.5", "exchanges": [{"name": "%s", "type": "x-modulus-hash"}]}
                """;
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);
            String export = file.formatted("rabbitmq_version", "migrated");

            assertThat(api.post("definitions/%2f", export)
                            .expect(200)
                            .json()
                            .at("/warnings/0/reason")
                            .asText())
                    .contains("another queue than on RabbitMQ", "RabbitMQ 4.3 numbers them by name");

            api.post("definitions/%2f", export).expect(204);
            api.post("definitions/%2f", file.formatted("comment", "own")).expect(204);
        }
    }

    @Test
    void newQuorumQueuesOfRabbitMq4WithoutADeliveryLimitGetOneWarning() {
        String file = """
                {"rabbit_version": "%1$s",
                 "policies": [{"name": "limit", "pattern": "^by-policy", "definition": {"delivery-limit": 5}}],
                 "queues": [{"name": "a%1$s", "type": "quorum"}, {"name": "b%1$s", "type": "quorum"},
                            {"name": "classic%1$s"}, {"name": "by-policy%1$s", "type": "quorum"},
                            {"name": "own%1$s", "type": "quorum", "arguments": {"x-delivery-limit": -1}}]}
                """;
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);

            JsonNode report = api.post("definitions/%2f", file.formatted("4.2.5"))
                    .expect(200)
                    .json();

            assertThat(report.path("warnings").findValuesAsText("reason"))
                    .singleElement()
                    .asString()
                    .contains("jumpmq.quorum_queue.default_delivery_limit = 20")
                    .endsWith("without a limit: 2");
            api.post("definitions/%2f", file.formatted("4.2.5")).expect(204);
            api.post("definitions/%2f", file.formatted("3.13.7")).expect(204);
        }
        try (JumpMq broker =
                JumpMq.builder().port(-1).management(0).defaultDeliveryLimit(20).start()) {
            Api.of(broker).post("definitions/%2f", file.formatted("4.2.5")).expect(204);
        }
    }

    @Test
    void invalidArgumentsThatAnEarlierReleaseStoredAreLeftOut() {
        String sections = """
                "queues": [{"name": "q", "arguments": {"x-deduplication-window": "1m", "x-max-length": 5}}],
                "exchanges": [{"name": "ring", "type": "x-consistent-hash", "arguments": {"x-ordered": "yes"}}]
                """;
        try (JumpMq broker = start()) {
            Api api = Api.of(broker);
            api.post("definitions/%2f", "{" + sections + "}").expect(400);
            JsonNode report = api.post("definitions/%2f", "{\"product_name\":\"JumpMQ\"," + sections + "}")
                    .expect(200)
                    .json();
            assertThat(report.path("warnings").toString()).contains("x-deduplication-window", "x-ordered");
            assertThat(api.get("queues/%2f/q").json().path("arguments")).isEqualTo(Api.json("{\"x-max-length\":5}"));
        }
    }

    /**
     * Creates anew a queue q, a headers exchange q and a binding between them, all with these arguments, and returns
     * the virtual host's export.
     */
    private static String exportWith(JumpMq broker, Map<String, Object> arguments) throws Exception {
        try (Connection connection = DefinitionsStory.connect(broker)) {
            Channel channel = connection.createChannel();
            channel.queueDelete("q");
            channel.exchangeDelete("q");
            channel.queueDeclare("q", true, false, false, arguments);
            channel.exchangeDeclare("q", "headers", true, false, arguments);
            channel.queueBind("q", "q", "", arguments);
            return Api.of(broker).get("definitions/%2f").text();
        }
    }

    /**
     * Deletes the queue and the exchange that {@link #exportWith} created, imports an export, and returns the import's
     * report.
     */
    private static String importAnew(JumpMq broker, String export) {
        Api api = Api.of(broker);
        api.delete("queues/%2f/q").expect(204);
        api.delete("exchanges/%2f/q").expect(204);
        return api.post("definitions/%2f?report=true", export).expect(200).text();
    }

    private static boolean matches(JumpMq broker, Map<String, Object> headers) throws Exception {
        try (Connection connection = DefinitionsStory.connect(broker)) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.basicPublish(
                    "q", "", new AMQP.BasicProperties.Builder().headers(headers).build(), new byte[0]);
            channel.waitForConfirmsOrDie(30_000);
            return channel.basicGet("q", true) != null;
        }
    }

    @Test
    void valuesThatJsonCannotExpressKeepTheirType() throws Exception {
        try (JumpMq broker = start();
                Connection connection = DefinitionsStory.connect(broker)) {
            Channel channel = connection.createChannel();
            for (Object value : DefinitionsStory.AMQP_VALUES) {
                Map<String, Object> arguments = Map.of("own", value, "plain", "text");
                String export = exportWith(broker, arguments);
                boolean matched = matches(broker, arguments);

                assertThat(importAnew(broker, export)).doesNotContain("encoded_arguments");

                assertThat(matches(broker, arguments)).as(export).isEqualTo(matched);
                channel.queueBind("q", "q", "", arguments); // This equals the imported binding, so it adds none.
                assertThat(Api.of(broker).get("definitions/%2f").json()).isEqualTo(Api.json(export));
            }
        }
    }

    @Test
    void onlyValuesThatJsonWouldChangeAreEncoded() throws Exception {
        try (JumpMq broker = start()) {
            assertThat(exportWith(broker, Map.of("a", 1, "b", "é", "c", 0.5, "d", List.of(1L, true, Map.of("e", 2)))))
                    .doesNotContain("encoded_arguments");
            JsonNode export = Api.json(exportWith(broker, Map.of("b", new byte[] {-1, 0})));
            for (String section : List.of("queues", "exchanges", "bindings")) {
                assertThat(export.at("/" + section + "/0/arguments/b").asText()).isEqualTo("/wA=");
                assertThat(export.at("/" + section + "/0/encoded_arguments").asText())
                        .isEqualTo("AAAACQFieAAAAAL/AA==");
            }
        }
    }

    @Test
    void anArgumentEditedInAnExportOverridesItsBinaryCopyAndOtherArgumentsKeepTheirTypes() throws Exception {
        byte[] kept = {1};
        try (JumpMq broker = start()) {
            String export = exportWith(broker, Map.of("edited", new byte[] {-1, 0}, "kept", kept));

            assertThat(importAnew(broker, export.replace("\"/wA=\"", "\"new\"")))
                    .contains("the argument edited differs from its value in encoded_arguments");
            assertThat(matches(broker, Map.of("edited", "new", "kept", kept))).isTrue();

            assertThat(importAnew(broker, export.replace("\"edited\":\"/wA=\"", "\"added\":1")))
                    .doesNotContain("encoded_arguments");
            assertThat(matches(broker, Map.of("added", 1, "kept", kept))).isTrue();
        }
    }

    @Test
    void malformedEncodedArgumentsAreRefused() {
        try (JumpMq broker = start()) {
            for (String encoded : List.of("", "?", "AAAACQFi", "AAAAAAA=", "AAAAAwFiPw==")) {
                String file = "{\"queues\":[{\"name\":\"q\",\"encoded_arguments\":\"" + encoded + "\"}]}";
                assertThat(Api.of(broker)
                                .post("definitions/%2f", file)
                                .expect(400)
                                .text())
                        .contains("queues[0] ('q'): encoded_arguments must be");
            }
        }
    }

    @Test
    @Tag("story")
    void randomDefinitionsSurviveAnExportAndAnImportForOneSeed() {
        Seeds.one().run(DefinitionsStory::new);
    }

    @Test
    @Tag("slow")
    void randomDefinitionsSurviveAnExportAndAnImport() {
        Seeds.from(1, 30).run(DefinitionsStory::new, counts -> {
            for (String event : List.of(
                    "user",
                    "permission",
                    "topic permission",
                    "user limit",
                    "global parameter",
                    "vhost",
                    "protection",
                    "vhost limit",
                    "policy",
                    "queue",
                    "member weights",
                    "exchange",
                    "binding",
                    "weights",
                    "revert",
                    "other layout",
                    "deletion",
                    "amqp")) {
                assertThat(counts.of(event)).as(event).isPositive();
            }
        });
    }
}
