package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import jakarta.jms.JMSContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator lists the unacknowledged deliveries of a queue, and sees the connections of its members. */
@Tag("slow")
class RunningDeliveriesTest extends KeyScenario {
    private static final String DELIVERIES = "queues/%2F/work/deliveries";
    private static final String MEMBERS = "queues/%2F/work/members";
    private static final Map<String, Object> TENANTS = Map.of("x-queue-type", "elastic", "x-tenant-header", "account");

    private final List<Connection> workers = new ArrayList<>();

    @AfterEach
    void stopWorkers() {
        workers.forEach(Connection::abort);
    }

    private Channel worker(String name) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        Connection worker = factory.newConnection(name);
        workers.add(worker);
        return worker.createChannel();
    }

    private static void consume(Channel worker, Map<String, Object> arguments) throws Exception {
        worker.basicConsume("work", false, "worker", false, false, arguments, (tag, delivery) -> {}, tag -> {});
    }

    private void declareWith(Map<String, Object> arguments, String... keys) throws Exception {
        declare("work", arguments);
        channel.queueBind("work", "amq.fanout", "");
        for (String key : keys) {
            publish("amq.fanout", key, Map.of("account", "acme"), "");
        }
    }

    private static List<JsonNode> rows(Api as, String query) {
        return as.get(DELIVERIES + query)
                .expect(200)
                .json()
                .path("deliveries")
                .valueStream()
                .toList();
    }

    private static List<String> column(String field, String query) {
        return rows(api, query).stream()
                .map(row -> row.path(field).asText(null))
                .toList();
    }

    private static List<JsonNode> members(Api as) {
        return as.get(MEMBERS).expect(200).json().path("members").valueStream().toList();
    }

    @Test
    void aRowHasKeyTenantAgeExtensionAndConnection() throws Exception {
        declareWith(TENANTS, "b", "a");
        Channel worker = worker("billing-1");
        List<Object> receipts = new CopyOnWriteArrayList<>();
        worker.basicConsume(
                "work",
                (tag, delivery) ->
                        receipts.add(delivery.getProperties().getHeaders().get("x-receipt")),
                tag -> {});
        await().until(() -> receipts.size() == 2 && rows(api, "").size() == 2);
        AMQP.BasicProperties request = new AMQP.BasicProperties.Builder()
                .headers(Map.of("receipt", receipts.get(1), "ms", 60_000))
                .build();
        worker.basicPublish("amq.delivery", "extend", request, new byte[0]);
        await().until(() -> column("extended", "").equals(List.of("false", "true")));

        assertThat(column("key", "")).containsExactly("acme/b", "acme/a");
        JsonNode row = rows(api, "").get(0);
        assertThat(row.path("tenant").asText()).isEqualTo("acme");
        assertThat(row.path("member")).isEqualTo(members(api).get(0).path("id"));
        JsonNode shown = api.get(
                        "connections/" + Api.encoded(row.path("connection").asText()))
                .expect(200)
                .json();
        String address = "127.0.0.1:" + shown.path("peer_port").asInt();
        long age = row.path("age_milliseconds").asLong();
        await().until(() -> rows(api, "").get(0).path("age_milliseconds").asLong() > age);
        assertThat(queues(0, "running work --limit 1"))
                .contains("Running deliveries: 2; these 1 are the oldest")
                .containsPattern("acme/b\tacme\t\\d+ s\tfalse\tamq.member-\\w+\tbilling-1\t" + address)
                .doesNotContain("acme/a");
        assertThat(queues(0, "members work")).contains("billing-1 (" + address + ")");
        assertThat(queues(64, "running work --limit 1001")).contains("from 1 to 1000");

        worker.basicAck(1, false);
        await().until(() -> column("key", "").equals(List.of("acme/a")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void getsAreListedInTheOrderOfDeliveryWithTheirAgeAndConnection(String type) throws Exception {
        declareWith(Map.of("x-queue-type", type), "first", "second");
        Channel getter = worker("getter");
        getter.basicGet("work", false);
        getter.basicGet("work", false);
        getter.basicNack(1, false, true);
        await().until(() -> getter.basicGet("work", false) != null);

        assertThat(column("key", "")).containsExactly("second", "first");
        assertThat(column("client_name", "")).containsOnly("getter");
        assertThat(column("age_milliseconds", "")).doesNotContainNull();
        assertThat(column("tenant", "")).containsOnlyNulls();
        assertThat(column("consumer_tag", "")).containsOnlyNulls();
    }

    @Test
    void anAmqp10DeliveryHasItsAgeAndAddress() throws Exception {
        declareWith(Map.of(), "a");
        try (JMSContext jms = new JmsConnectionFactory("amqp://127.0.0.1:" + broker.port())
                .createContext("guest", "guest", JMSContext.CLIENT_ACKNOWLEDGE)) {
            assertThat(jms.createConsumer(jms.createQueue("/queues/work")).receive(60_000))
                    .isNotNull();

            assertThat(column("age_milliseconds", "")).hasSize(1).doesNotContainNull();
            JsonNode shown = api.get("connections/"
                            + Api.encoded(column("connection", "").get(0)))
                    .json();
            assertThat(shown.path("protocol").asText()).isEqualTo("AMQP 1-0");
        }
    }

    @Test
    void membersWithEqualConsumerTagsHaveTheirOwnConnections() throws Exception {
        declareWith(TENANTS);
        consume(worker("one"), Map.of());
        consume(worker("two"), Map.of());
        consume(worker("active"), Map.of("x-member-id", "named"));
        consume(worker("standby"), Map.of("x-member-id", "named"));

        assertThat(members(api))
                .extracting(
                        member -> member.path("named").asBoolean(),
                        member -> member.path("client_name").asText())
                .containsExactly(tuple(false, "one"), tuple(false, "two"), tuple(true, "active"));
    }

    @Test
    void theVerdictAndItsRowNameTheClientOfTheMemberFirst() throws Exception {
        declareWith(Map.of("x-queue-type", "elastic"));
        Channel worker = worker("broken");
        worker.basicQos(1);
        consume(worker, Map.of());
        publish(
                "",
                "work",
                Map.of(),
                IntStream.range(0, 300).mapToObj(Integer::toString).toArray(String[]::new));

        await().untilAsserted(() -> assertThat(List.of(
                        api.get(MEMBERS).json().at("/verdict/summary").asText(),
                        api.get("problems").json().at("/problems/0/cause").asText()))
                .allSatisfy(text -> assertThat(text)
                        .containsPattern("lient 'broken' \\(member 'amq.member-\\w+' from 127.0.0.1:\\d+")));
        Api reader = user("work", "");
        api.put("users/limited", "{\"password\":\"p\",\"tags\":\"management\"}");
        assertThat(reader.get("problems").text()).contains("amq.member-").doesNotContain("broken");
    }

    @Test
    void keysNeedReadPermissionAndOtherUsersConnectionsNeedTheMonitoringTag() throws Exception {
        declareWith(TENANTS, "a");
        consume(worker("secret"), Map.of());
        await().until(() -> rows(api, "").size() == 1);
        assertThat(user("", "").get(DELIVERIES).status())
                .isEqualTo(user("", "").get("queues/%2F/work/keys/stuck").status())
                .isNotEqualTo(200);
        Api reader = user("work", "");
        assertThat(reader.get(DELIVERIES).text()).contains("secret");

        api.put("users/limited", "{\"password\":\"p\",\"tags\":\"management\"}");
        assertThat(reader.get(DELIVERIES).expect(200).text()).contains("acme/a").doesNotContain("secret", "127.0.0.1");
        assertThat(reader.get(MEMBERS).expect(200).text()).doesNotContain("secret", "127.0.0.1");
    }

    @Test
    void aClientsTextStaysTextAndItsNameIsBounded() throws Exception {
        declareWith(Map.of(), "=1+1", "\n");
        consume(worker("@a\033[2J\u009b" + "x".repeat(1_000)), Map.of());
        await().until(() -> rows(api, "").size() == 2);

        assertThat(column("client_name", "").get(0)).hasSize(255);
        assertThat(queues(0, "running work --formatter csv")).contains("\"'=1+1\"", "\"'@a", "--hex 0a");
        assertThat(queues(0, "running work")).doesNotContain("\033", "\u009b");
    }

    @Test
    void theListHasTheOldestThousandThatMatch() throws Exception {
        declareWith(Map.of());
        for (int i = 0; i < 6_000; i++) {
            channel.basicPublish("amq.fanout", "k" + i, null, new byte[0]);
        }
        Channel worker = worker("greedy");
        consume(worker, Map.of());
        await().until(() -> api.get(DELIVERIES).json().path("total").asInt() == 6_000);

        assertThat(column("key", ""))
                .isEqualTo(IntStream.range(0, 1_000).mapToObj(i -> "k" + i).toList());
        assertThat(column("key", "?offset=998&count=5")).containsExactly("k998", "k999");
        assertThat(column("key", "?search=K599&offset=1&count=2")).containsExactly("k5990", "k5991");
        assertThat(api.get(DELIVERIES + "?search=K599").json().path("total").asInt())
                .isEqualTo(11);
        api.get(DELIVERIES + "?count=1001").expect(400);
        api.get("queues/%2F/missing/deliveries").expect(404);
    }
}
