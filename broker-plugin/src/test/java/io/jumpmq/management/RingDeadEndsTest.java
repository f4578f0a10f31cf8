package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages that reach no queue, because the ring "events" is empty, or routes them to the exchange "worker". */
@Tag("slow")
class RingDeadEndsTest {
    private static final String RING = "x-consistent-hash";

    private JumpMq broker;
    private Api api;
    private Channel channel;

    @BeforeEach
    void start() throws Exception {
        broker = JumpMq.builder().port(0).management(0).prometheus(0).start();
        api = Api.of(broker);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        channel = factory.newConnection().createChannel();
        channel.exchangeDeclare("events", RING);
        channel.queueDeclare("q", true, false, false, null);
    }

    @AfterEach
    void stop() {
        channel.getConnection().abort();
        broker.close();
    }

    private void join(String type, Map<String, Object> arguments) throws Exception {
        channel.exchangeDeclare("worker", type, false, false, arguments);
        channel.exchangeBind("worker", "events", "1");
    }

    private void publish(String exchange, String key, int count) throws Exception {
        channel.confirmSelect();
        for (int i = 0; i < count; i++) {
            channel.basicPublish(exchange, key, null, new byte[1]);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    private JsonNode ring() {
        return api.get("rings/%2F/events").expect(200).json();
    }

    private String run(String line) {
        return run(line, 0);
    }

    private String run(String line, int code) {
        CommandLineRun run = CommandLineRun.of((line + " --uri " + api.base()).split(" ", -1));
        assertThat(run.code()).as("%s: %s%s", line, run.out(), run.err()).isEqualTo(code);
        return run.out();
    }

    private void assertCounts(int unroutable, int dropped) throws Exception {
        assertThat(ring().path("unroutable").asInt()).isEqualTo(unroutable);
        assertThat(Scrape.of(broker.prometheusPort(), "/metrics")
                        .value("jumpmq_ring_dropped_messages_total", Map.of("vhost", "/", "exchange", "events")))
                .isEqualTo(dropped);
    }

    private void assertDrops(boolean drops) {
        run("ring check events", drops ? 1 : 0);
        assertThat(run("problems", drops ? 1 : 0).contains("The ring drops messages"))
                .isEqualTo(drops);
    }

    private void assertWarns(boolean warns) {
        assertWarns(warns, warns);
    }

    private void assertWarns(boolean warns, boolean drops) {
        assertDrops(drops);
        assertThat(ring().path("warnings").findValuesAsText("kind"))
                .isEqualTo(warns ? List.of("unroutable") : List.of());
        assertThat(run("ring check events", drops ? 1 : 0).contains("sound")).isEqualTo(!warns);
        assertThat(run("ring list"))
                .containsPattern("\nevents .*  " + (warns ? "critical: unroutable" : "none") + "\n");
    }

    @Test
    void theCommandsCountTheMessagesAndNameTheExchangeThatHasLostItsQueue() throws Exception {
        join("fanout", Map.of());
        channel.queueDeclare("kept", true, false, false, null);
        channel.queueBind("kept", "events", "1");
        for (int key = 0; key < 40; key++) {
            publish("events", "k" + key, 1);
        }
        int lost = 40 - (int) channel.messageCount("kept");

        assertThat(lost).isBetween(2, 39);
        assertCounts(lost, lost);
        String warning = "WARNING: the destination exchange 'worker' has led " + lost + " messages to no queue";
        assertThat(run("ring show events"))
                .contains(warning, "40 routed, " + lost + " unroutable")
                .containsPattern("exchange worker .* UNROUTABLE\n")
                .containsOnlyOnce("UNROUTABLE");
        assertThat(run("ring check events", 1))
                .contains(warning, "but messages reach no queue behind exchange worker")
                .doesNotContain("sound");
        JsonNode check = Api.json(run("ring check events --format json", 1));
        assertThat(check.path("sound").asBoolean(true)).isFalse();
        assertThat(check.path("unroutable").asInt()).isEqualTo(lost);
        JsonNode shown = Api.json(run("ring show events --format json")).path("destinations");
        assertThat(shown.at("/exchange worker/unroutable").asInt()).isEqualTo(lost);
        assertThat(shown.at("/kept/unroutable").asInt(-1)).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"fanout", "direct", "topic", RING})
    void theWarningEndsWithABindingThatTakesTheMessages(String type) throws Exception {
        join(type, Map.of());
        publish("events", "7", 3);
        assertCounts(3, 3);
        assertWarns(true);

        channel.queueBind("q", "worker", "7");

        assertWarns(false);
        assertCounts(3, 3);
    }

    @Test
    void theWarningOutlastsOtherBindingsAndEndsWhenTheExchangeIsUnbound() throws Exception {
        join("direct", Map.of());
        publish("events", "key", 1);

        channel.queueBind("q", "worker", "another key");
        channel.queueBind("q", "events", "100");
        assertWarns(true);

        channel.exchangeUnbind("worker", "events", "1");
        assertWarns(false);
    }

    @Test
    void theWarningAboutAStrayKeyEndsAfterAThousandMessagesThatReachAQueue() throws Exception {
        join("direct", Map.of());
        channel.queueBind("q", "worker", "right");
        publish("events", "wrong", 1);

        publish("events", "right", 999);
        assertWarns(true);
        publish("events", "right", 1);
        assertWarns(false);
    }

    @Test
    void eachRingOfAChainCountsTheMessage() throws Exception {
        join(RING, Map.of("hash-seed", 1));
        channel.exchangeBind("amq.direct", "worker", "1");
        channel.exchangeBind("amq.fanout", "amq.direct", "key");
        channel.exchangeBind("events", "amq.topic", "#");

        publish("amq.topic", "key", 2);

        assertCounts(2, 2);
        assertThat(run("ring check worker", 1)).contains("exchange 'amq.direct' has led 2 messages");
        channel.queueBind("q", "amq.fanout", "");
        assertWarns(false);
        assertThat(ring().path("indirect_queues")).map(JsonNode::asText).containsExactly("q");
    }

    @Test
    void aMessageThatAnAlternateExchangeRescuesIsNotCounted() throws Exception {
        join("direct", Map.of("alternate-exchange", "amq.fanout"));
        channel.queueBind("q", "amq.fanout", "");

        publish("events", "key", 1);

        assertCounts(0, 0);
        assertWarns(false);
    }

    @Test
    void aMessageThatPassesNoRingIsNotCounted() throws Exception {
        join("fanout", Map.of());

        publish("worker", "key", 4);

        assertCounts(0, 0);
    }

    /** Publishers send to amq.fanout, which feeds the ring and the queue "q". */
    private void subscribeBesideTheRing() throws Exception {
        channel.exchangeBind("events", "amq.fanout", "");
        channel.queueBind("q", "amq.fanout", "");
    }

    @Test
    void aMessageIsCountedAlthoughAnotherSubscriberGetsIt() throws Exception {
        join("fanout", Map.of());
        subscribeBesideTheRing();

        channel.basicPublish("amq.fanout", "without a confirm", null, new byte[1]);
        channel.basicPublish("amq.fanout", "mandatory", true, null, new byte[1]);
        publish("amq.fanout", "key", 2);
        publish("", "q", 1);

        assertThat(channel.messageCount("q")).isEqualTo(5);
        assertCounts(4, 4);
        assertWarns(true);
    }

    @Test
    void aTransactionAndADeadLetterAreCountedOnceBesideAnotherSubscriber() throws Exception {
        join("fanout", Map.of());
        subscribeBesideTheRing();
        channel.queueDeclare("source", true, false, false, Map.of("x-dead-letter-exchange", "amq.fanout"));
        channel.txSelect();
        channel.basicPublish("amq.fanout", "rolled back", null, new byte[1]);
        channel.txRollback();

        channel.basicPublish("amq.fanout", "committed", null, new byte[1]);
        channel.basicPublish(
                "", "source", new AMQP.BasicProperties.Builder().expiration("0").build(), new byte[1]);
        channel.txCommit();

        await().until(() -> channel.messageCount("q") == 2);
        assertCounts(2, 2);
    }

    @Test
    void ofTwoRingsBehindOneExchangeOnlyTheOneWithoutAQueueCounts() throws Exception {
        join("fanout", Map.of());
        channel.exchangeDeclare("other", RING);
        channel.exchangeBind("amq.fanout", "other", "1");
        channel.queueBind("q", "amq.fanout", "");
        channel.exchangeBind("events", "amq.topic", "#");
        channel.exchangeBind("other", "amq.topic", "#");

        publish("amq.topic", "key", 3);

        assertCounts(3, 3);
        assertThat(api.get("rings/%2F/other").json().path("unroutable").asInt(-1))
                .isZero();
        assertThat(run("ring check other")).contains("other is sound");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"the same queue", "an exchange that it has passed", "a second, empty exchange", "a long chain"})
    void aBranchThatReachesAQueueIsNotCountedIfItHas(String shape) throws Exception {
        join("fanout", Map.of());
        subscribeBesideTheRing();
        switch (shape) {
            case "the same queue" -> channel.queueBind("q", "worker", "");
            case "an exchange that it has passed" -> channel.exchangeBind("amq.fanout", "worker", "");
            case "a second, empty exchange" -> {
                channel.exchangeBind("amq.direct", "worker", "");
                channel.queueBind("q", "worker", "");
                channel.exchangeBind("amq.topic", "worker", "");
            }
            default -> {
                for (int i = 0; i < 12; i++) {
                    channel.exchangeDeclare("link-" + i, "fanout");
                    channel.exchangeBind("link-" + i, i == 0 ? "worker" : "link-" + (i - 1), "");
                }
                channel.queueBind("q", "link-11", "");
            }
        }

        publish("amq.fanout", "key", 2);

        assertCounts(0, 0);
        assertWarns(false);
    }

