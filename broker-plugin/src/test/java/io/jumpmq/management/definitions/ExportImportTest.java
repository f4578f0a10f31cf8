package io.jumpmq.management.definitions;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.JumpMq;
import io.jumpmq.management.Api;
import io.jumpmq.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever a broker exports, another imports. */
class ExportImportTest {
    private static JumpMq start() {
        return JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    }

    /** A ring with an exchange and a queue, on a broker with more queues than it may get now. */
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
    void objectsThatAPolicyOrLimitWouldNowRefuseAreImported() {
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

    @Test
    @Tag("slow")
    void randomDefinitionsArriveWhole() {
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
                    "deletion",
                    "amqp")) {
                assertThat(counts.of(event)).as(event).isPositive();
            }
        });
    }
}
