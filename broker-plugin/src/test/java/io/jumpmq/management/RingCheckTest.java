package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code ring check} and {@code ring show} beside the critical rows of a running broker. Each run exits with 0. */
@Tag("slow")
class RingCheckTest extends BrokerScene {
    @Test
    void noRingIsSoundWhileAQueueOnItOrBehindItHasACriticalRow() throws IOException {
        declareRing("outer", "");
        declareRing("inner", "'hash-seed':1");
        declareRing("other", "");
        join("inner", "q");
        join("other", "idle");
        api.post("bindings/%2F/e/outer/e/inner", json("{'routing_key':'1'}")).expect(201);
        api.put("users/blind", json("{'password':'p','tags':'management'}")).expect(201);
        api.put("permissions/%2F/blind", json("{'configure':'^$','write':'^$','read':'^$'}"))
                .expect(201);
        api.post(
                        "exchanges/%2F/outer/publish",
                        json("{'properties':{},'routing_key':'k','payload':'m','payload_encoding':'string'}"))
                .expect(200);
        await().atMost(Duration.ofMinutes(1))
                .until(() -> problems("no_consumers").stream()
                        .anyMatch(row -> row.path("severity").asText().equals("critical")));

        String row = "CRITICAL: queue 'q' (no_consumers)";
        Path password = Files.writeString(folder.resolve("password"), "p");
        for (String ring : List.of("inner", "outer", "outer --username blind --password-file " + password)) {
            assertThat(run("ring check " + ring)).contains(row).doesNotContain("sound");
            assertThat(run("ring show " + ring)).contains(row);
            JsonNode check = Api.json(run("ring check " + ring + " --format json"));
            assertThat(check.path("sound").asBoolean(true)).isFalse();
            assertThat(check.at("/problems/0/name").asText()).isEqualTo("q");
        }
        assertThat(run("ring check other")).contains("other is sound");
        assertThat(run("ring list"))
                .containsPattern("\ninner .* 1  critical: no_consumers in q\n")
                .containsPattern("\nouter .* 1  critical: no_consumers in q\n")
                .containsPattern("\nother .* 0  none\n");
        assertThat(run("ring show outer")).containsPattern("exchange inner .* NO_CONSUMERS\n");

        api.delete("queues/%2F/q/contents").expect(204);
        await().untilAsserted(() -> assertThat(run("ring check outer")).contains("outer is sound"));
    }
}
