package io.jumpmq.conformance;

import static io.jumpmq.conformance.BrokerUnderTest.await;
import static io.jumpmq.conformance.BrokerUnderTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The TTL of messages, and the expiry of queues. */
class ExpiryTest {
    @RegisterExtension
    final BrokerUnderTest broker = new BrokerUnderTest();

    @BeforeEach
    void confirm() throws Exception {
        broker.channel().confirmSelect();
    }

    /** Waits until all published messages have arrived, and then until only {@code left} of them remain. */
    private void awaitGone(String queue, int left) throws Exception {
        broker.channel().waitForConfirmsOrDie();
        await().until(() -> broker.channel().messageCount(queue) == left);
    }

    private void publish(String queue, String expiration, String body) throws Exception {
        broker.channel()
                .basicPublish(
                        "",
                        queue,
                        new AMQP.BasicProperties.Builder()
                                .expiration(expiration)
                                .build(),
                        bytes(body));
    }

    @Test
    void messagesOfAQueueExpire() throws Exception {
        String queue = broker.queue(Map.of("x-message-ttl", 20));
        broker.publish(queue, "1", "2");
        awaitGone(queue, 0);
        assertThat(broker.drain(queue)).isEmpty();
    }

    @Test
    void aMessageExpiresByItsOwnExpiration() throws Exception {
        String queue = broker.queue();
        publish(queue, "20", "gone");
        publish(queue, "3600000", "there");
        awaitGone(queue, 1);
        assertThat(broker.drain(queue)).containsExactly("there");
    }

    @Test
    void theShorterOfBothTtlsApplies() throws Exception {
        String patient = broker.queue(Map.of("x-message-ttl", 3_600_000));
        publish(patient, "20", "gone");
        String hasty = broker.queue(Map.of("x-message-ttl", 20));
        publish(hasty, "3600000", "gone");
        awaitGone(patient, 0);
        awaitGone(hasty, 0);
    }

    @Test
    void aTtlOfZeroDeliversOnlyToAWaitingConsumer() throws Exception {
        String queue = broker.queue(Map.of("x-message-ttl", 0));
        broker.publish(queue, "nobody waits");
        assertThat(broker.drain(queue)).isEmpty();
        Inbox inbox = Inbox.of(broker.channel(), queue);
        broker.publish(queue, "somebody waits");
        assertThat(inbox.nextText()).isEqualTo("somebody waits");
    }

    @Test
    void anExpirationOfZeroDeliversOnlyToAWaitingConsumer() throws Exception {
        String queue = broker.queue();
        publish(queue, "0", "nobody waits");
        assertThat(broker.drain(queue)).isEmpty();
        Inbox inbox = Inbox.of(broker.channel(), queue);
        publish(queue, "0", "somebody waits");
        assertThat(inbox.nextText()).isEqualTo("somebody waits");
    }

    @Test
    void anUnacknowledgedMessageExpiresOnlyAfterItIsRequeued() throws Exception {
        String queue = broker.queue(Map.of("x-message-ttl", 50));
        Channel channel = broker.anotherChannel();
        Inbox inbox = new Inbox(channel);
        // The consumer subscribes first, or the message might expire in the queue.
        String consumer = channel.basicConsume(queue, false, inbox);
        broker.publish(queue, "held");
        long tag = inbox.next().getEnvelope().getDeliveryTag();
        channel.basicCancel(consumer);
        String probe = broker.queue(Map.of("x-message-ttl", 100));
        broker.publish(probe, "a clock");
        awaitGone(probe, 0);
        channel.basicReject(tag, true);
        channel.messageCount(queue); // Once this is answered, the broker has processed the rejection.
        awaitGone(queue, 0);
        assertThat(broker.drain(queue)).isEmpty();
    }

    /** Polls seldom, because each check counts as a use of the queue. */
    private void awaitUnused(String queue) {
        await().pollInterval(Duration.ofMillis(150)).until(() -> !broker.queueExists(queue));
    }

    @ParameterizedTest
    @CsvSource({
        "'', no_integer",
        "soon, no_integer",
        "' 5', no_integer",
        "5s, '{leftover_string,\"s\"}'",
        "5.5, '{leftover_string,\".5\"}'",
        "-1, '{value_negative,-1}'",
        "315360000001, '{value_too_large,315360000001}'"
    })
    void anExpirationMustBeANumberOfMilliseconds(String expiration, String why) throws Exception {
        AMQP.BasicProperties properties =
                new AMQP.BasicProperties.Builder().expiration(expiration).build();
        assertThat(broker.reply(c -> c.basicPublish("", "k", properties, new byte[1])))
                .isEqualTo("channel 406 PRECONDITION_FAILED - invalid expiration '" + expiration + "': " + why);
    }

    @Test
    void anUnusedQueueExpires() throws Exception {
        String queue = broker.queue(Map.of("x-expires", 50));
        broker.publish(queue, "goes along");
        awaitUnused(queue);
    }

    @Test
    void aQueueThatIsNeverUsedExpires() throws Exception {
        awaitUnused(broker.queue(Map.of("x-expires", 50)));
    }

    @Test
    void aQueueWithAConsumerDoesNotExpire() throws Exception {
        // On a busy machine a queue can expire before its consumer arrives; then try another.
        Consumed consumed =
                await().ignoreException(IOException.class).until(this::consumeFromExpiringQueue, Objects::nonNull);
        String queue = consumed.queue();
        String clock = broker.queue(Map.of("x-message-ttl", 200));
        broker.publish(clock, "ticks");
        awaitGone(clock, 0);
        broker.publish(queue, "still here");
        assertThat(consumed.inbox().nextText()).isEqualTo("still here");
        consumed.inbox().getChannel().basicCancel(consumed.inbox().getConsumerTag());
        awaitUnused(queue);
    }

    private record Consumed(String queue, Inbox inbox) {}

    private Consumed consumeFromExpiringQueue() throws IOException {
        Channel channel = broker.anotherChannel();
        String queue = broker.queue(Map.of("x-expires", 50));
        return new Consumed(queue, Inbox.automatic(channel, queue));
    }

    @Test
    void basicGetKeepsAQueueFromExpiring() throws Exception {
        // Retry, because a pause of this process can let the queue expire. If fetching did not count as a use, every
        // attempt would fail.
        await().pollInSameThread()
                .ignoreException(IOException.class)
                .until(this::aQueueThatIsFetchedFromOutlivesItsLease);
    }

    private boolean aQueueThatIsFetchedFromOutlivesItsLease() throws Exception {
        Channel fetcher = broker.anotherChannel();
        String queue = broker.queue(Map.of("x-expires", 300));
        String clock = broker.queue(Map.of("x-message-ttl", 600));
        broker.publish(clock, "ticks");
        broker.channel().waitForConfirmsOrDie();
        await().until(() -> {
            fetcher.basicGet(queue, true);
            return broker.channel().messageCount(clock) == 0;
        });
        return broker.queueExists(queue);
    }
}
