package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.leader.LeaderConsumers;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The members of an elastic queue consume through routers. */
@Tag("slow")
class ElasticRouterTest extends RouterScenario {
    private static final int KEYS = 40;

    private record Received(Channel member, String key, int round, long tag, long assignment) {}

    private final List<Received> received = new CopyOnWriteArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"quorum", "classic"})
    void membersKeepTheirKeysAndUnsettledDeliveriesWhenTheQueueMovesToAnotherNode(String type) throws Exception {
        Map<String, Object> arguments =
                Map.of("x-queue-type", type, "x-elastic", true, "x-hash-header", "key", "x-elastic-buckets", 65_536);
        channel(node).queueDeclare(type, true, false, false, arguments);
        Channel leaving = join(router, type, arguments);
        Channel staying = join(otherRouter, type, arguments);
        Channel publisher = channel(router);
        publish(publisher, type, 0);
        await().until(() -> received.size() == KEYS);
        Map<String, Channel> owners = members(0);
        assertThat(owners).containsValues(leaving, staying);

        Broker next = nodes.get(1).running().node().broker();
        Command change = type.equals("quorum")
                ? new Command.TransferLead("/", type, next.incarnation().node())
                : new Command.MoveQueue("/", type, next.incarnation().node());
        await().ignoreExceptions().until(() -> {
            next.commands().administer(List.of(change)).join(); // The command is refused until the replica is in sync.
            return true;
        });
        await().until(() -> next.queues().runs(next.catalog().vhost("/").queue(type)));
        publish(publisher, type, 1);
        publish(publisher, type, 2);
        assertThat(publisher.messageCount(type)).isEqualTo(2 * KEYS);
        acknowledge(0, leaving, staying);
        await().until(() -> received.size() == 2 * KEYS);
        assertThat(members(1)).isEqualTo(owners);
        assertThat(LeaderConsumers.concurrencies(next, type)).containsExactly(KEYS, KEYS);

        leaving.basicCancel("member");
        acknowledge(1, staying);
        long moved = owners.values().stream().filter(leaving::equals).count();
        await().until(() -> received.size() == 3 * KEYS - moved);
        assertThat(publisher.messageCount(type)).isEqualTo(moved);
        acknowledge(1, leaving);
        await().until(() -> received.size() == 3 * KEYS);
        assertThat(members(2).values()).hasSize(KEYS).containsOnly(staying);
        owners.forEach((key, owner) -> assertThat(received.stream()
                        .filter(one -> one.key.equals(key))
                        .map(Received::assignment)
                        .distinct())
                .as("one number for each leader and member of %s", key)
                .isSorted()
                .hasSize(owner.equals(leaving) ? 3 : 2));
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorum", "classic"})
    void aMessageThatIsResentThroughAnotherRouterOrNodeIsStoredOnce(String type) throws Exception {
        String queue = "resent-" + type;
        Map<String, Object> arguments =
                Map.of("x-queue-type", type, "x-elastic", true, "x-deduplication-window", 600_000);
        for (JumpMq at : List.of(router, otherRouter, nodes.get(1), node)) {
            Channel channel = channel(at);
            channel.queueDeclare(queue, true, false, false, arguments);
            channel.basicPublish(
                    "",
                    queue,
                    new AMQP.BasicProperties.Builder().messageId("id").build(),
                    new byte[1]);
            channel.waitForConfirmsOrDie();

            assertThat(channel.messageCount(queue)).isEqualTo(1);
        }
    }

    private Channel join(JumpMq at, String queue, Map<String, Object> arguments) throws Exception {
        Channel channel = channel(at);
        // The reply to this declaration also brings a router's copy of the catalog up to date.
        channel.queueDeclare(queue, true, false, false, arguments);
        channel.basicConsume(
                queue,
                false,
                "member",
                false,
                false,
                Map.of("x-assignment-headers", true, "x-concurrency", KEYS),
                (tag, delivery) -> received.add(new Received(
                        channel,
                        delivery.getProperties().getHeaders().get("key").toString(),
                        Integer.parseInt(new String(delivery.getBody(), UTF_8)),
                        delivery.getEnvelope().getDeliveryTag(),
                        (Long) delivery.getProperties().getHeaders().get("x-assignment"))),
                tag -> {});
        return channel;
    }

    private static void publish(Channel publisher, String queue, int round) throws Exception {
        for (int key = 0; key < KEYS; key++) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .headers(Map.of("key", "k" + key))
                    .build();
            publisher.basicPublish(
                    "", queue, properties, Integer.toString(round).getBytes(UTF_8));
        }
        publisher.waitForConfirmsOrDie();
    }

    private Map<String, Channel> members(int round) {
        return received.stream()
                .filter(one -> one.round == round)
                .collect(Collectors.toMap(Received::key, Received::member));
    }

    private void acknowledge(int round, Channel... members) throws IOException {
        for (Received one : received) {
            if (one.round == round && List.of(members).contains(one.member)) {
                one.member.basicAck(one.tag, false);
            }
        }
    }
}
