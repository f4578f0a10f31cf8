package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.Return;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Publishes through a router that has not yet received a catalog change which a node has already confirmed to its
 * client.
 */
@Tag("slow")
class StaleRouterTest extends RouterScenario {
    private static final Map<String, Object> HEADERS = Map.of("colour", "red");
    private static final AMQP.BasicProperties RED =
            new AMQP.BasicProperties.Builder().headers(HEADERS).build();

    /** Declares an exchange and the queues NAME-old and NAME-new, on two nodes. Returns a channel to a node. */
    private Channel declare(String name, String type, Map<String, Object> arguments) throws Exception {
        channel(nodes.get(1)).queueDeclare(name + "-old", true, false, false, null);
        Channel direct = channel(node);
        direct.queueDeclare(name + "-new", true, false, false, null);
        direct.exchangeDeclare(name, type, true, false, arguments);
        return direct;
    }

    /** A channel to the router, which has all changes so far and gets no later one. */
    private Channel staleChannel() throws Exception {
        Channel channel = channel(router);
        // The reply to this declaration brings the router's copy of the catalog up to date.
        channel.exchangeDeclare("latest", "fanout");
        freezeCatalog();
        return channel;
    }

    /** Publishes while the router's catalog is stale, then lets the router catch up, and waits for the confirm. */
    private void publish(Channel stale, String exchange, String key) throws Exception {
        stale.basicPublish(exchange, key, RED, new byte[1]);
        stale.basicQos(0); // A round trip, which ensures that the router has routed the message.
        thaw.complete(null);
        stale.waitForConfirmsOrDie();
    }

    private static void assertHolds(Channel channel, String name, int inOld, int inNew) throws IOException {
        assertThat(List.of(channel.messageCount(name + "-old"), channel.messageCount(name + "-new")))
                .containsExactly((long) inOld, (long) inNew);
    }

    @ParameterizedTest
    @CsvSource({
        "direct, 0",
        "direct, 1",
        "fanout, 0",
        "fanout, 1",
        "topic, 0",
        "topic, 1",
        "headers, 0",
        "headers, 1",
        "x-consistent-hash, 0"
    })
    void aMessageFollowsANewBinding(String type, int oldBindings) throws Exception {
        String name = type + oldBindings;
        Channel direct = declare(name, type, null);
        if (oldBindings > 0) {
            direct.queueBind(name + "-old", name, "1", HEADERS);
        }
        Channel stale = staleChannel();
        direct.queueBind(name + "-new", name, "1", HEADERS);

        publish(stale, name, "1");

        assertHolds(direct, name, oldBindings, 1);
    }

    @Test
    void aMessageFollowsANewBindingOfADownstreamExchange() throws Exception {
        Channel direct = declare("inner", "fanout", null);
        direct.exchangeDeclare("outer", "fanout");
        direct.exchangeBind("inner", "outer", "");
        direct.queueBind("inner-old", "outer", "");
        Channel stale = staleChannel();
        direct.queueBind("inner-new", "inner", "");

        publish(stale, "outer", "");

        assertHolds(direct, "inner", 1, 1);
    }

    @Test
    void aMessageFollowsARemovedBindingToTheAlternateExchange() throws Exception {
        Channel direct = declare("unbound", "fanout", Map.of("alternate-exchange", "fallback"));
        direct.exchangeDeclare("fallback", "fanout");
        direct.queueBind("unbound-new", "fallback", "");
        direct.queueBind("unbound-old", "unbound", "");
        Channel stale = staleChannel();
        direct.queueUnbind("unbound-old", "unbound", "");

        publish(stale, "unbound", "");

        assertHolds(direct, "unbound", 0, 1);
    }

    @Test
    void aMessageReachesANewQueueByTheDefaultExchange() throws Exception {
        Channel stale = staleChannel();
        Channel direct = declare("default", "fanout", null);

        publish(stale, "", "default-new");

        assertHolds(direct, "default", 0, 1);
    }

    @Test
    void aTransactionFollowsABindingThatTheRouterLearnsBeforeTheCommit() throws Exception {
        Channel direct = declare("tx", "fanout", null);
        direct.queueBind("tx-old", "tx", "");
        Channel transaction = staleChannel().getConnection().createChannel();
        transaction.txSelect();
        direct.queueBind("tx-new", "tx", "");
        transaction.basicPublish("tx", "", null, new byte[1]);
        transaction.basicQos(0);
        thaw.complete(null);
        transaction.exchangeDeclare("latest", "fanout");

        transaction.txCommit();

        assertHolds(direct, "tx", 1, 1);
    }

