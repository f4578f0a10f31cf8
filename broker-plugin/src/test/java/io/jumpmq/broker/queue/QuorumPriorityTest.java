package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * High-priority (<i>urgent</i>) messages overtake the backlog of a quorum queue, whether that is in memory or paged
 * out. In these tests, their bodies begin with "u".
 */
class QuorumPriorityTest {
    private final PagingTest.PagingLog log = new PagingTest.PagingLog();
    private QueueUnderTest test = queue(Rules.plain());

    private QueueUnderTest queue(Rules rules) {
        QueueUnderTest made = new QueueUnderTest(rules.quorum(), log);
        log.queue = made.queue;
        return made;
    }

    private static Letter letter(String body) {
        return Letter.of(body).priority(body.startsWith("u") ? 5 : 4);
    }

    private void publish(String bodies) {
        Stream.of(bodies.split(" ")).forEach(body -> test.publish(letter(body)));
    }

    /** Fetches the next message, after loading it from the log if necessary; null if there is none. */
    private Delivery fetch() {
        for (int loads = 0; test.queue.awaitsLoad(false, test.now); loads++) {
            assertThat(loads).as("loads for one message").isLessThan(100);
            log.answerOne();
        }
        return test.queue.get(false, test.now);
    }

    /** Fetches all messages, and returns their bodies. Redelivered messages are marked with "!". */
    private String fetchAll() {
        List<String> bodies = new ArrayList<>();
        for (Delivery next = fetch(); next != null; next = fetch()) {
            bodies.add(RecordingChannel.body(next) + (next.redelivered() ? "!" : ""));
        }
        return String.join(" ", bodies);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void twoUrgentMessagesLeaveForEachNormalOne(boolean pagedOut) {
        publish("n1 n2 n3 n4 u1 u2 u3 u4 u5");
        test.queue.pageOut(pagedOut ? 0 : Long.MAX_VALUE);
        assertThat(test.queue.statistics().heldMessages()).isEqualTo(pagedOut ? 0 : 9);
        assertThat(fetchAll()).isEqualTo("u1 u2 n1 u3 u4 n2 u5 n3 n4");
    }

    @Test
    void aNormalMessageNeverPassesAnUrgentOne() {
        publish("u1 u2 u3 u4 n1");
        assertThat(fetchAll()).isEqualTo("u1 u2 u3 u4 n1");
    }

    @Test
    void aRequeuedMessageGoesFirst() {
        publish("n1 n2");
        Delivery first = fetch();
        publish("u1");
        test.requeue(first);
        assertThat(fetchAll()).isEqualTo("n1! u1 n2");
    }

    @Test
    void anUrgentMessageIsFoundWithoutReadingTheBacklog() {
        for (int i = 0; i < 1_000; i++) {
            publish("n" + i);
        }
        publish("u1");
        test.queue.pageOut(0);
        assertThat(RecordingChannel.body(fetch())).isEqualTo("u1");
        assertThat(log.read).isOne();
    }

    @Test
    void normalMessagesExpireBehindAnUrgentOne() {
        test = queue(Rules.plain().messageTtl(1_000).deadLettering());
        publish("n1");
        test.pass(500);
        publish("u1");
        test.queue.pageOut(0);
        assertThat(test.queue.nextDeadline()).isEqualTo(test.now + 500);

        test.pass(500);
        log.answerAll(test.now);
        assertThat(test.output.deadLetters).containsExactly("n1 expired");
        assertThat(test.queue.nextDeadline()).isEqualTo(test.now + 500);
    }

    @Test
    void aShutdownDoesNotMarkNormalMessagesAsDeliveredBecauseUrgentOnesOvertookThem() {
        publish("n1 n2 u1 u2");
        test.acknowledge(fetch());
        assertThat(test.queue.noteSeen()).isEqualTo(-1);

        test.queue.settle(Settlement.RELEASE, List.of(fetch()), test.now);
        assertThat(test.queue.noteSeen())
                .as("the log has no other sign that u2 was delivered")
                .isEqualTo(3);
    }

    /** The reference is a queue that never pages, given the same commands. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void pagingChangesNeitherOrderNorCountsNorRedeliveryFlags(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        QueueUnderTest reference = new QueueUnderTest(Rules.plain().quorum());
        List<Delivery> held = new ArrayList<>();
        for (int step = 0; step < 4_000; step++) {
            String what = "seed " + seed + ", step " + step;
            switch (random.nextInt(12)) {
                case 0, 1, 2, 3 -> {
                    Letter letter = letter((random.nextInt(6) < seed ? "u" : "n") + step);
                    test.publish(letter);
                    reference.publish(letter);
                }
                case 4 -> test.queue.pageOut(random.nextInt(4_000));
                case 5 -> log.answerOne();
                case 6, 7, 8 -> {
                    Delivery expected = reference.queue.get(false, test.now);
                    assertThat(describe(fetch())).as(what).isEqualTo(describe(expected));
                    Stream.ofNullable(expected).forEach(held::add);
                }
                case 9, 10 -> {
                    if (!held.isEmpty()) {
                        Delivery one = held.remove(random.nextInt(held.size()));
                        Settlement how = random.nextInt(3) == 0 ? Settlement.RELEASE : Settlement.ACK;
                        for (QueueUnderTest each : List.of(test, reference)) {
                            if (how == Settlement.ACK) {
                                each.acknowledge(one);
                            } else {
                                each.queue.settle(Settlement.RELEASE, List.of(one), test.now);
                            }
                        }
                    }
                }
                default -> {
                    if (random.nextInt(30) == 0) {
                        assertThat(test.queue.purge()).as(what).isEqualTo(reference.queue.purge());
                        assertThat(log.kept.keySet())
                                .as(what)
                                .isEqualTo(new TreeSet<>(
                                        held.stream().map(Delivery::position).toList()));
                    }
                }
            }
            assertThat(test.queue.figures().readyBytes())
                    .as(what)
                    .isEqualTo(reference.queue.figures().readyBytes());
            assertThat(test.queue.figures().persistent())
                    .as(what)
                    .isEqualTo(reference.queue.figures().persistent());
        }
    }

    private static String describe(Delivery delivery) {
        return delivery == null ? "none" : RecordingChannel.body(delivery) + " " + delivery.redelivered();
    }
}
