package io.jumpmq.conformance;

import static io.jumpmq.conformance.BrokerUnderTest.await;
import static io.jumpmq.conformance.BrokerUnderTest.bytes;
import static io.jumpmq.conformance.BrokerUnderTest.next;
import static io.jumpmq.conformance.BrokerUnderTest.reply;
import static io.jumpmq.conformance.BrokerUnderTest.replyTo;
import static io.jumpmq.conformance.BrokerUnderTest.take;
import static io.jumpmq.conformance.BrokerUnderTest.unique;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction's publishes and settlements take effect when it commits. */
class TransactionTest {
    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    private Channel transactional() throws Exception {
        Channel channel = broker.anotherChannel();
        channel.txSelect();
        return channel;
    }

    private static void publish(Channel channel, String queue, String body) throws Exception {
        channel.basicPublish("", queue, null, bytes(body));
    }

    @Test
    void publishedMessagesArriveAfterTheCommit() throws Exception {
        String queue = broker.queue();
        Channel channel = transactional();
        publish(channel, queue, "1");
        publish(channel, queue, "2");
        assertThat(channel.messageCount(queue)).isZero();
        channel.txCommit();
        assertThat(broker.drain(queue)).containsExactly("1", "2");
    }

    @Test
    void aMessageIsRoutedAtThePublishAndNotAtTheCommit() throws Exception {
        String exchange = broker.exchange("fanout");
        String queue = broker.bound(exchange, "");
        Channel channel = transactional();
        channel.basicPublish(exchange, "", null, bytes("1"));
        // Once this is answered, the broker has processed the publish.
        assertThat(channel.messageCount(queue)).isZero();
        broker.channel().exchangeDelete(exchange);
        channel.txCommit();
        assertThat(broker.drain(queue, 1)).containsExactly("1");
    }

    @Test
    void aQueueThatIsGoneAtTheCommitGetsNothing() throws Exception {
        String exchange = broker.exchange("fanout");
        String gone = broker.bound(exchange, "");
        String queue = broker.bound(exchange, "");
        Channel channel = transactional();
        channel.basicPublish(exchange, "", null, bytes("1"));
        channel.messageCount(queue);
        broker.channel().queueDelete(gone);
        if (TestedBroker.isRabbitMq()) {
            assertThat(BrokerUnderTest.replyTo(channel::txCommit))
                    .startsWith("connection 506 RESOURCE_ERROR - failed to deliver message");
        } else {
            channel.txCommit();
            assertThat(broker.drain(queue, 1)).containsExactly("1");
        }
    }

    @Test
    void aMissingExchangeIsReportedAtThePublish() throws Exception {
        Channel channel = transactional();
        assertThat(reply(channel, asked -> asked.basicPublish("none", "", null, bytes("1"))))
                .isEqualTo("channel 404 NOT_FOUND - no exchange 'none' in vhost '/'");
    }

    @Test
    void aRollbackDiscardsPublishedMessages() throws Exception {
        String queue = broker.queue();
        Channel channel = transactional();
        publish(channel, queue, "1");
        channel.txRollback();
        publish(channel, queue, "2");
        channel.txCommit();
        assertThat(broker.drain(queue)).containsExactly("2");
    }

    @Test
    void closingTheChannelRollsBack() throws Exception {
        String queue = broker.queue();
        Channel channel = transactional();
        publish(channel, queue, "1");
        channel.close();
        assertThat(broker.drain(queue)).isEmpty();
    }

    @Test
    void acknowledgementsTakeEffectAtTheCommit() throws Exception {
        String queue = broker.queue();
        broker.publish(queue, "1", "2");
        Channel channel = transactional();
        channel.basicAck(take(channel, queue), false);
        channel.txCommit();
        channel.basicAck(take(channel, queue), false);
        channel.close();
        assertThat(broker.drain(queue, 1)).containsExactly("2");
    }

    @Test
    void aRolledBackAcknowledgementCanBeSentAgain() throws Exception {
        String queue = broker.queue();
        broker.publish(queue, "1", "2");
        Channel channel = transactional();
        long one = take(channel, queue);
        long two = take(channel, queue);
        channel.basicAck(two, true);
        channel.txRollback();
        channel.basicAck(one, false);
        channel.txCommit();
        channel.close();
        assertThat(broker.drain(queue, 1)).containsExactly("2");
        assertThat(broker.drain(queue)).isEmpty();
    }

    @Test
    void aRollbackRequeuesNothing() throws Exception {
        String queue = broker.queue();
        broker.publish(queue, "1");
        Channel channel = transactional();
        take(channel, queue);
        channel.txRollback();
        assertThat(channel.basicGet(queue, true)).isNull();
    }

