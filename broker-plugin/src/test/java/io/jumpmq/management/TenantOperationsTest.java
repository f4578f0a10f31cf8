package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator lists, overrides, pauses and purges the tenants of an elastic queue. */
@Tag("slow")
class TenantOperationsTest extends KeyScenario {
    private static final String QUEUE = "queues/%2F/work";
    private static final String TENANTS = QUEUE + "/tenants";

    @BeforeEach
    void declareWithTenants() throws Exception {
        declare(
                "work",
                Map.of("x-queue-type", "elastic", "x-tenant-header", "account", "x-delayed-retry-min", 3_600_000));
        channel.queueBind("work", "amq.fanout", "");
    }

    /** Publishes without waiting for the confirm. The tenant "" leaves the header out. */
    private void send(String tenant, String key, String body) throws Exception {
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .headers(tenant.isEmpty() ? null : Map.of("account", tenant))
                .build();
        channel.basicPublish("amq.fanout", key, properties, body.getBytes(UTF_8));
    }

    /** Publishes messages with different keys, whose body is the tenant's name. */
    private void publish(String tenant, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            send(tenant, "k" + i, tenant);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    private static List<String> column(String query, String field) {
        return api.get(TENANTS + query)
                .expect(200)
                .json()
                .path("tenants")
                .valueStream()
                .map(row -> row.path(field).asText())
                .toList();
    }

    private static void awaitHeldBy(String tenant, String reason) {
        await().untilAsserted(
                        () -> assertThat(column("?tenant=" + tenant, "held_by")).containsExactly(reason));
    }

    private static double metric(String name) throws Exception {
        return Scrape.of(broker.prometheusPort(), "/metrics")
                .value("jumpmq_elastic_" + name, Map.of("vhost", "/", "queue", "work"));
    }

    @Test
    void theLargestBacklogsAreListedFirstAndThenTheOtherTenantsWithOverrides() throws Exception {
        publish("small", 1);
        publish("large", 5);
        publish("", 3);
        assertThat(queues(0, "set-tenant work idle --weight 0.5 --rate 600/m")).contains("No message has this tenant");

        assertThat(column("", "tenant")).containsExactly("large", "", "small", "idle");
        assertThat(column("?count=1", "messages_ready")).containsExactly("5", "0");
        assertThat(column("?tenant=", "messages_ready")).containsExactly("3");
        assertThat(queues(0, "tenants work"))
                .contains(
                        "Tenants with messages: 3; held back: 0",
                        "\nlarge\t5\t0\t",
                        "\n\"\"\t3\t",
                        "weight=0.5 rate=600/m\t0.0\n");
        assertThat(Api.json(queues(0, "tenants work --tenant small --format json"))
                        .at("/tenants/0/messages_ready")
                        .asInt())
                .isOne();
        await().until(() -> metric("tenants") == 3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", ""})
    void aPausedTenantGetsNoDeliveriesUntilItIsResumed(String tenant) throws Exception {
        publish(tenant, 2);
        publish("b", 1);
        assertThat(queues(0, "pause work --tenant=" + tenant + " --for 2h"))
                .isEqualTo("The tenant is paused for 2h. Publishing continues.\n");
        awaitHeldBy(tenant, "pause");
        assertThat(Long.parseLong(column("", "resumes_in_milliseconds").get(0))).isBetween(7_000_000L, 7_200_100L);
        await().until(() -> metric("tenants_held_back") == 1);
        assertThat(drain("work")).containsExactly("b");

        assertThat(queues(0, "resume work --tenant=" + tenant)).isEqualTo("The tenant is resumed.\n");
        assertThat(queues(0, "resume work --tenant=" + tenant)).isEqualTo("The tenant was not paused.\n");
        awaitHeldBy(tenant, "null");
        assertThat(drain("work")).containsExactly(tenant, tenant);
    }

    private void backOff(GetResponse delivery) throws Exception {
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .headers(Map.of("receipt", delivery.getProps().getHeaders().get("x-receipt"), "ms", 3_600_000))
                .build();
        channel.basicPublish("amq.delivery", "back-off", properties, null);
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    @Test
    void aBackOffIsListedUntilAnOperatorResumesTheTenant() throws Exception {
        publish("a", 1);
        backOff(channel.basicGet("work", false));
        publish("b", 1);
        assertThat(drain("work")).containsExactly("b");
        assertThat(queues(0, "tenants work")).contains("back_off, resumes in");
        assertThat(api.get("problems").json().toString()).contains("tenant_backing_off", "Tenant 'a' backs off");

        assertThat(queues(0, "resume work --tenant a")).isEqualTo("The tenant is resumed.\n");
        assertThat(drain("work")).containsExactly("a");
    }

    @Test
    void aTenantWithMostFailuresIsNamedWithARateToSet() throws Exception {
        publish("a", 60);
        for (int i = 0; i < 30; i++) {
            channel.basicNack(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false, true);
            channel.basicAck(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false);
        }
        assertThat(api.get(QUEUE + "/members")
                        .json()
                        .at("/verdict/failing_tenant")
                        .asText())
                .isEqualTo("a");
        assertThat(Double.parseDouble(column("", "failures_per_second").get(0))).isPositive();
        assertThat(api.get("problems").json().toString()).contains("tenant_failing", "set-tenant work a --rate");
    }

    @Test
    void aRequestOverHttpIsUnroutable() {
        String body =
                "{\"properties\":{\"headers\":{\"tag\":1,\"ms\":1}},\"routing_key\":\"postpone\",\"payload\":\"\",\"payload_encoding\":\"string\"}";
        assertThat(api.post("exchanges/%2F/amq.delivery/publish", body)
                        .expect(200)
                        .json()
                        .get("routed")
                        .asBoolean())
                .isFalse();
        assertThat(api.get("definitions").json().toString()).doesNotContain("amq.delivery");
    }

    /** Binds the queue to a ring in place of the fanout exchange, and retires it in favour of the queue "next". */
    private void retire() throws Exception {
        channel.queueUnbind("work", "amq.fanout", "");
        channel.exchangeDeclare("ring", "x-consistent-hash", false, /* autoDelete= */ true, null);
        // In the other order, "next" would wait for the backlog, and only a consumer could end that wait.
        channel.queueBind("next", "ring", "1");
        channel.queueBind("work", "ring", "1");
        api.post("rings/%2F/ring/retirements", "{\"queues\":[\"work\"]}").expect(200);
    }

    @Test
    void aFullTenantRefusesPublishersButDoesNotStopAMoveOfOtherTenants() throws Exception {
        declare("next", Map.of("x-queue-type", "elastic", "x-tenant-header", "account", "x-tenant-max-length", 2));
        publish("a", 3);
        publish("b", 1);

        retire();
        await().until(() -> channel.messageCount("next") == 4);
        channel.basicPublish(
                "",
                "next",
                new AMQP.BasicProperties.Builder()
                        .headers(Map.of("account", "a"))
                        .build(),
                new byte[0]);
        assertThat(channel.waitForConfirms(Timeouts.MILLIS)).isFalse();
        assertThat(drain("next")).containsExactlyInAnyOrder("a", "a", "a", "b");
    }

    @Test
    void aRetirementSaysThatItWaitsForAPausedTenant() throws Exception {
        declare("next", Map.of());
        queues(0, "pause work --tenant a");
        publish("a", 1);

        retire();
        await().untilAsserted(() -> assertThat(
                        api.get("rings/%2F/ring/retirements").json().findValuesAsText("obstacle"))
                .containsExactly("an operator has paused a tenant; resume it"));
        queues(0, "resume work --tenant a");
        await().until(() -> channel.messageCount("next") == 1);
    }

    @Test
    void aPauseEndsAfterItsDuration() throws Exception {
        api.post(TENANTS + "/pause", "{\"tenant\":\"a\",\"duration_milliseconds\":300}")
                .expect(204);
        publish("a", 1);
        channel.basicConsume("work", true, (tag, delivery) -> {}, tag -> {});
        await().until(() -> channel.messageCount("work") == 0);
        await().untilAsserted(() -> assertThat(column("", "tenant")).isEmpty());
    }

    @Test
    void anOverriddenLimitAppliesUntilItIsRemoved() throws Exception {
        publish("a", 3);
        queues(0, "set-tenant work a --max-unacked 1 --max-length 2");
        await().until(() -> column("", "full").equals(List.of("true")));
        assertThat(channel.basicGet("work", false)).isNotNull();
        awaitHeldBy("a", "max_unacked");
        assertThat(channel.basicGet("work", false)).isNull();
        send("a", "k", "too many");
        assertThat(channel.waitForConfirms(Timeouts.MILLIS)).isFalse();

        queues(0, "set-tenant work a --max-unacked default --max-length unlimited");
        await().until(() -> channel.basicGet("work", false) != null);
        assertThat(queues(0, "tenants work")).endsWith("\tmax-length=unlimited\t0.0\n");
    }

    @Test
    void definitionsCarryTheOverridesButNoPause() {
        String overrides = "{\"\":{\"weight\":0.5,\"rate\":\"unlimited\"},\"a\":{\"max_unacked\":3,\"max_length\":10}}";
        api.put(TENANTS + "/overrides", "{\"overrides\":" + overrides + "}").expect(204);
        queues(0, "pause work --tenant b");
        JsonNode exported = api.get("definitions/%2F").json();
        assertThat(exported.findValue("tenant_overrides")).isEqualTo(Api.json(overrides));

        api.put(TENANTS + "/overrides", "{\"overrides\":{\"a\":null,\"\":null}}")
                .expect(204);
        assertThat(column("", "tenant")).containsExactly("b");
        api.delete(QUEUE).expect(204);
        api.post("definitions/%2F", exported.toString()).expect(204);
        assertThat(column("", "tenant")).containsExactly("", "a");
    }

    @Test
    void aPurgeDropsOnlyTheTenantsReadyMessagesAlsoFromDisk() throws Exception {
        String padding = " ".repeat(4_000);
        for (int i = 0; i < 3_000; i++) {
            send("flood", "k" + i % 500, "flood" + padding);
            if (i % 100 == 0) {
                send("small", "k" + i, "small" + padding);
                send("", "k", "other " + i + padding);
            }
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        await().until(() -> api.get(QUEUE).json().path("messages_paged_out").asInt() > 0);

        assertThat(queues(0, "purge work --tenant small --dry-run")).isEqualTo("Messages to purge: 30\n");
        assertThat(queues(64, "purge work --tenant small"))
                .contains("Ready messages of the tenant: 30", "Nothing was changed");
        assertThat(queues(0, "purge work --tenant small --yes")).endsWith("Messages purged: 30\n");
        assertThat(queues(0, "purge work --tenant flood --yes")).endsWith("Messages purged: 3,000\n");
        assertThat(queues(0, "purge work --tenant flood --yes")).isEqualTo("Messages purged: 0\n");
        assertThat(channel.messageCount("dead")).isZero();
        assertThat(drain("work"))
                .isEqualTo(
                        IntStream.range(0, 30).mapToObj(i -> "other " + i * 100).toList());
    }

    @Test
    void aPurgeFreesStuckKeysAndLeavesHeldAndLaterMessages() throws Exception {
        publish("a", 3);
        publish("a", 3);
        channel.basicReject(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), true);
        GetResponse held = channel.basicGet("work", false);
        JsonNode preview = api.post(TENANTS + "/purge", "{\"tenant\":\"a\",\"dry_run\":true}")
                .json();
        assertThat(preview.path("purged").asInt()).isEqualTo(5);
        assertThat(preview.path("unacknowledged").asInt()).isOne();
        send("a", "k0", "later");
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);

        JsonNode purged = api.post(TENANTS + "/purge", "{\"tenant\":\"a\",\"before\":" + preview.path("before") + "}")
                .json();
        assertThat(purged.path("purged").asInt()).isEqualTo(5);
        assertThat(purged.path("unacknowledged").asInt()).isOne();
        assertThat(api.get(QUEUE + "/keys/stuck").json().path("total").asInt()).isZero();
        channel.basicAck(held.getEnvelope().getDeliveryTag(), false);
        assertThat(drain("work")).containsExactly("later");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pause work k0",
                "purge work k0 --yes",
                "peek work --key k0",
                "peek work --key k0 --all",
                "skip work k0"
            })
    void aKeyWithoutItsTenantIsRefused(String line) throws Exception {
        publish("a", 1);
        assertThat(queues(69, line)).contains("TENANT/KEY");
        api.get(QUEUE + "/members/locate?key=k0").expect(400);
    }

    @Test
    void aKeyWithASlashIsNotMistakenForOneWithATenant() throws Exception {
        send("a/b", "orders/7", "1");
        send("a/b", "orders/8", "2");
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(queues(65, "pause work orders/7")).contains("has seen no tenant 'orders'", "TENANT/KEY");
        queues(0, "pause work orders/7 --tenant a/b");
        assertThat(queues(0, "stuck work")).contains("a%2Fb/orders/7");
        assertThat(drain("work")).containsExactly("2");
        assertThat(queues(0, "purge work a%2Fb/orders/7 --yes")).endsWith("Messages purged: 1\n");
    }

    @Test
    void aRedriveOfAKeyWithoutItsTenantSaysWhyItReturnsNothing() throws Exception {
        publish("a", 1);
        queues(0, "skip work k0 --tenant a");
        await().until(() -> channel.messageCount("dead") == 1);
        assertThat(api.post("queues/%2F/dead/redrive", "{\"key\":\"k0\"}").text())
                .contains("give the key as TENANT/KEY");
        queues(0, "redrive dead --key a/k0");
        assertThat(drain("work")).containsExactly("a");
    }

    @Test
    void aFloodHasAMetricButIsNotBlamedWhileThereAreNoConsumers() throws Exception {
        publish("flood", 5_000);
        assertThat(column("", "tenant")).containsExactly("flood");
        assertThat(metric("tenant_flood_messages")).as("a lone tenant").isZero();
        publish("small", 1);
        await().until(() -> metric("tenant_flood_messages") == 5_000);
        assertThat(api.get(QUEUE + "/members")
                        .json()
                        .at("/verdict/flooding_tenant")
                        .isNull())
                .as("without consumers")
                .isTrue();
    }

    @Test
    void namesStayTextAndCanBePassedBackAsTheyAreListed() throws Exception {
        publish("a\u001b[2J\u202e", 3);
        publish("=1+1", 2);
        publish("x".repeat(300), 1);
        assertThat(queues(0, "tenants work")).contains("\n--hex 611b5b324ae280ae\t3\t");
        assertThat(queues(0, "tenants work --format csv")).contains("\"'=1+1\"");
        assertThat(queues(0, "tenants work --format json")).doesNotContain("\u001b", "\u202e");
        assertThat(Scrape.of(broker.prometheusPort(), "/metrics").toString()).doesNotContain("=1+1");

        assertThat(queues(0, "purge work --tenant --hex 611b5b324ae280ae --yes"))
                .endsWith("purged: 3\n");
        String shortened = column("", "tenant").get(1);
        api.post(TENANTS + "/pause", "{\"tenant\":\"" + "x".repeat(300) + "\"}").expect(204);
        await().untilAsserted(() -> assertThat(column("", "held_by")).containsExactly("null", "pause"));
        assertThat(queues(0, "purge work --tenant " + shortened + " --yes")).endsWith("purged: 1\n");
    }

    @Test
    void namesNeedReadPermission() throws Exception {
        publish("secret", 1);
        queues(0, "pause work --tenant secret");
        Api writer = user("", ".*");
        writer.get(TENANTS).expect(401);
        await().until(() -> writer.get(QUEUE + "/members").text().contains("A tenant"));
        assertThat(writer.get(QUEUE + "/members").text() + writer.get(QUEUE).text())
                .doesNotContain("secret");
        assertThat(user(".*", "")
                        .get(QUEUE + "/members")
                        .json()
                        .at("/verdict/summary")
                        .asText())
                .contains("'secret'");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "64 | set-tenant work a | at least one of --weight",
                "69 | set-tenant work a --rate 50 | the rate of tenant 'a' must be a rate such as",
                "69 | set-tenant work a --weight= | the weight of tenant 'a' must be",
                "69 | tenants dead | has no tenants",
                "69 | pause dead --tenant a | has no tenants",
                "69 | purge dead --tenant a | has no tenants",
                "69 | pause dead k --tenant a | has no tenants",
                "69 | tenants work --limit 0 | count",
                "64 | pause work --tenant a --all | exactly one",
                "64 | pause work --tenant a --weight 2 | pause has no option --weight",
                "64 | retry work --stuck-keys --tenant a | exactly one",
                "64 | peek work --tenant a | --tenant needs --key",
                "64 | purge work | a key, or --tenant"
            })
    void mistakesAreRefusedWithTheReason(int code, String line, String reason) {
        assertThat(queues(code, line)).contains(reason);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{}",
                "{\"a\":{}}",
                "{\"a\":2}",
                "{\"a\":{\"pause\":1}}",
                "{\"a\":{\"weight\":[]}}",
                "{\"\\ud83d\":{\"weight\":2}}"
            })
    void invalidOverridesAreRefused(String overrides) {
        api.put(TENANTS + "/overrides", "{\"overrides\":" + overrides + "}").expect(400);
    }
}
