package io.jumpmq.management;

import static io.jumpmq.conformance.TestedBroker.expected;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.testing.Timeouts;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Date;
import java.util.List;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The statistics that dashboards read. */
@SuppressWarnings("JavaUtilDate") // The client's timestamps are Dates.
class ManagementApiStatisticsTest extends ManagementApiScenario {
    @Test
    void theOverviewHasWhatDashboardsRead() {
        JsonNode overview = api.get("overview").expect(200).json();
        assertThat(fields(overview))
                .contains(
                        "management_version",
                        "rates_mode",
                        "exchange_types",
                        "rabbitmq_version",
                        "cluster_name",
                        "erlang_version",
                        "message_stats",
                        "churn_rates",
                        "queue_totals",
                        "object_totals",
                        "node",
                        "listeners",
                        "contexts");
        assertThat(overview.path("exchange_types").findValuesAsText("name")).contains("x-consistent-hash", "topic");
        assertThat(fields(overview.path("object_totals")))
                .containsExactlyInAnyOrder("channels", "connections", "consumers", "exchanges", "queues");
        assertThat(overview.path("listeners").findValuesAsText("protocol")).contains("amqp", "http");
        queue();
        // RabbitMQ has no churn rates before its first sample.
        Awaitility.await()
                .untilAsserted(
                        () -> assertThat(fields(api.get("overview").json().path("churn_rates")))
                                .contains("connection_created", "connection_created_details", "queue_deleted"));
    }

    @Test
    void aNodeHasWhatDashboardsRead() {
        String name = api.get("overview").json().path("node").asText();
        JsonNode node = api.get("nodes/" + Api.encoded(name)).expect(200).json();
        assertThat(fields(node))
                .contains(
                        "name",
                        "type",
                        "running",
                        "os_pid",
                        "uptime",
                        "processors",
                        "mem_used",
                        "mem_limit",
                        "mem_alarm",
                        "disk_free",
                        "disk_free_limit",
                        "disk_free_alarm",
                        "fd_used",
                        "fd_total",
                        "sockets_used",
                        "proc_used",
                        "partitions",
                        "exchange_types",
                        "auth_mechanisms");
        assertThat(node.path("running").asBoolean()).isTrue();
        // JumpMQ reports the memory of messages, which is 0 on an idle node; RabbitMQ reports its whole process.
        assertThat(node.path("mem_used").asLong())
                .isBetween(Api.isRabbitMq() ? 1L : 0L, node.path("mem_limit").asLong());
        assertThat(api.get("nodes/nobody@nowhere").status()).isEqualTo(404);
    }

    @Test
    @Tag("slow")
    @Tag("timed")
    void individualObjectsReportTheirSampleHistories() throws Exception {
        String queue = queue();
        String ages =
                "?lengths_age=60&lengths_incr=5&msg_rates_age=60&msg_rates_incr=5&data_rates_age=60&data_rates_incr=5";
        try (Connection connection = Api.connect("management test")) {
            Channel channel = connection.createChannel();
            Awaitility.await().pollInterval(Duration.ofMillis(100)).untilAsserted(() -> {
                channel.basicPublish("amq.direct", "none", null, new byte[10]);
                channel.basicPublish("", queue, null, new byte[10]);
                JsonNode one = api.get("queues/%2f/" + queue + ages).json();
                assertSampled(one.path("messages_details"));
                assertSampled(one.path("message_stats").path("publish_details"));
                String name = own(api.get("connections").json()).path("name").asText();
                JsonNode connected =
                        api.get("connections/" + Api.encoded(name) + ages).json();
                assertSampled(connected.path("recv_oct_details"));
                JsonNode exchange = api.get("exchanges/%2f/amq.direct" + ages).json();
                assertSampled(exchange.path("message_stats").path("publish_in_details"));
                JsonNode channels =
                        api.get("channels/" + Api.encoded(name + " (1)") + ages).json();
                assertSampled(channels.path("message_stats").path("publish_details"));
                assertSampled(api.get("vhosts/%2f" + ages).json().path("messages_details"));
            });
        }
        JsonNode listed = api.get("queues/%2f" + ages).json();
        assertThat(listed.findValue("messages_details").path("samples").size()).isGreaterThan(1);
        assertThat(api.get("queues/%2f/" + queue)
                        .json()
                        .path("messages_details")
                        .has("samples"))
                .isFalse();
    }

    private static void assertSampled(JsonNode details) {
        JsonNode samples = details.path("samples");
        assertThat(samples.size()).isGreaterThan(1);
        assertThat(samples.get(0).path("sample").asLong()).isPositive();
        assertThat(samples.get(0).path("timestamp").asLong()
                        - samples.get(1).path("timestamp").asLong())
                .isBetween(4_000L, 6_000L);
        assertThat(fields(details)).contains("rate", "avg", "avg_rate");
    }

