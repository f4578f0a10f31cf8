package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A row of the list of problems tells its user if the broker would refuse the next step. */
class ProblemPermissionsTest extends KeyScenario {
    private static JsonNode row(Api user, String kind) {
        return await().atMost(Duration.ofMinutes(1))
                .until(
                        () -> user.get("problems")
                                .json()
                                .path("problems")
                                .valueStream()
                                .filter(row -> row.path("kind").asText().equals(kind))
                                .findFirst(),
                        found -> found.isPresent())
                .orElseThrow();
    }

    private static void assertLacks(Api user, String kind, String permission) {
        JsonNode row = row(user, kind);
        assertThat(row.path("permitted").asBoolean(true)).isFalse();
        assertThat(row.path("advice").asText()).endsWith("You lack " + permission + " for this step.");
    }

    private static void assertPermitted(Api user, String kind) {
        JsonNode row = row(user, kind);
        assertThat(row.path("permitted").asBoolean(false)).isTrue();
        assertThat(row.path("advice").asText()).doesNotContain("You lack");
        assertThat(row.has("needs")).isFalse();
    }

    @Test
    void resumingNeedsReadAndWritePermission() {
        queues(0, "pause dead --all");
        assertLacks(user("", ""), "paused", "read and write permission on the queue");
        assertLacks(user("dead", ""), "paused", "write permission on the queue");
        assertLacks(user("", "dead"), "paused", "read permission on the queue");
        assertPermitted(user("dead", "dead"), "paused");

        Api monitor = user("", "");
        api.delete("permissions/%2F/limited").expect(204);
        assertLacks(monitor, "paused", "access to the virtual host");
    }

    @Test
    @Tag("slow")
    void restartingAShovelNeedsTheTagPolicymaker() {
        String shovel = "parameters/shovel/%2F/s";
        api.put(shovel, """
                {"value": {"src-uri": "amqp://", "src-queue": "dead", "dest-uri": "amqp://guest:wrong@", "dest-queue": "copy"}}""").expect(201);
        try {
            assertLacks(user(".*", ".*"), "shovel_stopped", "the tag policymaker");
            assertPermitted(api, "shovel_stopped");
        } finally {
            api.delete(shovel);
        }
    }

    @Test
    void listingStuckKeysNeedsOnlyReadPermission() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic"));
        queues(0, "pause work key");
        assertLacks(user("", ".*"), "stuck_keys", "read permission on the queue");
        assertPermitted(user("work", ""), "stuck_keys");
    }

    @Test
    void aHiddenTenantNeedsReadPermission() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-tenant-header", "tenant"));
        api.post("queues/%2F/work/tenants/pause", "{\"tenant\":\"t\"}").expect(204);
        publish("", "work", Map.of("tenant", "t"), "m");
        channel.basicConsume("work", false, (tag, delivery) -> {}, tag -> {});
        assertLacks(user("", ".*"), "tenant_paused", "read permission on the queue");
        assertPermitted(user("work", "work"), "tenant_paused");
    }

    @Test
    @Tag("slow")
    void aRetirementAlsoNeedsPermissionsOnTheRing() throws Exception {
        channel.exchangeDeclare("shards", "x-consistent-hash", false, true, null);
        for (String queue : new String[] {"served", "left"}) {
            declare(queue, Map.of());
            channel.queueBind(queue, "shards", "1");
        }
        publish("", "left", Map.of(), "m");
        channel.basicConsume("served", false, (tag, delivery) -> {}, tag -> {});
        assertLacks(user(".*", "left"), "abandoned", "write permission on the exchange");
        assertPermitted(user("left|shards", "left|shards"), "abandoned");
    }
}
