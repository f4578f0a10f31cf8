package io.jumpmq.broker.leader;

import static io.jumpmq.broker.leader.ManyQueues.FANOUT;
import static io.jumpmq.broker.leader.ManyQueues.name;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.Seeds;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A body that several queues hold counts once, until the last of them lets go. */
@Tag("slow")
class SharedBodyTest {
    private static final int QUEUES = 40;
    private static final int BODY_BYTES = 200_000;
    private static final String BODY = "x".repeat(BODY_BYTES);

    /** Enough for a few bodies, and far too little for one in each queue. */
    private static final long LIMIT_BYTES = 4 << 20;

    private static final List<Map<String, ?>> KINDS_OF_QUEUE = List.of(
            Map.of(),
            Map.of("x-max-priority", 3),
            Map.of("x-queue-type", "quorum", "x-delivery-limit", 1),
            Map.of("x-queue-type", "elastic"),
            Map.of("x-max-length", 2, "x-dead-letter-exchange", "amq.direct"),
            Map.of("x-message-ttl", 1_500, "x-dead-letter-exchange", "amq.direct"),
            Map.of(
                    "x-queue-type", "quorum",
                    "x-message-ttl", 1_500,
                    "x-overflow", "reject-publish",
                    "x-dead-letter-strategy", "at-least-once",
                    "x-dead-letter-exchange", "amq.direct"));

    private static void assertCountedOnce(ManyQueues test, long bodyBytes) {
        assertThat(test.memory.heldBytes()).isBetween(bodyBytes, bodyBytes + BODY_BYTES / 2);
    }

    private static AtomicInteger countAlarmChanges(ManyQueues test) {
        AtomicInteger changes = new AtomicInteger();
        test.memory.alarmChanges().await(changes::incrementAndGet);
        return changes;
    }