    @Test
    void aBranchThatOnlyLeadsBackToItsRingIsCounted() throws Exception {
        join("fanout", Map.of());
        channel.exchangeBind("events", "worker", "");
        subscribeBesideTheRing();

        publish("amq.fanout", "key", 1);

        assertCounts(1, 1);
    }

    @Test
    void aMandatoryMessageIsReturnedAndCountedButNotDropped() throws Exception {
        join("fanout", Map.of());
        AtomicInteger returned = new AtomicInteger();
        channel.addReturnListener(message -> returned.incrementAndGet());

        channel.basicPublish("events", "key", true, null, new byte[1]);

        await().until(() -> returned.get() == 1);
        assertCounts(1, 0);
        assertWarns(true, false);
    }

    @Test
    void aRepairedExchangeThatLosesItsQueueAgainFailsTheChecksOnlyAfterANewDrop() throws Exception {
        join("fanout", Map.of());
        publish("events", "key", 1);
        channel.queueBind("q", "worker", "");
        assertDrops(false);

        channel.queueUnbind("q", "worker", "");

        assertDrops(false);
        publish("events", "key", 1);
        assertDrops(true);
    }

    @Test
    void anEmptyRingFailsTheChecksFromItsFirstDropUntilItHasAQueue() throws Exception {
        assertDrops(false);
        channel.basicPublish("events", "returned", true, null, new byte[1]);
        publish("", "q", 1);
        assertDrops(false);

        publish("events", "key", 1);

        assertDrops(true);
        assertThat(run("ring check events", 1)).contains("but it drops messages", "it has no destinations");
        assertThat(run("ring list")).containsPattern("\nevents .*  critical: unroutable\n");
        channel.queueBind("q", "events", "1");
        channel.queuePurge("q");
        assertDrops(false);
        channel.queueUnbind("q", "events", "1");
        assertDrops(false);
    }

