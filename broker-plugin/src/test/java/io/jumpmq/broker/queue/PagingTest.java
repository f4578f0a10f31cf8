package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue that pages messages out must behave exactly like one that keeps them in memory. */
class PagingTest {
    private static final long NOW = 1_000_000;

    /** A fake log whose loads finish only when the test says so. */
    static final class PagingLog implements MessageLog {
        final TreeMap<Long, LogListener.Stored> kept = new TreeMap<>();
        final ArrayDeque<Runnable> loads = new ArrayDeque<>();

        /** The positions that it has but cannot read. */
        final Set<Long> damaged = new HashSet<>();

        /**
         * The positions that the queue has deleted as one range, as in a purge. In a quorum queue, the range for one
         * priority may cover messages of the other, so the purge may delete those a second time.
         */
        private final Set<Long> inDeletedRange = new HashSet<>();

        long now = NOW;

        /** How many messages it has loaded. */
        int read;

        @Nullable MessageQueue queue;

        @Override
        public boolean append(QueueEntry entry, boolean persistent) {
            kept.put(
                    entry.position(),
                    new LogListener.Stored(
                            entry.position(), entry.message(), entry.expiresAtMillis(), entry.deliveryCount(), null));
            return true;
        }

        @Override
        public void delete(long position) {
            assertThat(kept.remove(position) != null || inDeletedRange.remove(position))
                    .as("deleted once")
                    .isTrue();
        }

        @Override
        public void deleteAll(long first, long last) {
            if (Objects.requireNonNull(queue).settings().quorum()) {
                inDeletedRange.addAll(kept.subMap(first, true, last, true).keySet());
            }
            kept.subMap(first, true, last, true).clear();
        }

        @Override
        public void returned(QueueEntry entry) {
            // These tests do not check this call.
        }

        @Override
        public void annotated(QueueEntry entry, boolean persistent) {
            throw new AssertionError("nobody has noted anything");
        }

        @Override
        public void died(QueueEntry entry, DeathReason reason) {
            kept.computeIfPresent(
                    entry.position(),
                    (position, stored) -> new LogListener.Stored(
                            position, stored.message(), stored.expiresAtMillis(), entry.deliveryCount(), reason));
        }

        @Override
        public void deleteQueue() {
            kept.clear();
        }

        @Override
        public void read(long from, int maxMessages, int maxBytes, Receiver<LogListener.Loaded> receiver) {
            List<LogListener.Stored> few =
                    kept.tailMap(from).values().stream().limit(7).toList();
            receiver.receive(new LogListener.Loaded(0, few));
        }

        @Override
        public void recover(QueueSettings settings, Receiver<LogListener.Recovered> receiver) {
            throw new AssertionError("only a change of the key lists the log");
        }

        @Override
        public void whenSafe(Runnable action) {
            throw new AssertionError("the queue has no replicas");
        }

        @Override
        public boolean loads() {
            return true;
        }

        @Override
        public void load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {
            loads.add(() -> {
                List<LogListener.Stored> found = kept.tailMap(from, true).values().stream()
                        .filter(one ->
                                priorities.contains(one.message().header().priority()))
                        .limit(Math.min(7, maxMessages))
                        .toList();
                read += found.size();
                Objects.requireNonNull(queue)
                        .loaded(
                                new LogListener.Loaded(
                                        ticket,
                                        found.stream()
                                                .filter(one -> !damaged.contains(one.position()))
                                                .toList(),
                                        found.stream()
                                                .filter(one -> damaged.contains(one.position()))
                                                .map(one -> new LogListener.Unreadable(
                                                        one.position(),
                                                        one.message().body().length,
                                                        false))
                                                .toList(),
                                        false),
                                now);
            });
        }

        @Override
        public void load(long[] positions, int maxBytes, int ticket) {
            List<LogListener.Stored> found =
                    Arrays.stream(positions).limit(7).mapToObj(kept::get).toList();
            loads.add(() -> Objects.requireNonNull(queue).loaded(new LogListener.Loaded(ticket, found), now));
        }

        @Override
        public void saveTable(byte[] table) {
            throw new AssertionError("the queue is not elastic");
        }

        void answerOne() {
            Runnable load = loads.poll();
            if (load != null) {
                load.run();
            }
        }

        void answerAll(long nowMillis) {
            now = nowMillis;
            answerAll();
        }

        void answerAll() {
            while (!loads.isEmpty()) {
                answerOne();
            }
        }
    }