    private static void bindToDeadLetters(ManyQueues test, String queue) {
        test.declare(queue, Map.of());
        test.send(new Method.QueueBind(queue, "amq.direct", "", false, FieldTable.EMPTY));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBroadcastCountsOnceUntilItsLastQueueLetsGo(boolean confirms) throws IOException {
        ManyQueues test = new ManyQueues(LIMIT_BYTES, QUEUES);
        AtomicInteger alarmChanges = countAlarmChanges(test);
        if (confirms) {
            test.send(new Method.ConfirmSelect(false));
        }

        test.publish(FANOUT, "", BODY);

        test.forEach(queue -> {
            assertCountedOnce(test, BODY_BYTES);
            test.send(
                    switch (queue % 3) {
                        case 0 -> new Method.BasicGet(name(queue), true);
                        case 1 -> new Method.QueuePurge(name(queue), false);
                        default -> new Method.QueueDelete(name(queue), false, false, false);
                    });
        });
        assertThat(test.memory.heldBytes()).isZero();
        assertThat(alarmChanges).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void largeHeadersCountOnceToo(boolean areDelivered) throws IOException {
        ManyQueues test = new ManyQueues(LIMIT_BYTES, QUEUES);
        String half = BODY.substring(BODY_BYTES / 2);
        if (areDelivered) {
            test.forEach(test::consume);
        }

        test.client.publish(1, FANOUT, "", SimulatedClient.PERSISTENT.with(FieldTable.of(Map.of("trace", half))), "x");
        test.settle();

        assertCountedOnce(test, half.length());
        test.received.forEach(delivery -> test.send(new Method.BasicAck(delivery.tag(), false)));
        test.forEach(queue -> test.send(new Method.QueuePurge(name(queue), false)));
        assertThat(test.memory.heldBytes()).isZero();
    }

    @Test
    void unsettledDeliveriesShareTheBodyToo() throws IOException {
        ManyQueues test = new ManyQueues(LIMIT_BYTES, QUEUES);
        test.forEach(test::consume);

        test.client.publish(1, FANOUT, "", SimulatedClient.PERSISTENT, BODY + BODY);
        test.settle();

        assertThat(test.received.size()).isEqualTo(QUEUES);
        assertThat(test.memory.isShortForDeliveries()).isFalse();
        test.received.forEach(delivery -> {
            assertCountedOnce(test, 2L * BODY_BYTES);
            test.send(new Method.BasicAck(delivery.tag(), false));
        });
        assertThat(test.memory.heldBytes()).isZero();
    }

    @Test
    void sharedBodiesThatAreNeverAcknowledgedRaiseNoAlarm() throws IOException {
        ManyQueues test = new ManyQueues(LIMIT_BYTES, 2);
        AtomicInteger alarmChanges = countAlarmChanges(test);
        test.forEach(test::consume);

        for (int i = 0; i < 60; i++) {
            test.publish(FANOUT, "", BODY);
        }

        assertThat(test.received.size()).isEqualTo(120);
        assertThat(alarmChanges).hasValue(0);
        assertThat(test.memory.heldBytes()).as("after the bodies were dropped").isLessThan(45L * BODY_BYTES);
    }

    @Test
    void theRestOfALargeBodysRegionCountsOnce() throws IOException {
        ManyQueues test = new ManyQueues(64 << 20, 10);

        test.publish(FANOUT, "", "x".repeat(2 << 20));

        assertCountedOnce(test, (4 << 20) - 16);
    }

    @Test
    void aDeadLetterForManyQueuesCountsOnce() throws IOException {
        ManyQueues test = new ManyQueues(LIMIT_BYTES, QUEUES);
        AtomicInteger alarmChanges = countAlarmChanges(test);
        test.declare("dying", Map.of("x-message-ttl", 0, "x-dead-letter-exchange", FANOUT));

        test.publish("", "dying", BODY);
        test.node.advance(1_000);

        test.forEach(queue -> assertThat(test.port(queue).figures().ready()).isOne());
        assertCountedOnce(test, BODY_BYTES);
        assertThat(alarmChanges).hasValue(0);
    }

    @Test
    void theDeadLettersOfABroadcastStillShareItsBody() throws IOException {
        ManyQueues test = new ManyQueues(
                Simulation.inOrder(1_700_000_000_000L),
                64 << 20,
                10,
                Map.of("x-message-ttl", 500, "x-dead-letter-exchange", "amq.direct"));
        bindToDeadLetters(test, "dead");

        test.publish(FANOUT, "", BODY);
        test.node.advance(1_000);

        assertThat(test.node.vhost().requireQueue("dead").port().figures().ready())
                .isEqualTo(10);
        assertCountedOnce(test, BODY_BYTES);
    }

    @Test
    void theAccountsReturnToZeroWhateverHappensToTheCopies() throws IOException {
        for (long seed : Seeds.from(1, 2 * KINDS_OF_QUEUE.size()).stream().toArray()) {
            SplittableRandom random = new SplittableRandom(seed);
            int queues = 4;
            ManyQueues test = new ManyQueues(
                    Simulation.anyOrder(random.split(), 1_700_000_000_000L),
                    LIMIT_BYTES,
                    queues,
                    KINDS_OF_QUEUE.get(Math.floorMod(seed, KINDS_OF_QUEUE.size())));
            List<String> deadLetterQueues = List.of("dead", "also-dead");
            deadLetterQueues.forEach(queue -> bindToDeadLetters(test, queue));

            for (int step = 0; step < 80; step++) {
                takeStep(test, random, name(random.nextInt(queues)));
                assertThat(test.memory.heldBytes()).as("-Dseed=%d", seed).isNotNegative();
            }

            if (random.nextBoolean()) {
                test.send(new Method.BasicAck(0, true));
            }
            test.forEach(queue -> test.send(new Method.QueueDelete(name(queue), false, false, false)));
            deadLetterQueues.forEach(queue -> test.send(new Method.QueuePurge(queue, false)));
            assertThat(test.memory.heldBytes()).as("-Dseed=%d", seed).isZero();
        }
    }

    private static void takeStep(ManyQueues test, SplittableRandom random, String queue) {
        switch (random.nextInt(12)) {
            case 0, 1, 2, 3 -> {
                MessageProperties properties =
                        random.nextBoolean() ? MessageProperties.NONE : SimulatedClient.PERSISTENT;
                FieldTable headers = FieldTable.of(Map.of("trace", "x".repeat(1 << random.nextInt(8, 12))));
                test.client.publish(1, FANOUT, "", properties.with(headers), "x".repeat(1 << random.nextInt(9, 19)));
            }
            case 4, 5, 6 -> test.send(new Method.BasicGet(queue, random.nextInt(4) == 0));
            case 7 -> test.send(new Method.BasicNack(0, true, random.nextBoolean()));
            case 8 -> test.send(new Method.BasicAck(0, true));
            case 9 -> test.node.advance(1_000);
            case 10 -> test.node.pageOut();
            default -> test.send(new Method.QueuePurge(queue, false));
        }
        test.settle();
    }
}
