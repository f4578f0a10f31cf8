package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code ring set --wait-drained} on a single node. The exchange {@code x} starts with the queue {@code old} alone. */
class WaitDrainedTest {
    private static final JumpMq BROKER =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).threads(2).start();

    private Connection connection;
    private Channel channel;

    @BeforeEach
    void declare() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(BROKER.uri());
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.exchangeDeclare("x", "x-consistent-hash");
        channel.queueDeclare("old", true, false, false, null);
        channel.queueDeclare("new", true, false, false, null);
        channel.queueBind("old", "x", "1");
    }

    @AfterEach
    void delete() throws Exception {
        channel.exchangeDelete("x");
        channel.queueDelete("old");
        channel.queueDelete("new");
        connection.close();
    }

    @AfterAll
    static void stop() {
        BROKER.close();
    }

    /**
     * Runs {@code ring set --wait-drained} with a timeout of 0, so that it checks only once whether the queues are
     * drained.
     */
    static CommandLineRun setAndCheck(JumpMq at, String exchange, String... arguments) {
        Stream<String> fixed = Stream.of(
                "ring",
                "set",
                exchange,
                "--yes",
                "--wait-drained",
                "--uri",
                "http://127.0.0.1:" + at.managementPort(),
                "--drain-timeout",
                "0");
        return CommandLineRun.of(Stream.concat(fixed, Stream.of(arguments)).toArray(String[]::new));
    }

    private static CommandLineRun replaceOld() {
        return setAndCheck(BROKER, "x", "old=0", "new=1");
    }

    private void publish(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            channel.basicPublish("x", "key-" + i, null, new byte[0]);
        }
        channel.waitForConfirmsOrDie();
    }

    private void ack(GetResponse message) throws Exception {
        channel.basicAck(message.getEnvelope().getDeliveryTag(), false);
        channel.messageCount("old"); // This request reaches the queue after the acknowledgement.
    }

    @Test
    void readyAndUnacknowledgedMessagesCountAndRepeatingTheCommandKeepsWaiting() throws Exception {
        publish(2);

        CommandLineRun ready = replaceOld();
        publish(5);
        GetResponse first = channel.basicGet("old", false);
        ack(channel.basicGet("old", false));
        CommandLineRun unacknowledged = replaceOld();
        ack(first);
        CommandLineRun drained = replaceOld();

        assertThat(ready.code()).isEqualTo(1);
        assertThat(ready.err()).contains("timed out", "up to 2 in queue old", "The change is in effect");
        assertThat(unacknowledged.code()).isEqualTo(1);
        assertThat(unacknowledged.err()).contains("up to 1 in queue old");
        assertThat(drained.code()).as(drained.err()).isZero();
        assertThat(drained.out()).contains("Drained", "before epoch 3");
        assertThat(channel.messageCount("new")).isEqualTo(5);
    }

    @Test
    void aQueueThatKeepsSomeKeysIsDrainedAlthoughItHasNewerMessages() throws Exception {
        Api api = Api.of(BROKER);
        // The count is an upper bound, which on an ordered ring includes the queue's records of the change.
        channel.exchangeDelete("x");
        channel.exchangeDeclare("x", "x-consistent-hash", false, false, Map.of("x-ordered", false));
        channel.queueBind("old", "x", "1");
        publish(1);
        channel.queueBind("new", "x", "1");
        String marks = api.get("rings/%2F/x/history/2/marks").expect(200).text();
        publish(20);

        assertThat(api.post("rings/%2F/x/drained", marks).json()).isEqualTo(Api.json("""
                        {"drained": false, "queues": [{"name": "old", "state": "draining", "messages": 1}]}"""));
        ack(channel.basicGet("old", false));

        assertThat(api.post("rings/%2F/x/drained", marks).json().path("drained").asBoolean())
                .isTrue();
        assertThat(channel.messageCount("old")).isPositive();
    }

    @Test
    void aDeletedQueueCountsAsDrainedButANewQueueWithItsNameDoesNot() throws Exception {
        Api api = Api.of(BROKER);
        publish(3);
        replaceOld();
        String marks = api.get("rings/%2F/x/history/3/marks").expect(200).text();

        channel.queueDelete("old");
        assertThat(api.post("rings/%2F/x/drained", marks).text()).contains("\"deleted\"", "\"drained\":true");
        channel.queueDeclare("old", true, false, false, null);
        assertThat(api.post("rings/%2F/x/drained", marks).text()).contains("mark_outdated", "\"drained\":false");
    }

    @Test
    void aTransactionThatCommitsAfterTheChangeGoesToTheNewQueue() throws Exception {
        Channel transaction = connection.createChannel();
        transaction.txSelect();
        transaction.basicPublish("x", "key", null, new byte[0]);
        transaction.messageCount("old");

        assertThat(replaceOld().code()).isZero();
        transaction.txCommit();

        assertThat(channel.messageCount("old")).isZero();
        assertThat(channel.messageCount("new")).isOne();
    }

    @Test
    void waitDrainedIsRefusedBeforeTheRingChangesIfTheDrainCannotBeTracked() throws Exception {
        channel.exchangeBind("amq.fanout", "x", "1");

        CommandLineRun toExchange = setAndCheck(BROKER, "x", "new=1");
        CommandLineRun noHistory = setAndCheck(BROKER, "x", "new=0");

        assertThat(toExchange.code()).isEqualTo(2);
        assertThat(toExchange.err()).contains("exchange amq.fanout would lose keys");
        assertThat(noHistory.code()).isEqualTo(3);
        assertThat(noHistory.err()).contains("has no change to these weights");
        assertThat(Api.of(BROKER).get("rings/%2F/x").json().path("epoch").asInt())
                .isEqualTo(2);
        assertThat(CommandLineRun.of("ring", "set", "--file", "unused", "a=1", "--wait-drained")
                        .err())
                .contains("needs an exchange");
    }

    @Test
    void malformedDrainStatusRequestsAreRefused() {
        Api api = Api.of(BROKER);
        for (String body : new String[] {"{}", "{\"queues\": [{\"name\": \"old\"}]}", "{\"queues\": 1}"}) {
            api.post("rings/%2F/x/drained", body).expect(400);
        }
        api.get("rings/%2F/x/history/9/marks").expect(404);
    }
}