    private final PagingLog log = new PagingLog();
    private final RecordingOutput output = new RecordingOutput();
    private final MessageQueue queue = queue(QueueSettings.plain(true, false));
    private final List<Delivery> delivered = new ArrayList<>();

    private MessageQueue queue(QueueSettings settings) {
        MessageQueue made = new MessageQueue("q", settings, output, log, NOW);
        log.queue = made;
        return made;
    }

    private static Message message(int number, boolean persistent) {
        byte[] properties = persistent ? new byte[] {0x10, 0, 2} : new byte[] {0, 0};
        return new Message(
                "", "q".getBytes(UTF_8), BasicFormat.INSTANCE.header(properties), ("m" + number).getBytes(UTF_8));
    }

    private static String body(Delivery entry) {
        return new String(entry.message().body(), UTF_8);
    }

    private static int number(Delivery entry) {
        return Integer.parseInt(body(entry).substring(1));
    }

    /** The length of the body with this number. */
    private static int length(int number) {
        return 1 + Integer.toString(number).length();
    }

    private QueueConsumer consumer(int prefetch) {
        return new QueueConsumer(
                new ConsumerEndpoint() {
                    @Override
                    public void deliver(QueueConsumer to, Delivery entry) {
                        delivered.add(entry);
                    }

                    @Override
                    public void cancelled(QueueConsumer whose) {
                        throw new AssertionError();
                    }

                    @Override
                    public void wantsCredit(QueueConsumer who) {
                        throw new AssertionError();
                    }

                    @Override
                    public void creditReturned(QueueConsumer whose, int count) {
                        throw new AssertionError();
                    }
                },
                "c",
                false,
                false,
                prefetch,
                false,
                0);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void orderAndCountsHoldWhateverIsPagedOutAndLoaded(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Set<Integer> allPersistent = new HashSet<>();
        TreeSet<Integer> expected = new TreeSet<>();
        List<Delivery> held = new ArrayList<>();
        int published = 0;
        for (int step = 0; step < 5000; step++) {
            String what = "seed " + seed + ", step " + step;
            switch (random.nextInt(12)) {
                case 0, 1, 2, 3 -> {
                    boolean persistent = random.nextBoolean();
                    queue.publish(message(published, persistent), null, NOW);
                    if (persistent) {
                        allPersistent.add(published);
                    }
                    expected.add(published++);
                }
                case 4 -> {
                    output.keepBytes = random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(2_000);
                    queue.pageOut(random.nextInt(3_000));
                }
                case 5 -> log.answerOne();
                case 6, 7, 8 -> {
                    if (!queue.awaitsLoad(false, NOW)) {
                        Delivery entry = queue.get(false, NOW);
                        assertThat(entry == null ? null : number(entry))
                                .as(what)
                                .isEqualTo(expected.pollFirst());
                        if (entry != null) {
                            held.add(entry);
                        }
                    }
                }
                case 9 -> {
                    if (!held.isEmpty()) {
                        queue.acknowledge(held.remove(random.nextInt(held.size())), NOW);
                    }
                }
                case 10 -> {
                    int share = random.nextInt(4);
                    List<Delivery> back = held.stream()
                            .filter(unused -> random.nextInt(3) < share)
                            .toList();
                    queue.settle(Settlement.REQUEUE, back, NOW);
                    back.forEach(entry -> expected.add(number(entry)));
                    held.removeAll(back);
                }
                default -> {
                    if (random.nextInt(40) == 0) {
                        assertThat(queue.purge()).as(what).isEqualTo(expected.size());
                        expected.clear();
                    }
                }
            }
            assertThat(queue.ready()).as(what).isEqualTo(expected.size());
            assertThat(queue.figures().readyBytes())
                    .as(what)
                    .isEqualTo(expected.stream().mapToLong(PagingTest::length).sum());
            assertThat(queue.unacknowledged()).as(what).isEqualTo(held.size());
            List<Integer> remaining = Stream.concat(
                            expected.stream(), held.stream().map(PagingTest::number))
                    .filter(allPersistent::contains)
                    .toList();
            assertThat(queue.figures().persistent()).as(what).isEqualTo(remaining.size());
            assertThat(queue.figures().persistentBytes())
                    .as(what)
                    .isEqualTo(remaining.stream().mapToLong(PagingTest::length).sum());
        }
        log.answerAll();
        queue.purge();
        held.forEach(entry -> queue.acknowledge(entry, NOW));
        assertThat(log.kept).as("what the log still has").isEmpty();
    }

    /** Publishes ten messages of 1 MiB, and returns how many stay in memory. */
    private static int heldOfTenLarge(MessageQueue target, boolean persistent) {
        Message large = new Message("", new byte[0], message(0, persistent).header(), new byte[1 << 20]);
        IntStream.range(0, 10).forEach(i -> target.publish(large, null, NOW));
        return target.statistics().heldMessages();
    }

    @Test
    void aQueueWithoutConsumersKeepsOnlyItsFirstMessagesInMemory() {
        assertThat(heldOfTenLarge(queue, true)).isEqualTo(2);
        for (long position = 0; position < 10; position++) {
            assertThat(queue.awaitsLoad(false, NOW)).isEqualTo(position >= 2);
            log.answerAll();
            assertThat(Objects.requireNonNull(queue.get(true, NOW)).position()).isEqualTo(position);
        }
        assertThat(log.read).isEqualTo(8);
    }

    @Test
    void messagesStayInMemoryIfTheyAreNotStoredOrMayLeaveSoon() {
        assertThat(heldOfTenLarge(queue(Rules.plain().durable().settings()), false))
                .as("transient")
                .isEqualTo(10);
        assertThat(heldOfTenLarge(queue(Rules.plain().durable().maxLength(99).settings()), true))
                .as("limited")
                .isEqualTo(10);
        assertThat(heldOfTenLarge(queue(Rules.plain().durable().messageTtl(99).settings()), true))
                .as("expiring")
                .isEqualTo(10);
        queue.add(consumer(1), NOW);
        assertThat(heldOfTenLarge(queue, true)).as("consumed").isEqualTo(10);
    }

    @Test
    void newMessagesStayInMemoryOnlyIfFewPagedOutMessagesPrecedeThem() {
        output.keepBytes = 10L * Message.OVERHEAD_BYTES;
        IntStream.range(0, 5).forEach(i -> queue.publish(message(i, false), null, NOW));
        queue.pageOut(0);
        IntStream.range(5, 20).forEach(i -> queue.publish(message(i, false), null, NOW));
        assertThat(queue.statistics().heldMessages()).as("behind 5").isEqualTo(15);

        queue.pageOut(0);
        IntStream.range(20, 30).forEach(i -> queue.publish(message(i, false), null, NOW));
        assertThat(queue.statistics().heldMessages()).as("behind 20").isZero();

        queue.add(consumer(0), NOW);
        log.answerAll();
        assertThat(delivered)
                .extracting(PagingTest::number)
                .containsExactlyElementsOf(IntStream.range(0, 30).boxed().toList());
    }

    @Test
    void requeuedMessagesArePagedOutAndLoadedInOrder() {
        for (int i = 0; i < 40; i++) {
            queue.publish(message(i, true), null, NOW);
        }
        List<Delivery> held = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            held.add(Objects.requireNonNull(queue.get(false, NOW)));
        }
        queue.settle(
                Settlement.REQUEUE,
                held.stream().filter(entry -> entry.position() % 3 > 0).toList(),
                NOW);
        queue.pageOut(0);
        assertThat(queue.statistics().heldMessages())
                .as("those that wait for their acknowledgement")
                .isEqualTo(10);
        queue.settle(Settlement.REQUEUE, List.of(held.get(3)), NOW);
        queue.add(consumer(0), NOW);
        log.answerAll();
        assertThat(delivered)
                .extracting(PagingTest::number)
                .containsExactlyElementsOf(IntStream.range(0, 40)
                        .filter(number -> number == 3 || number >= 30 || number % 3 > 0)
                        .boxed()
                        .toList());
        assertThat(delivered.stream().filter(Delivery::redelivered)).hasSize(21);
        assertThat(log.read).as("nothing that is held was read again").isEqualTo(30);
    }

