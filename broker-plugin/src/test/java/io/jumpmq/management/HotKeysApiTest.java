package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.CommandLineRun;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Operators see each member's share of an elastic queue's messages, the queue's hot keys, and which hot keys a change
 * of members or weights would move.
 */
@Tag("slow")
class HotKeysApiTest {
    private final Api api = Api.of(Api.embedded());
    private final String queue = Api.unique("hot");

    @AfterEach
    void delete() {
        api.delete("queues/%2f/" + queue);
    }

    private CommandLineRun run(String line) {
        return CommandLineRun.answering(
                "no", ("queues " + line.replace("QUEUE", queue) + " --uri " + api.base()).split(" ", -1));
    }

    private JsonNode members() {
        return Api.json(run("members QUEUE --format json").out());
    }

    /**
     * Creates an elastic queue with this {@code x-balance} mode and two members, and publishes 5,000 messages, of which
     * 4,000 have the key "acme".
     */
    private ElasticScene scene(String balance) throws Exception {
        ElasticScene scene = new ElasticScene(Api.embedded(), queue, Map.of("x-balance", balance));
        scene.join("a", 1);
        scene.join("b", 1);
        assertThat(members().at("/members/0/load").isNull()).isTrue();
        scene.publish(1, IntStream.range(0, 1_000).mapToObj(i -> "k" + i).toArray(String[]::new));
        scene.publish(4_000, "acme");
        return scene;
    }

    @Test
    void aHotKeyIsListedAndItsMoveNeedsConfirmation() throws Exception {
        try (ElasticScene scene = scene("keys")) {
            JsonNode all = members();
            assertThat(all.at("/hot_keys/0/key").asText()).isEqualTo("acme");
            String owner = all.at("/hot_keys/0/owner").asText();
            String other = owner.equals("a") ? "b" : "a";
            JsonNode busiest = all.path("members").get(owner.equals("a") ? 0 : 1);
            assertThat(busiest.path("load").asDouble()).isCloseTo(0.9, within(0.03));
            assertThat(busiest.path("target_load").asDouble()).isEqualTo(0.5);
            assertThat(run("members QUEUE").out())
                    .contains("'acme' alone exceeds a member's share")
                    .doesNotContain("will not help");
            assertThat(run("preview QUEUE --remove " + other).out()).doesNotContain("acme");

            CommandLineRun set = run("set QUEUE --ask-above 60 " + other + "=10000");
            assertThat(set.out()).contains("50.0% of all keys", "hot key acme", "from " + owner + " to " + other);
            assertThat(set.err()).containsPattern("about (8|9)\\d\\.\\d % of the messages");

            scene.join("large", 10_000);
            assertThat(run("members QUEUE").out()).contains("acme").doesNotContain("alone exceeds");
        }
    }

    @Test
    void seeingTheNamesOfHotKeysNeedsReadPermission() throws Exception {
        scene("load").close();
        String name = Api.unique("monitor");
        api.put("users/" + name, "{\"password\":\"secret\",\"tags\":\"monitoring\"}");
        api.put("permissions/%2f/" + name, "{\"configure\":\"\",\"write\":\"\",\"read\":\"\"}");
        JsonNode all = api.as(name, "secret")
                .get("queues/%2f/" + queue + "/members")
                .expect(200)
                .json();
        api.delete("users/" + name).expect(204);
        assertThat(all.at("/hot_keys/0/key").asText()).isEqualTo("(hidden)");
    }

    @Test
    void inTheFreeBalanceModeBucketsHaveNoOwnersAndNoKeysMove() throws Exception {
        try (ElasticScene scene = scene("free")) {
            scene.join("c", 10_000);
            JsonNode all = members();
            assertThat(all.at("/hot_keys/0/owner").isNull()).isTrue();
            assertThat(all.at("/hot_keys/0/exceeds_share").asBoolean()).isTrue();
            assertThat(all.path("members").findValuesAsText("state")).containsOnly("active");
            assertThat(all.at("/members/0/load").asDouble()).isCloseTo(0.5, within(0.2));
            assertThat(run("set QUEUE a=10000").out()).contains("No keys move", "Done.");
        }
    }
}
