package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.ring.hash.ElasticHash;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the {@code x-assignment} header of an elastic queue's deliveries, a number that rises whenever a bucket changes
 * its consumer. A leader reserves these numbers in the queue's log before it uses them. The clock stands still here, so
 * only those reservations keep the numbers rising across leaders.
 */
class AssignmentHeadersTest {
    private final BucketLog log = new BucketLog();
    private QueueUnderTest test = start();

    private QueueUnderTest start() {
        ElasticSettings settings =
                new ElasticSettings(16, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.FREE);
        return new QueueUnderTest(Rules.plain().durable().elastic(settings), log);
    }

    private QueueConsumer join(boolean wantsHeaders) {
        MemberOptions options = new MemberOptions(null, 1, 0, wantsHeaders);
        QueueConsumer consumer =
                new QueueConsumer(test.channel, new Subscription("c", false, false, 0, false, 0, options));
        test.queue.add(consumer, test.now);
        return consumer;
    }

    private void flush() {
        log.untilSafe.remove().run();
        test.pass(0);
    }

    private Delivery receive() {
        test.publish(Letter.of("").key("k"));
        return test.channel.taken().get(0);
    }

    /** Publishes and acknowledges a message, and returns its {@code x-assignment}; 0 if it has none. */
    private long next() {
        Delivery delivery = receive();
        test.acknowledge(delivery);
        return delivery.message().header("x-assignment") instanceof Number number ? number.longValue() : 0;
    }

    @Test
    void theAssignmentNumberRisesOnlyWhenTheBucketChangesItsConsumer() {
        join(true);
        flush();
        long first = next();
        assertThat(next()).isPositive().isEqualTo(first);

        QueueConsumer plain = join(false);
        assertThat(List.of(next(), next(), next())).containsExactly(first, 0L, first + 1);
        test.queue.remove(plain, test.now);
        join(true);
        assertThat(List.of(next(), next(), next())).containsExactly(first + 1, first + 2, first + 3);
    }

    @Test
    void theAssignmentNumberRisesWhenARingHasMovedKeysToTheQueue() {
        join(true);
        flush();
        long first = next();

        test.output.keysVersion++;

        assertThat(List.of(next(), next())).containsExactly(first + 1, first + 1);
    }

    @Test
    void noNumberIsUsedBeforeItsReservationIsSafeAndTheNextLeaderStartsAboveIt() {
        join(true);
        test.publish(Letter.of("").key("k"));
        assertThat(test.channel.taken()).isEmpty();
        flush();
        test.acknowledge(test.channel.taken().get(0));
        long before = next();

        test = start();
        test.queue.recover(log.recovered(-1), 0, () -> {});
        join(true);
        flush();
        assertThat(next()).isGreaterThan(before);
    }

    @Test
    @Tag("slow")
    void deliveriesWaitUntilMoreAssignmentNumbersAreSafelyReserved() {
        List<QueueConsumer> both = List.of(join(true), join(true));
        flush();
        long first = next();
        for (int used = 1; used < 1 << 20; used++) {
            next();
            test.channel.heard();
            both.forEach(consumer -> consumer.sent(consumer.windowBytes() - 10_000));
        }
        test.publish(Letter.of("").key("k"));
        assertThat(test.channel.taken()).isEmpty();

        flush();
        test.acknowledge(test.channel.taken().get(0));
        assertThat(next()).isEqualTo(first + (1 << 20) + 1);
    }

    @Test
    void theAddedHeadersCountForFlowControlAndAreNotStoredWithAnAnnotatedMessage() {
        QueueConsumer consumer = join(true);
        flush();
        int window = consumer.windowBytes();
        Delivery delivery = receive();
        assertThat(window - consumer.windowBytes()).isEqualTo(delivery.message().footprint());
        assertThat(delivery.message().header("x-bucket")).isEqualTo(ElasticHash.bucket("k".getBytes(UTF_8), 16));

        test.queue.annotate(delivery, delivery.message().header().with("x-note", 1), test.now);
        test.queue.remove(List.of(consumer), List.of(delivery), test.now);
        assertThat(test.queue.get(true, test.now).message().headers()).containsOnlyKeys("x-note");
    }

    @Test
    void aHeaderThatAConsumerReturnsDoesNotStoreItsAssignment() {
        QueueConsumer labelled = join(true);
        flush();
        Delivery delivery = receive();
        test.queue.annotate(delivery, delivery.message().header().with("note", 1), test.now);
        test.queue.remove(labelled, test.now);
        test.queue.settle(Settlement.RETURN, List.of(delivery), test.now);

        join(false);

        MessageHeader again = test.channel.taken().get(0).message().header();
        assertThat(again.header("note")).isEqualTo(1);
        assertThat(again.header("x-assignment")).isNull();
    }

    @Test
    void aHeaderOfThatNameIsTheMessagesOwnWhileNoConsumerAsksForAssignments() {
        join(false);
        Delivery delivery = receive();

        test.queue.annotate(delivery, delivery.message().header().with("x-assignment", 7), test.now);
        test.queue.settle(Settlement.RETURN, List.of(delivery), test.now);

        assertThat(test.channel.taken().get(0).message().header("x-assignment")).isEqualTo(7);
    }
}