    @Test
    void aRequeuedAndPagedOutMessageIsLoadedEvenIfALargeMessageFollowsInMemory() {
        publish(0, 1);
        queue.settle(Settlement.REQUEUE, List.of(Objects.requireNonNull(queue.get(false, NOW))), NOW);
        queue.pageOut(0);
        queue.publish(
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[1 << 20]),
                null,
                NOW);
        queue.add(consumer(0), NOW);
        log.answerAll();
        assertThat(delivered).extracting(Delivery::position).containsExactly(0L, 1L);
    }

    @Test
    void aRequeuedAndPagedOutMessageExpiresOnTime() {
        MessageQueue ageing =
                queue(Rules.plain().messageTtl(1_000).deadLettering().settings());
        ageing.publish(message(0, true), null, NOW);
        ageing.publish(message(1, true), null, NOW + 5);
        ageing.settle(
                Settlement.REQUEUE,
                List.of(Objects.requireNonNull(ageing.get(false, NOW)), Objects.requireNonNull(ageing.get(false, NOW))),
                NOW);
        ageing.pageOut(0);
        assertThat(ageing.nextDeadline()).isEqualTo(NOW + 1_000);
        ageing.tick(NOW + 1_000);
        log.answerAll(NOW + 1_000);
        assertThat(ageing.nextDeadline()).isEqualTo(NOW + 1_005);
        assertThat(output.deadLetters).containsExactly("m0 expired");
    }

    private void publish(int from, int to) {
        for (int i = from; i < to; i++) {
            queue.publish(message(i, false), null, NOW);
        }
    }

    @Test
    void aConsumerGetsAllInOrderThroughManyLoads() {
        publish(0, 200);
        queue.pageOut(0);
        assertThat(queue.statistics().heldMessages()).isZero();
        queue.add(consumer(0), NOW);
        queue.publish(message(200, false), null, NOW);
        log.answerAll();
        assertThat(delivered)
                .extracting(PagingTest::body)
                .hasSize(201)
                .startsWith("m0", "m1")
                .endsWith("m199", "m200");
        assertThat(delivered).extracting(Delivery::redelivered).containsOnly(false);
    }

    @Test
    void recoveredMessagesComeFirstAndAreMarkedIfPossiblyDelivered() {
        for (int i = 0; i < 20; i++) {
            log.kept.put((long) i, new LogListener.Stored(i, message(i, true), Long.MAX_VALUE, 0, null));
        }
        queue.recover(new LogListener.Recovered(0, 19, 20, 50, 4, List.of()), 0, () -> {});
        queue.publish(message(20, true), null, NOW);
        assertThat(queue.ready()).isEqualTo(21);
        queue.add(consumer(0), NOW);
        log.answerAll();
        assertThat(delivered).hasSize(21).last().extracting(PagingTest::body).isEqualTo("m20");
        assertThat(delivered.stream().filter(Delivery::redelivered)).hasSize(5);
        assertThat(queue.figures().persistent()).isEqualTo(21);
    }

    @Test
    void aPriorityQueueFindsItsHeadAfterARestart() {
        QueueSettings settings = Rules.plain().maxPriority(5).settings();
        MessageQueue priorities = queue(settings);
        for (int i = 0; i < 20; i++) {
            byte[] properties = {0x08, 0, (byte) (i % 5)};
            Message message =
                    new Message("", new byte[0], BasicFormat.INSTANCE.header(properties), ("m" + i).getBytes(UTF_8));
            log.kept.put((long) i, new LogListener.Stored(i, message, Long.MAX_VALUE, 0, null));
        }
        priorities.recover(
                new LogListener.Recovered(
                        0,
                        19,
                        -1,
                        List.of(),
                        IntStream.range(0, 5)
                                .mapToObj(priority -> new LogListener.Group(priority, 4, 10))
                                .toList()),
                0,
                () -> {});
        assertThat(priorities.awaitsLoad(false, NOW)).isTrue();
        log.answerAll();
        List<String> order = new ArrayList<>();
        assertThat(log.read).as("only the head is loaded").isEqualTo(1);
        for (int i = 0; i < 20; i++) {
            priorities.awaitsLoad(false, NOW);
            log.answerAll();
            order.add(body(Objects.requireNonNull(priorities.get(true, NOW))));
        }
        assertThat(order).hasSize(20).startsWith("m4", "m9", "m14", "m19", "m3");
    }

    @Test
    void aMessageThatExpiredWhilePagedOutIsNeverDelivered() {
        for (int i = 0; i < 30; i++) {
            long expires = i < 25 ? NOW - 1 : Long.MAX_VALUE;
            log.kept.put((long) i, new LogListener.Stored(i, message(i, true), expires, 0, null));
        }
        queue.recover(new LogListener.Recovered(0, 29, 30, 80, -1, List.of()), 0, () -> {});
        queue.add(consumer(0), NOW);
        log.answerAll();
        assertThat(delivered).extracting(PagingTest::body).containsExactly("m25", "m26", "m27", "m28", "m29");
    }

    @Test
    void aGetWaitsWhenTheHeadHasExpiredAndTheRestIsPagedOut() {
        for (int i = 0; i < 2; i++) {
            long expires = i == 0 ? NOW + 10 : Long.MAX_VALUE;
            log.kept.put((long) i, new LogListener.Stored(i, message(i, true), expires, 0, null));
        }
        queue.recover(new LogListener.Recovered(0, 1, 2, 4, -1, List.of()), 0, () -> {});
        log.answerAll();
        assertThat(queue.awaitsLoad(false, NOW)).as("m0 is at hand").isFalse();
        assertThat(queue.awaitsLoad(false, NOW + 10)).as("m1 is on its way").isTrue();
        log.answerAll(NOW + 10);
        assertThat(queue.get(true, NOW + 10))
                .isNotNull()
                .extracting(PagingTest::body)
                .isEqualTo("m1");
    }

    @Test
    void aLengthLimitDropsPagedOutMessagesToo() {
        QueueSettings limited = Rules.plain().maxLength(10).settings();
        MessageQueue shortQueue = queue(limited);
        for (int i = 0; i < 40; i++) {
            log.kept.put((long) i, new LogListener.Stored(i, message(i, true), Long.MAX_VALUE, 0, null));
        }
        shortQueue.recover(new LogListener.Recovered(0, 39, 40, 110, -1, List.of()), 0, () -> {});
        log.answerAll();
        assertThat(shortQueue.ready()).isEqualTo(10);
        assertThat(log.kept).hasSize(10).containsKey(39L).doesNotContainKey(29L);
    }

    @Test
    void aMessageThatTheLogCannotLoadLeavesTheQueue() {
        queue.recover(new LogListener.Recovered(0, 9, 10, 50, -1, List.of()), 0, () -> {});
        assertThat(queue.awaitsLoad(false, NOW)).isTrue();
        log.answerAll();
        assertThat(Map.of(
                        "ready",
                        queue.ready(),
                        "bytes",
                        queue.figures().readyBytes(),
                        "persistent",
                        queue.figures().persistent()))
                .isEqualTo(Map.of("ready", 0, "bytes", 0L, "persistent", 0));
    }

    @ParameterizedTest
    @ValueSource(ints = {0b0100, 0b0001, 0b1000, 0b0111, 0b0110, 0b1001})
    void anUnreadableMessageStaysSkippedWhenTheRestIsPagedOutAgain(int damaged) {
        publish(0, 4);
        List<Integer> whole = new ArrayList<>(List.of(0, 1, 2, 3));
        for (int position = 0; position < 4; position++) {
            if ((damaged & 1 << position) != 0) {
                log.damaged.add((long) position);
                whole.remove(Integer.valueOf(position));
            }
        }
        queue.pageOut(0);
        List<Integer> got = new ArrayList<>();
        for (int i = 0; i < 50 && queue.ready() > 0; i++) {
            if (queue.awaitsLoad(false, NOW)) {
                log.answerOne();
                continue;
            }
            Delivery next = queue.get(true, NOW);
            if (next != null) {
                got.add(number(next));
            }
            queue.pageOut(0);
        }
        assertThat(got).isEqualTo(whole);
        assertThat(queue.ready()).isZero();
        assertThat(log.kept).as("kept until the queue is purged").hasSameSizeAs(log.damaged);
    }

    @Test
    void aPagedOutMessageExpiresOnTimeWithoutConsumers() {
        MessageQueue ageing =
                queue(Rules.plain().messageTtl(1_000).deadLettering().settings());
        for (int i = 0; i < 40; i++) {
            ageing.publish(message(i, true), null, NOW + i);
        }
        ageing.pageOut(0);
        assertThat(ageing.nextDeadline()).isEqualTo(NOW + 1_000);
        for (long now = NOW + 1_000; ageing.ready() > 0; now = ageing.nextDeadline()) {
            assertThat(now).as("with %s ready", ageing.ready()).isLessThanOrEqualTo(NOW + 1_039);
            ageing.tick(now);
            log.answerAll(now);
        }
        assertThat(output.deadLetters).hasSize(40).startsWith("m0 expired").endsWith("m39 expired");
    }

    @Test
    void aRecoveredMessageExpiresOnTimeWithoutConsumers() {
        for (int i = 0; i < 40; i++) {
            log.kept.put((long) i, new LogListener.Stored(i, message(i, true), NOW + 10 + i, 0, null));
        }
        queue.recover(new LogListener.Recovered(0, 39, 40, 110, -1, List.of()), 0, () -> {});
        for (long now = NOW; queue.ready() > 0; now = queue.nextDeadline()) {
            assertThat(now).as("with %s ready", queue.ready()).isLessThanOrEqualTo(NOW + 49);
            log.answerAll(now);
            queue.tick(now);
            log.answerAll(now);
        }
        assertThat(log.kept).isEmpty();
    }
}
