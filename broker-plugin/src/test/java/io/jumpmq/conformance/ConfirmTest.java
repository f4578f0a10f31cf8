package io.jumpmq.conformance;

import static io.jumpmq.conformance.BrokerUnderTest.await;
import static io.jumpmq.conformance.BrokerUnderTest.bytes;
import static io.jumpmq.conformance.BrokerUnderTest.unique;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.testing.Timeouts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Publisher confirms report which messages the broker has accepted, and which it has not. */
class ConfirmTest {

    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    /** Records the confirms and returns of a channel in their order. */
    private static List<String> eventsOf(Channel channel) {
        List<String> events = new CopyOnWriteArrayList<>();
        channel.addReturnListener(returned -> events.add("return " + returned.getReplyCode() + " "
                + returned.getReplyText() + " " + returned.getExchange() + " " + returned.getRoutingKey() + " "
                + BrokerUnderTest.text(returned.getBody())));
        channel.addConfirmListener(
                (tag, multiple) -> events.add("ack " + tag), (tag, multiple) -> events.add("nack " + tag));
        return events;
    }

    @Test
    void everyPublishIsConfirmed() throws Exception {
        String queue = broker.queue();
        Channel channel = broker.channel();
        channel.confirmSelect();
        for (int i = 0; i < 1_000; i++) {
            channel.basicPublish("", i % 2 == 0 ? queue : unique("nowhere"), null, new byte[10]);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(channel.queueDeclarePassive(queue).getMessageCount()).isEqualTo(500);
    }

    @Test
    void persistentMessagesOfDurableQueuesAreConfirmed() throws Exception {
        Channel channel = broker.channel();
        String queue = channel.queueDeclare(broker.newQueueName(), true, false, false, null)
                .getQueue();
        channel.confirmSelect();
        for (int i = 0; i < 100; i++) {
            channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, new byte[10]);
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(channel.messageCount(queue)).isEqualTo(100);
    }

    @Test
    void sequenceNumbersCountFromOne() throws Exception {
        Channel channel = broker.channel();
        String queue = broker.queue();
        channel.basicPublish("", queue, null, bytes("before"));
        channel.confirmSelect();
        List<String> events = eventsOf(channel);
        for (int i = 1; i <= 3; i++) {
            assertThat(channel.getNextPublishSeqNo()).isEqualTo(i);
            channel.basicPublish("", queue, null, bytes("after"));
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        }
        assertThat(events).containsExactly("ack 1", "ack 2", "ack 3");
    }

    @Test
    void aSecondConfirmSelectChangesNothing() throws Exception {
        Channel channel = broker.channel();
        String queue = broker.queue();
        channel.confirmSelect();
        List<String> events = eventsOf(channel);
        channel.basicPublish("", queue, null, bytes("one"));
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        channel.confirmSelect();
        channel.basicPublish("", queue, null, bytes("two"));
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(events).containsExactly("ack 1", "ack 2");
    }

    @Test
    void anUnroutableMandatoryMessageIsReturnedBeforeItsConfirm() throws Exception {
        Channel channel = broker.channel();
        channel.confirmSelect();
        List<String> events = eventsOf(channel);
        String nowhere = unique("nowhere");
        channel.basicPublish("amq.direct", nowhere, true, null, bytes("body"));
        await().until(() -> events.size() == 2);
        assertThat(events).containsExactly("return 312 NO_ROUTE amq.direct " + nowhere + " body", "ack 1");
    }

    @Test
    void onlyMandatoryMessagesAreReturned() throws Exception {
        Channel channel = broker.channel();
        channel.confirmSelect();
        List<String> events = eventsOf(channel);
        String queue = broker.queue();
        channel.basicPublish("", unique("nowhere"), false, null, bytes("lost"));
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        channel.basicPublish("", queue, true, null, bytes("routed"));
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(events).containsExactly("ack 1", "ack 2");
    }

    @Test
    void aMessageRoutedToSeveralQueuesGetsOneConfirm() throws Exception {
        String exchange = broker.exchange("fanout");
        List<String> queues = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            queues.add(broker.bound(exchange, ""));
        }
        Channel channel = broker.channel();
        channel.confirmSelect();
        List<String> events = eventsOf(channel);
        channel.basicPublish(exchange, "", null, bytes("all"));
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(events).containsExactly("ack 1");
        for (String queue : queues) {
            assertThat(channel.messageCount(queue)).isOne();
        }
    }