    @Test
    void anEmptyRingDropsNothingWhileItsAlternateExchangeHasAQueue() throws Exception {
        channel.exchangeDelete("events");
        channel.exchangeDeclare("events", RING, false, false, Map.of("alternate-exchange", "amq.fanout"));
        publish("events", "key", 1);
        assertDrops(true);

        channel.queueBind("q", "amq.fanout", "");
        publish("events", "key", 1);

        assertDrops(false);
    }

    @Test
    void anEmptyRingDropsAMessageThatAnotherSubscriberGets() throws Exception {
        subscribeBesideTheRing();

        publish("amq.fanout", "key", 1);

        assertDrops(true);
    }

    @Test
    void anEmptyRingDropsADelayedMessage() throws Exception {
        channel.exchangeDeclare("later", "x-delayed-message", true, false, Map.of("x-delayed-type", "fanout"));
        channel.exchangeBind("events", "later", "");

        channel.basicPublish(
                "later",
                "key",
                new AMQP.BasicProperties.Builder().headers(Map.of("x-delay", 1)).build(),
                new byte[1]);

        await().untilAsserted(() -> assertDrops(true));
    }

    @Test
    void thePreviewsOfAChangeAndOfARevertSayThatTheRingWillBeEmpty() throws Exception {
        channel.queueBind("q", "events", "2");
        String warning = "the ring will be empty";

        assertThat(run("ring preview events q=1")).doesNotContain(warning);
        assertThat(List.of(
                        run("ring preview events q=0"),
                        run("ring revert events --dry-run"),
                        api.post("rings/%2F/events/preview", "{\"weights\": {\"q\": 0}}")
                                .expect(200)
                                .json()
                                .path("warnings")
                                .toString(),
                        api.get("rings/%2F/events/history/1/revert")
                                .expect(200)
                                .json()
                                .path("warnings")
                                .toString()))
                .allSatisfy(preview -> assertThat(preview).contains(warning));
    }

    @Test
    void aTransactionCountsOnlyWhenItCommits() throws Exception {
        join("fanout", Map.of());
        channel.txSelect();
        channel.basicPublish("events", "rolled back", null, new byte[1]);
        channel.txRollback();
        channel.basicPublish("events", "committed", null, new byte[1]);
        channel.basicPublish("", "q", null, new byte[1]);
        channel.txCommit();

        assertCounts(1, 1);
    }

    @Test
    void aDeadLetterIsCountedAndKeepsItsOwnReasonForTheDrop() throws Exception {
        join("fanout", Map.of());
        channel.queueDeclare("source", true, false, false, Map.of("x-dead-letter-exchange", "events"));

        channel.basicPublish(
                "", "source", new AMQP.BasicProperties.Builder().expiration("0").build(), new byte[1]);

        await().untilAsserted(() -> assertCounts(1, 0));
        assertWarns(true);
    }

    @Test
    void onlyAUserWhoMayReadTheRingSeesTheRoutingKey() throws Exception {
        join("fanout", Map.of());
        publish("events", "secret", 1);
        api.put("users/watcher", "{\"password\":\"p\",\"tags\":\"monitoring\"}").expect(201);

        assertThat(ring().path("warnings").toString()).contains("routing key 'secret'");
        assertThat(api.as("watcher", "p").get("rings/%2F/events").json().toString())
                .contains("has led 1 message to no queue")
                .doesNotContain("secret");
    }
}
