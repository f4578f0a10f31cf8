package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.GetResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A redrive returns dead letters, in order, to the queue in which they died, which the test names call their
 * <i>origin</i>. Dead letters that cannot return stay in the dead-letter queue.
 */
@Tag("slow")
class RedriveTest extends KeyScenario {
    private static final String REDRIVE = "queues/%2F/dead/redrive";

    /** Rejects all messages of a queue, and returns their bodies. */
    private List<String> rejectAll(String queue) throws Exception {
        long before = channel.messageCount("dead");
        List<String> bodies = new ArrayList<>();
        for (GetResponse got = channel.basicGet(queue, false); got != null; got = channel.basicGet(queue, false)) {
            bodies.add(new String(got.getBody(), UTF_8));
            channel.basicReject(got.getEnvelope().getDeliveryTag(), false);
        }
        await().until(() -> channel.messageCount("dead") == before + bodies.size());
        return bodies;
    }

    private static Map<String, Object> death(String queue, String reason, String routingKey) {
        return Map.of("queue", queue, "reason", reason, "exchange", "", "routing-keys", List.of(routingKey));
    }

    private void publishDead(String origin, String routingKey, String... bodies) throws Exception {
        publish("", "dead", Map.of("x-death", List.of(death(origin, "rejected", routingKey))), bodies);
    }