    @Test
    void aConfirmedMessageIsVisibleToEveryConnection() throws Exception {
        String queue = broker.sharedQueue(Map.of());
        Channel other = broker.connect().createChannel();
        broker.channel().confirmSelect();
        for (int i = 0; i < 50; i++) {
            broker.publish(queue, "m");
            broker.channel().waitForConfirmsOrDie(Timeouts.MILLIS);
            assertThat(other.basicGet(queue, true)).isNotNull();
        }
    }

    @Test
    void aFullQueueRefusesWithANack() throws Exception {
        String queue = broker.queue(Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        Channel channel = broker.channel();
        channel.confirmSelect();
        List<String> events = eventsOf(channel);
        for (int i = 1; i <= 3; i++) {
            assertThat(broker.confirmed("", queue, String.valueOf(i))).isEqualTo(i == 1);
        }
        assertThat(events).containsExactly("ack 1", "nack 2", "nack 3");
        assertThat(broker.drain(queue)).containsExactly("1");
    }

    @Test
    void oneQueueThatRefusesIsEnoughForANack() throws Exception {
        String exchange = broker.exchange("fanout");
        String full = broker.queue(Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        broker.channel().queueBind(full, exchange, "");
        String roomy = broker.bound(exchange, "");
        assertThat(broker.confirmed(exchange, "", "1")).isTrue();
        assertThat(broker.confirmed(exchange, "", "2")).isFalse();
        assertThat(broker.drain(full)).containsExactly("1");
        assertThat(broker.drain(roomy)).containsExactly("1", "2");
    }

    @Test
    void messagesThatExpireAtOnceAreConfirmed() throws Exception {
        String queue = broker.queue(Map.of("x-message-ttl", 0));
        Channel channel = broker.channel();
        channel.confirmSelect();
        broker.publish(queue, "1", "2", "3");
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(channel.messageCount(queue)).isZero();
    }

    @Test
    void messagesThatMakeAFullQueueDropItsHeadAreConfirmed() throws Exception {
        String queue = broker.queue(Map.of("x-max-length", 1));
        broker.channel().confirmSelect();
        broker.publish(queue, "1", "2", "3");
        broker.channel().waitForConfirmsOrDie(Timeouts.MILLIS);
        assertThat(broker.drain(queue)).containsExactly("3");
    }

    @Test
    void deletingAQueueLeavesNothingUnconfirmed() throws Exception {
        Channel channel = broker.channel();
        channel.confirmSelect();
        Channel other = broker.anotherChannel();
        for (int round = 0; round < 10; round++) {
            String queue = broker.queue();
            for (int i = 0; i < 50; i++) {
                broker.publish(queue, "m");
            }
            other.queueDelete(queue);
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        }
    }

    @Test
    void publishingToAMissingExchangeClosesTheChannel() throws Exception {
        String exchange = unique("none");
        assertThat(broker.reply(c -> {
                    c.confirmSelect();
                    c.basicPublish(exchange, "k", null, new byte[1]);
                }))
                .isEqualTo("channel 404 NOT_FOUND - no exchange '" + exchange + "' in vhost '/'");
    }

    @Test
    void confirmsAndTransactionsExcludeEachOther() throws Exception {
        assertThat(broker.reply(c -> {
                    c.txSelect();
                    c.confirmSelect();
                }))
                .isEqualTo("channel 406 PRECONDITION_FAILED - cannot switch from tx to confirm mode");
        assertThat(broker.reply(c -> {
                    c.confirmSelect();
                    c.txSelect();
                }))
                .isEqualTo("channel 406 PRECONDITION_FAILED - cannot switch from confirm to tx mode");
    }
}