    @Test
    void ratesFollowTheTraffic() throws Exception {
        String queue = queue();
        try (Connection connection = Api.connect("management test")) {
            Channel channel = connection.createChannel();
            Awaitility.await().pollInterval(Duration.ofMillis(100)).untilAsserted(() -> {
                for (int i = 0; i < 50; i++) {
                    channel.basicPublish("", queue, null, new byte[10]);
                }
                JsonNode stats = api.get("queues/%2f/" + queue).json().path("message_stats");
                assertThat(stats.path("publish_details").path("rate").asDouble())
                        .isPositive();
                assertThat(api.get("overview?msg_rates_age=60&msg_rates_incr=5")
                                .json()
                                .path("message_stats")
                                .path("publish_details")
                                .path("samples"))
                        .isNotEmpty();
            });
        }
    }

    @Test
    void aNodeReportsItsResourceUseWithSamples() throws Exception {
        String name =
                Api.encoded(api.get("overview").expect(200).json().path("node").asText());
        String queue = queue();
        try (Connection connection = Api.connect("management test")) {
            connection.createChannel().basicPublish("", queue, null, new byte[1 << 20]); // Otherwise mem_used may be 0.
        }
        Awaitility.await().pollInterval(Duration.ofMillis(200)).untilAsserted(() -> {
            JsonNode node = api.get("nodes/" + name + "?node_stats_age=60&node_stats_incr=5")
                    .expect(200)
                    .json();
            for (String figure : List.of("mem_used", "disk_free", "fd_used", "proc_used", "io_sync_count")) {
                assertThat(node.path(figure).isNumber()).as(figure).isTrue();
                assertThat(node.path(figure + "_details").path("rate").isNumber())
                        .as(figure)
                        .isTrue();
                assertThat(node.path(figure + "_details").path("samples"))
                        .as(figure)
                        .isNotEmpty();
            }
            assertThat(node.path("mem_used_details")
                            .path("samples")
                            .path(0)
                            .path("sample")
                            .asLong())
                    .isPositive();
            assertThat(node.path("io_sync_avg_time").isNumber()).isTrue();
        });
        assertThat(api.get("nodes").expect(200).json().path(0).path("mem_used_details"))
                .hasSize(1);
    }

    @Test
    void aQueueReportsItsPersistentMessagesAndItsHeadTimestamp() throws Exception {
        String queue = queue();
        try (Connection connection = Api.connect("management test")) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            AMQP.BasicProperties persistent = new AMQP.BasicProperties.Builder()
                    .deliveryMode(2)
                    .timestamp(Date.from(Instant.ofEpochSecond(1_700_000_000)))
                    .build();
            channel.basicPublish("", queue, persistent, new byte[10]);
            channel.basicPublish("", queue, persistent, new byte[7]);
            channel.basicPublish("", queue, null, new byte[100]);
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            expect(queue, 2, 17, 1_700_000_000L, 3, 0);
            channel.basicGet(queue, true);
            channel.basicGet(queue, false);
            // RabbitMQ reports the timestamp of the oldest message, delivered or not. JumpMQ reports that of the next
            // message to deliver.
            expect(queue, 1, 7, Api.isRabbitMq() ? Long.valueOf(1_700_000_000) : null, 1, 1);
        }
    }

    private void expect(
            String queue, int persistent, int bytes, @Nullable Long timestamp, int ready, int unacknowledged) {
        for (String path : List.of("queues/%2f/" + queue, "queues/%2f?page=1&name=" + queue)) {
            Awaitility.await().untilAsserted(() -> {
                JsonNode answer = api.get(path).expect(200).json();
                JsonNode document = answer.has("items") ? answer.path("items").path(0) : answer;
                assertThat(document.path("messages_persistent").asInt()).isEqualTo(persistent);
                assertThat(document.path("message_bytes_persistent").asInt()).isEqualTo(bytes);
                // RabbitMQ keeps only the first message of this queue in memory, whereas JumpMQ keeps all.
                assertThat(document.path("messages_ready_ram").asInt()).isEqualTo(expected(ready, 1));
                assertThat(document.path("messages_unacknowledged_ram").asInt()).isEqualTo(unacknowledged);
                JsonNode head = document.path("head_message_timestamp");
                assertThat(head.isNull() ? null : Long.valueOf(head.asLong())).isEqualTo(timestamp);
            });
        }
    }

    @Test
    void idleQueuesAndChannelsReportIdleSince() throws Exception {
        Instant before = Instant.now().minusMillis(1);
        String queue = queue();
        try (Connection connection = Api.connect("management test")) {
            connection.createChannel();
            Awaitility.await().untilAsserted(() -> {
                String channel = own(api.get("connections").json()).path("name").asText() + " (1)";
                for (String path : List.of("queues/%2f/" + queue, "channels/" + Api.encoded(channel))) {
                    String since =
                            api.get(path).expect(200).json().path("idle_since").asText();
                    assertThat(since).as(path).matches("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}\\+00:00");
                    assertThat(OffsetDateTime.parse(since).toInstant()).isBetween(before, Instant.now());
                }
            });
        }
    }
}