    @Test
    void deadLettersReturnOnlyToTheirOriginWithTheirExchangeAndRoutingKey() throws Exception {
        for (String queue : List.of("work", "other")) {
            declare(queue, Map.of());
            channel.queueBind(queue, "amq.topic", "#");
        }
        publish("amq.topic", "k.1", Map.of(), "1", "2", "3");
        rejectAll("work");

        assertThat(queues(0, "redrive dead --dry-run")).isEqualTo("Would return 3 of 3 messages.\n  3 to work\n");
        assertThat(channel.messageCount("work")).isZero();
        assertThat(queues(0, "redrive dead")).isEqualTo("Returned 3 of 3 messages.\n  3 to work\n");

        GetResponse first = channel.basicGet("work", true);
        assertThat(first.getEnvelope().getExchange()).isEqualTo("amq.topic");
        assertThat(first.getEnvelope().getRoutingKey()).isEqualTo("k.1");
        assertThat(drain("work")).containsExactly("2", "3");
        assertThat(drain("other")).containsExactly("1", "2", "3");
        assertThat(api.get("queues/%2F/dead").json().path("messages").asInt(-1)).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ring", "amq.fanout"})
    void deadLettersFromARingGoToTheCurrentQueuesOfTheirKeys(String exchange) throws Exception {
        channel.exchangeDeclare("ring", "x-consistent-hash", false, false, Map.of("hash-header", "customer"));
        channel.exchangeBind("ring", "amq.fanout", "");
        declare("a", Map.of());
        declare("b", Map.of());
        channel.queueBind("a", "ring", "1");
        publishCustomers(exchange);
        rejectAll("a");
        channel.queueBind("b", "ring", "1");
        publishCustomers(exchange);
        List<String> ofA = drain("a");
        List<String> ofB = drain("b");

        assertThat(queues(0, "redrive dead --dry-run --key " + ofB.get(0))).contains("1 of 30", "1 to b");
        queues(0, "redrive dead");

        assertThat(drain("a")).isEqualTo(ofA);
        assertThat(drain("b")).isEqualTo(ofB);
    }

    private void ring(String name, String... queues) throws Exception {
        channel.exchangeDeclare(name, "x-consistent-hash");
        for (String queue : queues) {
            declare(queue, Map.of());
            channel.queueBind(queue, name, "1");
        }
    }

    private void replace(String ring, String from, String to) throws Exception {
        declare(to, Map.of());
        channel.queueBind(to, ring, "1");
        channel.queueUnbind(from, ring, "1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ifTwoRingsShareQueuesADeadLetterFollowsTheRingThatRoutedItToItsOrigin(boolean failsInFirst) throws Exception {
        String entry = "shared-" + failsInFirst;
        channel.exchangeDeclare(entry, "fanout");
        ring(entry + "1", "a", "b");
        ring(entry + "2", "b", "a");
        channel.exchangeBind(entry + "1", entry, "");
        channel.exchangeBind(entry + "2", entry, "");
        String ring = entry + (failsInFirst ? "1" : "2");
        publish(ring, "k", Map.of(), "probe");
        String origin = drain("a").isEmpty() ? "b" : "a";
        String other = origin.equals("a") ? "b" : "a";
        drain("b");
        publish(entry, "k", Map.of(), "1");
        assertThat(drain(other)).containsExactly("1");

        rejectAll(origin);
        assertThat(queues(0, "redrive dead")).contains("1 to " + origin);
        rejectAll(origin);
        channel.queueUnbind(other, ring, "1");
        replace(ring, origin, "next");
        assertThat(queues(0, "redrive dead")).contains("1 to next");
    }

    @Test
    void aDeadLetterWhoseOriginIsDeletedIsRoutedAgainThroughATopicExchangeAndNestedRings() throws Exception {
        ring("outer");
        ring("inner1", "first");
        ring("inner2", "third");
        ring("unrelated", "other");
        channel.exchangeBind("unrelated", "amq.topic", "nested");
        channel.exchangeBind("outer", "amq.topic", "nested");
        channel.exchangeBind("inner1", "outer", "1");
        publish("amq.topic", "nested", Map.of(), "1");
        rejectAll("first");

        replace("inner1", "first", "second");
        channel.queueDelete("first");
        assertThat(queues(0, "redrive dead --dry-run")).contains("1 to second");
        channel.exchangeBind("inner2", "outer", "1");
        channel.exchangeUnbind("inner1", "outer", "1");
        assertThat(queues(0, "redrive dead")).contains("1 to third");
        assertThat(drain("other")).containsExactly("1");
    }

    @Test
    void aDeadLetterStaysUnlessExactlyOneQueueHasTakenOverItsKey() throws Exception {
        ring("shards");
        for (String shard : List.of("1", "2")) {
            channel.exchangeDeclare("shard" + shard, "fanout");
            for (String queue : List.of("billing" + shard, "mail" + shard, "audit")) {
                declare(queue, Map.of());
                channel.queueBind(queue, "shard" + shard, "");
            }
        }
        channel.exchangeBind("shard1", "shards", "1");
        publish("shards", "k", Map.of(), "1");
        rejectAll("billing1");

        channel.exchangeUnbind("shard1", "shards", "1");
        assertThat(queues(69, "redrive dead"))
                .contains("1 left: queue 'billing1' no longer has the key", "no other queue");
        channel.exchangeBind("shard2", "shards", "1");
        assertThat(queues(69, "redrive dead")).contains("several queues: billing2, mail2");
        channel.queueDelete("mail2");
        assertThat(queues(0, "redrive dead")).contains("1 to billing2");
    }

    @Test
    void aDeadLetterIsNotRedrivenToAnUnrelatedRingOnTheSameFanoutExchange() throws Exception {
        channel.exchangeDeclare("events", "fanout");
        ring("others", "other");
        channel.exchangeBind("others", "events", "");
        declare("work", Map.of());
        channel.queueBind("work", "events", "");
        publish("events", "k", Map.of(), "1");
        rejectAll("work");
        channel.queueUnbind("work", "events", "");

        assertThat(queues(69, "redrive dead")).contains("no ring on the route is known to have led to it");
        assertThat(drain("other")).containsExactly("1");
    }

    @Test
    void aDeadLetterGoesToItsKeysNewQueueEvenAfterMoreRingChangesThanTheHistoryHolds() throws Exception {
        channel.exchangeDeclare("entry", "fanout");
        ring("busy", "a");
        channel.exchangeBind("busy", "entry", "");
        publish("entry", "k", Map.of(), "1");
        rejectAll("a");
        declare("b", Map.of());
        for (int weight = 5_000; weight < 5_102; weight++) {
            channel.queueBind("b", "busy", Integer.toString(weight));
        }

        assertThat(queues(0, "redrive dead")).contains("1 to b");
    }

    private void publishCustomers(String exchange) throws Exception {
        for (int i = 0; i < 30; i++) {
            publish(exchange, "", Map.of("customer", "c" + i), "c" + i);
        }
    }

    @Test
    void deadLettersOfAnElasticQueueAreSelectedByItsHashHeader() throws Exception {
        declare("work", Map.of("x-elastic", true, "x-hash-header", "customer"));
        publish("", "work", Map.of("customer", "text"), "t1");
        publish("", "work", Map.of("customer", new byte[] {-1, 0}), "b1", "b2");
        publish("", "work", Map.of("customer", 42), "n1");
        publish("", "work", Map.of("customer", "text"), "t2");
        rejectAll("work");

        queues(0, "redrive dead --key 42");
        queues(0, "redrive dead --hex --key ff00");

        assertThat(drain("work")).containsExactly("n1", "b1", "b2");
        assertThat(drain("dead")).containsExactly("t1", "t2");
    }

    @Test
    void oneKeyIsFoundInABacklogThatExceedsTheMemory() throws Exception {
        declare("work", Map.of());
        for (String body : List.of("1", "2", "3")) {
            publishDead(
                    "work", "other", Collections.nCopies(500, " ".repeat(8_000)).toArray(String[]::new));
            publishDead("work", "wanted", body);
        }
        assertThat(api.get("queues/%2F/dead").json().path("messages_paged_out").asInt())
                .isPositive();

        assertThat(queues(0, "redrive dead --key wanted")).contains("Returned 3 of 1,503");

        assertThat(drain("work")).containsExactly("1", "2", "3");
        assertThat(channel.messageCount("dead")).isEqualTo(1_500);
    }

    @Test
    void messagesThatDieAgainAreNotReturnedTwice() throws Exception {
        declare("work", Map.of("x-max-length", 0));
        publishDead("work", "k", Collections.nCopies(1_001, "m").toArray(String[]::new));

        assertThat(queues(0, "redrive dead")).contains("Returned 1,001 of 1,001");
        await().until(() -> channel.messageCount("dead") == 1_001);
    }

    @Test
    void aRedriveStopsForAFullQueueToPreserveOrderAndContinuesForOtherQueues() throws Exception {
        declare("full", Map.of("x-max-length-bytes", 5, "x-overflow", "reject-publish-dlx"));
        declare("work", Map.of());
        publishDead("full", "k", "1", "too long", "3");
        publishDead("work", "k", "4");

        assertThat(queues(69, "redrive dead")).contains("1 to full", "1 to work", "2 left: queue 'full' is full");

        assertThat(drain("dead")).containsExactly("too long", "3");
    }

    @Test
    void aRetryQueueInWhichTheMessageOnlyExpiredIsNotItsOrigin() throws Exception {
        declare("work", Map.of());
        List<?> deaths =
                List.of(death("dead", "rejected", "d"), death("wait", "expired", "w"), death("work", "rejected", "k"));
        publish("", "dead", Map.of("x-death", deaths), "1");

        assertThat(queues(0, "redrive dead")).contains("1 to work");
    }

    @Test
    void messagesThatCannotReturnStayAndAreReported() throws Exception {
        declare("work", Map.of());
        publishDead("work", "k", "held");
        channel.basicGet("dead", false);
        publishDead("gone", "k", "1");
        publish("", "dead", Map.of(), "2");
        publish("", "dead", Map.of("x-death", "text"), "3");
        publish("", "dead", Map.of("x-death", List.of(7, Map.of("queue", "work"))), "4");
        publishDead("work", "k".repeat(256), "5");

        assertThat(queues(69, "redrive dead"))
                .contains("Returned 0 of 6", "1 left: no queue 'gone'", "4 left: no x-death", "1 left: delivered to");
        assertThat(drain("dead")).containsExactly("1", "2", "3", "4", "5");
    }

    @Test
    void theUserMustReadTheSourceAndWriteToTheOrigin() throws Exception {
        declare("work", Map.of());
        publishDead("work", "k", "1");

        user("work", ".*").post(REDRIVE, "{}").expect(401);
        assertThat(user("dead", "amq.default").post(REDRIVE, "{}").text()).contains("access to queue 'work'");
        assertThat(user("dead", "work").post(REDRIVE, "{}").text()).contains("access to exchange 'amq.default'");
        assertThat(drain("work")).isEmpty();
        user("dead", "work|amq.default").post(REDRIVE, "{}").expect(200);
        assertThat(drain("work")).containsExactly("1");
    }

    @Test
    void invalidRequestsAreRefused() {
        assertThat(api.post(REDRIVE, "{\"dryrun\":true}").expect(400).text()).contains("unknown field 'dryrun'");
        api.post(REDRIVE, "{\"hex\":\"f\"}").expect(400);
        api.post(REDRIVE, "{\"cursor\":1}").expect(400);
        queues(65, "redrive none");
        queues(64, "redrive dead --hex --key xy");
        assertThat(queues(64, "shrink n1 --dry-run")).contains("shrink has no option --dry-run");
    }
}
