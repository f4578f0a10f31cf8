package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.TenantRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A queue passes the deliveries of a retiring queue to its own consumers, and answers each exactly once. */
class RelayTest {
    private final List<String> answers = new ArrayList<>();
    private KeyedQueue test = new KeyedQueue(Rules.plain().deadLettering());

    private void relay(String name) {
        relay(name, false);
    }

    private void relay(String name, boolean isSuspect) {
        test.queue
                .moves()
                .relay(
                        new Delivery(test.letter(name).message(), 0, 1, 0, 0),
                        isSuspect,
                        answer -> answers.add(
                                name + " " + answer.map(Settlement::name).orElse("declined")),
                        test.now());
    }

    @ParameterizedTest
    @EnumSource(names = {"ACK", "REJECT", "REQUEUE", "NACK", "DEPARTURE"})
    void theSettlementGoesToTheRetiringQueueAndThisQueueKeepsNothing(Settlement how) {
        test.join("m", 0);
        relay("a");
        assertThat(answers).isEmpty();

        test.settle(how, "a");

        assertThat(answers).containsExactly("a " + how);
        assertThat(test.received()).containsExactly("a");
        assertThat(test.output.deadLetters).isEmpty();
        assertThat(test.queue.statistics().messages()).isZero();
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void aDeliveryThatNeedsNoAcknowledgementIsAnsweredAtOnce() {
        test.join(new Subscription("m", true, false, 0, false, 0));

        relay("a");

        assertThat(answers).containsExactly("a ACK");
    }

    @ParameterizedTest
    @EnumSource(LoadWaitsTest.Type.class)
    void relayedMessagesGoInTheirOrderAheadOfTheBacklogAndDespiteTheGate(LoadWaitsTest.Type type) {
        test = new KeyedQueue(type.rules());
        test.join("m", 1);
        test.publish("x:1", "x:2");
        test.closeGate();
        test.publish("a:3");

        relay("a:1");
        relay("a:2");

        assertThat(test.workOff()).containsExactly("x:1", "a:1", "a:2", "x:2");
    }

    @Test
    void anElasticQueueRelaysOneMessageOfAKeyAtATimeAndNoneOfAPausedKey() {
        test = new KeyedQueue(KeyedQueue.elastic());
        test.join("m", 0);
        test.pauseKey("paused");

        List.of("a:1", "a:2", "paused", "b:1").forEach(this::relay);
        assertThat(test.received()).containsExactly("a:1", "b:1");

        test.acknowledge("a:1");
        assertThat(test.received()).containsExactly("a:2");
    }

    @Test
    void aRelayedMessageWaitsForItsTenantsLimit() {
        TenantRules one = new TenantRules(1, new DeliveryLimits(null, 1), UNLIMITED, TenantRules.NOT_PAUSED);
        test = new KeyedQueue(KeyedQueue.withTenants(Balance.KEYS, Map.of("t", one)));
        test.join("m", 0);

        List.of("t.a", "t.b").forEach(this::relay);
        assertThat(test.received()).containsExactly("t.a");

        test.acknowledge("t.a");
        assertThat(test.received()).containsExactly("t.b");
    }

    @Test
    void aRelayedMessageWaitsForTheQueuesRate() {
        test = new KeyedQueue(Rules.plain().limited("1/s", UNLIMITED));
        test.join("m", 0);

        List.of("a", "b").forEach(this::relay);
        test.pass(999);
        assertThat(test.received()).containsExactly("a");

        test.pass(100);
        assertThat(test.received()).containsExactly("b");
    }

    @Test
    void aQueueDeclinesWithoutConsumersAndWhileItIsPausedOrRetires() {
        relay("no consumer");
        test.join("m", 0);
        test.queue.pause(QueueEntry.NEVER, test.now());
        relay("paused");
        test.queue.resume(test.now());
        test.queue.pauseConsumers(true, test.now());
        relay("retiring");

        assertThat(answers).containsExactly("no consumer declined", "paused declined", "retiring declined");
    }

    @Test
    void aMessageThatNoConsumerTakesWithinFiveSecondsIsDeclinedAndNeverDelivered() {
        test.join("m", 1);
        test.publish("busy");
        relay("a");

        test.pass(4_999);
        assertThat(answers).isEmpty();
        test.pass(1);

        assertThat(test.workOff()).containsExactly("busy");
        assertThat(answers).containsExactly("a declined");
    }

    @Test
    void waitingMessagesAreDeclinedWhenTheLastConsumerLeaves() {
        QueueConsumer consumer = test.join("m", 1);
        test.publish("busy");
        relay("a", true);

        test.cancel(consumer);
        test.acknowledge("busy");

        assertThat(answers).containsExactly("a declined");
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void atMost256MessagesWait() {
        test.join("m", 1);
        test.publish("busy");

        IntStream.rangeClosed(1, 257).forEach(number -> relay("a:" + number));

        assertThat(answers).containsExactly("a:257 declined");
    }

    @Test
    void aSuspectIsDeliveredOnlyToAConsumerThatHasNothingElse() {
        test.join("m", 0);
        test.publish("busy");

        relay("suspect", true);
        assertThat(test.received()).containsExactly("busy");

        test.acknowledge("busy");
        assertThat(test.received()).containsExactly("suspect");
    }

    @Test
    void aQueueThatStopsReturnsEachMessageOnce() {
        test.join("m", 1);
        List.of("delivered", "waiting").forEach(this::relay);

        test.queue.abandon();
        test.queue.abandon();

        assertThat(answers).containsExactly("waiting declined", "delivered RELEASE");
    }
}