    @Test
    void requeuesTakeEffectAtTheCommit() throws Exception {
        String queue = broker.queue();
        broker.publish(queue, "1", "2", "3");
        Channel channel = transactional();
        channel.basicReject(take(channel, queue), true);
        channel.basicNack(take(channel, queue), false, true);
        take(channel, queue);
        assertThat(channel.messageCount(queue)).isZero();
        channel.txCommit();
        assertThat(broker.drain(queue, 2)).containsExactly("1", "2");
    }

    @Test
    void rejectionsTakeEffectAtTheCommit() throws Exception {
        String dead = broker.queue();
        String queue = broker.queue(Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead));
        broker.publish(queue, "1", "2");
        Channel channel = transactional();
        channel.basicReject(take(channel, queue), false);
        channel.txRollback();
        channel.basicNack(take(channel, queue), false, false);
        channel.txCommit();
        assertThat(broker.drain(dead, 1)).containsExactly("2");
        assertThat(broker.drain(dead)).isEmpty();
    }

    @Test
    void aTagCanBeSettledOnlyOnceInATransaction() throws Exception {
        String queue = broker.queue();
        broker.publish(queue, "1");
        Channel channel = transactional();
        long tag = take(channel, queue);
        channel.basicAck(tag, false);
        assertThat(reply(channel, c -> c.basicAck(tag, false)))
                .isEqualTo("channel 406 PRECONDITION_FAILED - unknown delivery tag 1");
        assertThat(broker.drain(queue, 1)).containsExactly("1");
    }

    @Test
    void anUnknownTagEndsTheChannelBeforeTheCommit() throws Exception {
        Channel channel = transactional();
        assertThat(reply(channel, c -> c.basicAck(7, false)))
                .isEqualTo("channel 406 PRECONDITION_FAILED - unknown delivery tag 7");
    }

    @Test
    void anUnknownExchangeEndsTheChannelBeforeTheCommit() throws Exception {
        String exchange = unique("none");
        Channel channel = transactional();
        assertThat(reply(channel, c -> c.basicPublish(exchange, "", null, new byte[1])))
                .isEqualTo("channel 404 NOT_FOUND - no exchange '" + exchange + "' in vhost '/'");
    }

    @Test
    void prefetchSlotsAreFreedAtTheCommit() throws Exception {
        String queue = broker.queue();
        broker.publish(queue, "1", "2");
        broker.awaitReady(queue, 2);
        Channel channel = transactional();
        channel.basicQos(1);
        Inbox inbox = Inbox.of(channel, queue);
        assertThat(inbox.nextText()).isEqualTo("1");
        channel.basicAck(1, false);
        assertThat(broker.channel().messageCount(queue)).isOne();
        assertThat(inbox.size()).isZero();
        channel.txCommit();
        assertThat(inbox.nextText()).isEqualTo("2");
    }

    @Test
    void aNoAckGetTakesEffectAtOnce() throws Exception {
        String queue = broker.queue();
        broker.publish(queue, "1");
        Channel channel = transactional();
        next(channel, queue, true);
        channel.txRollback();
        channel.close();
        assertThat(broker.drain(queue)).isEmpty();
    }

    @Test
    void unroutableMandatoryMessagesAreReturnedBeforeCommitOk() throws Exception {
        Channel channel = transactional();
        List<String> returned = new CopyOnWriteArrayList<>();
        channel.addReturnListener(message -> returned.add(BrokerUnderTest.text(message.getBody())));
        channel.basicPublish("", unique("nowhere"), true, null, bytes("1"));
        channel.txRollback();
        channel.basicPublish("", unique("nowhere"), true, null, bytes("2"));
        channel.txCommit();
        await().until(() -> !returned.isEmpty());
        assertThat(returned).containsExactly("2");
    }

    @Test
    void manyQueuesHaveTheirMessagesWhenTheCommitIsAnswered() throws Exception {
        String exchange = broker.exchange("fanout");
        List<String> queues =
                List.of(broker.bound(exchange, ""), broker.bound(exchange, ""), broker.bound(exchange, ""));
        Channel channel = transactional();
        for (int i = 0; i < 100; i++) {
            channel.basicPublish(exchange, "", null, new byte[1]);
        }
        channel.txCommit();
        for (String queue : queues) {
            assertThat(broker.channel().messageCount(queue)).isEqualTo(100);
        }
    }

    @Test
    void aQueueThatRefusesMakesTheCommitFail() throws Exception {
        String full = broker.queue(Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        String queue = broker.queue();
        Channel channel = transactional();
        publish(channel, full, "1");
        publish(channel, full, "2");
        publish(channel, queue, "3");
        assertThat(reply(channel, Channel::txCommit))
                .isEqualTo("channel 406 PRECONDITION_FAILED - partial tx completion");
        assertThat(broker.drain(full)).containsExactly("1");
        assertThat(broker.drain(queue)).containsExactly("3");
    }

    @Test
    @JumpMqOnly("RabbitMQ does not promise this")
    void aCommitThatFailsRequeuesItsDeliveriesWithoutCountingAnAttempt() throws Exception {
        String full = broker.queue(Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
        String input = broker.queue(Map.of("x-elastic", true, "x-delivery-limit", 1));
        Channel producer = transactional();
        publish(producer, input, "in");
        producer.txCommit();
        for (int attempt = 0; attempt < 3; attempt++) {
            Channel channel = transactional();
            GetResponse got = await().until(() -> channel.basicGet(input, false), Objects::nonNull);
            publish(channel, full, "out");
            channel.basicAck(got.getEnvelope().getDeliveryTag(), false);
            assertThat(reply(channel, Channel::txCommit)).endsWith("partial tx completion");
        }
        await().until(() -> producer.messageCount(input) == 1);
    }

    @ParameterizedTest(name = "the window exists at the publish: {0}")
    @ValueSource(booleans = {true, false})
    @JumpMqOnly("RabbitMQ has no deduplication window")
    void aRetryIsNoDuplicateInTheQueueThatItsKeyHasAtTheCommit(boolean hasWindowAtPublish) throws Exception {
        Map<String, Object> window = Map.of("x-deduplication-window", 600_000);
        AMQP.BasicProperties id =
                new AMQP.BasicProperties.Builder().messageId("17").build();
        String ring = broker.exchange("x-consistent-hash");
        String plain = broker.bound(ring, "1");
        Channel other = broker.channel();
        String early = hasWindowAtPublish ? broker.queue(window) : null;
        other.basicPublish("", plain, id, new byte[1]);
        Channel channel = transactional();
        GetResponse got = await().until(() -> channel.basicGet(plain, false), Objects::nonNull);
        channel.basicPublish(ring, "key", id, "retry".getBytes(UTF_8));
        channel.basicAck(got.getEnvelope().getDeliveryTag(), false);
        channel.basicQos(0); // A round trip, so that the broker has routed the message.

        String target = early == null ? broker.queue(window) : early;
        try (Connection second = broker.connect()) { // It holds no delivery, so its message leaves an id.
            Channel first = second.createChannel();
            first.confirmSelect();
            first.basicPublish("", target, id, "first".getBytes(UTF_8));
            first.waitForConfirmsOrDie();
        }
        other.queueBind(target, ring, "1");
        other.queueUnbind(plain, ring, "1");
        channel.txCommit();

        // The key has moved, so the retry first waits for the acknowledgement in its old queue.
        assertThat(broker.next(target).getBody()).asString(UTF_8).isEqualTo("first");
        assertThat(broker.next(target).getBody()).asString(UTF_8).isEqualTo("retry");
        assertThat(broker.drain(target)).isEmpty();
    }

    @Test
    void aSecondTxSelectChangesNothing() throws Exception {
        String queue = broker.queue();
        Channel channel = transactional();
        publish(channel, queue, "1");
        channel.txSelect();
        channel.txCommit();
        assertThat(broker.drain(queue)).containsExactly("1");
    }

    @Test
    void commitAndRollbackWithoutATransactionAreRefused() throws Exception {
        String expected = "channel 406 PRECONDITION_FAILED - channel is not transactional";
        assertThat(broker.reply(Channel::txCommit)).isEqualTo(expected);
        assertThat(broker.reply(Channel::txRollback)).isEqualTo(expected);
    }

    /** The error comes before the commit, and the connection's other channels keep working. */
    @Test
    void aMessageWithInvalidRoutingHeadersIsRefusedWhenItIsPublished() throws Exception {
        String queue = broker.queue();
        Channel channel = transactional();
        Channel other = channel.getConnection().createChannel();
        AMQP.BasicProperties wrong = new AMQP.BasicProperties.Builder()
                .headers(Map.of("CC", "no array"))
                .build();
        channel.basicPublish("", queue, wrong, bytes("1"));
        assertThat(replyTo(channel::txCommit)).startsWith("channel 406 PRECONDITION_FAILED - invalid message");
        assertThat(other.messageCount(queue)).isZero();
    }
}
