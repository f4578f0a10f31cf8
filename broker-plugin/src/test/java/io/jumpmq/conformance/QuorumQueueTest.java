package io.jumpmq.conformance;

import static io.jumpmq.conformance.BrokerUnderTest.await;
import static io.jumpmq.conformance.BrokerUnderTest.bytes;
import static io.jumpmq.conformance.BrokerUnderTest.next;
import static io.jumpmq.conformance.BrokerUnderTest.take;
import static io.jumpmq.conformance.BrokerUnderTest.unique;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.testing.Timeouts;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The rules in which quorum queues differ from classic ones. */
class QuorumQueueTest {
    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    private String quorum(Object... more) throws Exception {
        Map<String, Object> arguments = new HashMap<>();
        arguments.put("x-queue-type", "quorum");
        for (int i = 0; i < more.length; i += 2) {
            arguments.put((String) more[i], more[i + 1]);
        }
        return broker.channel()
                .queueDeclare(broker.newQueueName(), true, false, false, arguments)
                .getQueue();
    }

    @Test
    void messagesArePublishedAndDelivered() throws Exception {
        String queue = quorum();
        broker.channel().confirmSelect();
        broker.publish(queue, "1", "2", "3");
        broker.channel().waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(broker.drain(queue, 3)).containsExactly("1", "2", "3");
    }

    @Test
    @EnabledIf("io.jumpmq.conformance.TestedBroker#isCluster")
    void onAClusterAQuorumQueueHasThreeReplicasInSync() throws Exception {
        URL document = URI.create(TestedBroker.managementUri() + "/api/queues/%2F/" + quorum())
                .toURL();
        await().ignoreExceptions().untilAsserted(() -> {
            URLConnection api = document.openConnection();
            api.setRequestProperty(
                    "Authorization", "Basic " + Base64.getEncoder().encodeToString(bytes("guest:guest")));
            assertThat(new ObjectMapper().readTree(api.getInputStream()).path("in_sync"))
                    .hasSize(3);
        });
    }

    @Test
    void aQuorumQueueMustBeDurableAndNotExclusive() throws Exception {
        String queue = unique("q");
        Map<String, Object> arguments = Map.of("x-queue-type", "quorum");
        String refused =
                "channel 406 PRECONDITION_FAILED - invalid property '%s' for queue '" + queue + "' in vhost '/'";
        assertThat(broker.reply(c -> c.queueDeclare(queue, false, false, false, arguments)))
                .isEqualTo(refused.formatted("non-durable"));
        assertThat(broker.reply(c -> c.queueDeclare(queue, true, true, false, arguments)))
                .isEqualTo(refused.formatted("exclusive-owner"));
        assertThat(broker.reply(c -> c.queueDeclare(queue, true, false, true, arguments)))
                .isEqualTo(refused.formatted("auto-delete"));
    }

    @Test
    void requeuesAreCounted() throws Exception {
        String queue = quorum();
        broker.publish(queue, "m");
        Channel channel = broker.channel();
        GetResponse first = next(channel, queue, false);
        assertThat(first.getProps().getHeaders())
                .isEqualTo(TestedBroker.expected(Map.of("x-delivery-count", 0L), null));
        channel.basicReject(first.getEnvelope().getDeliveryTag(), true);
        GetResponse second = next(channel, queue, false);
        assertThat(second.getProps().getHeaders()).containsEntry("x-delivery-count", 1L);
        assertThat(second.getEnvelope().isRedeliver()).isTrue();
    }

    @Test
    void aMessageBeyondTheDeliveryLimitIsDeadLettered() throws Exception {
        String dead = broker.queue();
        String queue = quorum("x-delivery-limit", 2, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead);
        broker.publish(queue, "poison");
        Channel channel = broker.channel();
        for (int i = 0; i < 3; i++) {
            channel.basicReject(take(channel, queue), true);
        }
        GetResponse response = broker.next(dead);
        assertThat(response.getProps().getHeaders().get("x-first-death-reason")).hasToString("delivery_limit");
        await().until(() -> channel.messageCount(queue) == 0);
    }

    @Test
    void aNegativeDeliveryLimitMeansUnlimited() throws Exception {
        String queue = quorum("x-delivery-limit", -1);
        broker.publish(queue, "m");
        Channel channel = broker.channel();
        for (int i = 0; i < 25; i++) {
            channel.basicReject(take(channel, queue), true);
        }
        assertThat(next(channel, queue, true).getProps().getHeaders()).containsEntry("x-delivery-count", 25L);
    }

    @Test
    void twoHighPriorityMessagesAreDeliveredForEachNormalOne() throws Exception {
        String queue = quorum();
        Channel channel = broker.channel();
        channel.confirmSelect();
        for (String body : List.of("n1", "n2", "n3", "u1", "u2", "u3", "u4")) {
            AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                    .priority(body.startsWith("u") ? 5 : 4)
                    .build();
            channel.basicPublish("", queue, properties, BrokerUnderTest.bytes(body));
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(broker.drain(queue, 7)).containsExactly("u1", "u2", "n1", "u3", "u4", "n2", "n3");
    }

    @Test
    void aQuorumQueueRefusesAChannelWidePrefetch() throws Exception {
        String queue = quorum();
        assertThat(broker.reply(c -> {
                    c.basicQos(1, true);
                    Inbox.of(c, queue);
                }))
                .isEqualTo("connection 540 NOT_IMPLEMENTED - queue '" + queue
                        + "' in vhost '/' does not support global qos");
    }
}