    @Test
    void anUnroutableMessageIsReturnedBeforeItsConfirm() throws Exception {
        Channel channel = channel(router);
        CompletableFuture<Return> returned = new CompletableFuture<>();
        channel.addReturnListener(returned::complete);

        channel.basicPublish("amq.direct", "unbound", true, null, new byte[1]);
        channel.waitForConfirmsOrDie();

        assertThat(returned)
                .isCompletedWithValueMatching(one -> one.getReplyText().equals("NO_ROUTE"));
    }

    @Test
    void anOrderedRingHoldsARoutersMessageBehindAnOlderOneOfItsKey() throws Exception {
        Channel direct = declare("ordered", "x-consistent-hash", Map.of("x-ordered", true));
        direct.queueBind("ordered-old", "ordered", "1");
        Channel stale = staleChannel();
        stale.basicPublish("ordered", "key", null, new byte[1]);
        stale.waitForConfirmsOrDie();
        direct.queueUnbind("ordered-old", "ordered", "1");
        direct.queueBind("ordered-new", "ordered", "1");
        publish(stale, "ordered", "key");
        assertHolds(direct, "ordered", 1, 1);
        assertThat(direct.basicGet("ordered-new", true)).isNull();
        assertThat(direct.basicGet("ordered-old", true)).isNotNull();
        await().until(() -> direct.basicGet("ordered-new", true) != null);
    }

    @Test
    void messagesArriveOnceAndInOrderWhileBindingsKeepChanging() throws Exception {
        Channel direct = declare("churn", "fanout", null);
        direct.queueBind("churn-old", "churn", "");
        Channel channel = channel(router);
        channel.exchangeDeclare("latest", "fanout");
        CompletableFuture<Void> churn = CompletableFuture.runAsync(() -> {
            try {
                for (int i = 0; i < 20; i++) {
                    direct.queueBind("churn-new", "churn", "");
                    direct.queueUnbind("churn-new", "churn", "");
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });

        int published = 0;
        while (!churn.isDone()) {
            for (int i = 0; i < 5; i++) {
                channel.basicPublish(
                        "churn", "", null, Integer.toString(published++).getBytes(UTF_8));
            }
            channel.waitForConfirms();
        }

        churn.join();
        assertThat(drain(direct, "churn-old"))
                .extracting(message -> Integer.parseInt(new String(message.getBody(), UTF_8)))
                .containsExactlyElementsOf(IntStream.range(0, published).boxed().toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void aStaleRouterPutsEachKeyOnItsNewQueueAndInOrder(String type) throws Exception {
        channel(node).queueDeclare(type + "-other", true, false, false, Map.of("x-queue-type", type));
        declareRing(type, type);
        Channel channel = channel(router);
        Channel direct = channel(node);
        freezeCatalog();
        assertThat(run("ring", "set", type, type + "1=9", "--yes").code()).isZero();

        for (int i = 0; i < 400; i++) {
            if (i == 200) {
                // The node has refused the earlier messages, because the router routed them by its outdated ring. This
                // message, for another queue, follows them on the same lane. It must wait neither for them nor for the
                // router's catalog to catch up.
                Channel other = channel.getConnection().createChannel();
                other.confirmSelect();
                other.basicPublish("", type + "-other", MessageProperties.PERSISTENT_BASIC, new byte[1]);
                other.waitForConfirmsOrDie();
                thaw.complete(null);
            }
            channel.basicPublish(
                    type,
                    "key" + i % 40,
                    MessageProperties.PERSISTENT_BASIC,
                    Integer.toString(i).getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();

        Map<String, List<Integer>> byKey = new TreeMap<>();
        for (String queue : List.of(type + "0", type + "1")) {
            for (GetResponse message : drain(direct, queue)) {
                byKey.computeIfAbsent(message.getEnvelope().getRoutingKey() + " " + queue, key -> new ArrayList<>())
                        .add(Integer.parseInt(new String(message.getBody(), UTF_8)));
            }
        }
        List<String> locate = new ArrayList<>(List.of("ring", "locate", type));
        IntStream.range(0, 40).forEach(i -> locate.add("key" + i));
        assertThat(byKey.keySet())
                .containsExactlyInAnyOrderElementsOf(run(locate.toArray(String[]::new))
                        .out()
                        .lines()
                        .map(line -> line.replaceAll("\t.*\t", " "))
                        .toList());
        assertThat(byKey.values())
                .allSatisfy(numbers -> assertThat(numbers).hasSize(10).isSorted());
    }
}
