package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.PublishTicket;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.log.WriteBehind;
import io.jumpmq.broker.queue.log.WriteBehindLog;
import io.jumpmq.broker.queue.port.Delivery;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests write-behind, with a clock that the test advances and a disk that flushes only when the test says so. */
class WriteBehindLogTest {
    /** With this many unconfirmed messages, a publisher's messages may be held back for the longest time. */
    private static final int MANY = 1_000;

    private static final long LONGEST_MILLIS = 45;

    private final TreeMap<Long, Runnable> timers = new TreeMap<>();
    private final SlowLog disk = new SlowLog() {
        @Override
        public boolean append(QueueEntry entry, boolean persistent) {
            assertThat(entry.position()).isGreaterThan(appended);
            appended = entry.position();
            unflushed.add(RecordingChannel.body(entry.message()));
            return super.append(entry, persistent);
        }

        @Override
        public boolean loads() {
            return true;
        }
    };
    private final WriteBehind shared = new WriteBehind(new Loop(0, new Clock()), 0);
    private final WriteBehindLog log = new WriteBehindLog(disk, shared, new StoredTimes());
    private final QueueUnderTest test = new QueueUnderTest(Rules.plain().quorum(), log);
    private final QueueConsumer consumer = test.consume("c", 0);
    private final List<String> confirmed = new ArrayList<>();
    private final List<String> unflushed = new ArrayList<>();

    /** The messages that were flushed or acknowledged. */
    private final Set<String> safe = new HashSet<>();

    private long appended = -1;

    private final class Clock implements LoopThread {
        @Override
        public void execute(Runnable task) {
            throw new AssertionError("nobody wakes it");
        }

        @Override
        public Timer schedule(Runnable task, long delayMillis) {
            assertThat(timers).as("one timer at a time").isEmpty();
            timers.put(test.now + delayMillis, task);
            return Timer.NONE;
        }

        @Override
        public long nowMillis() {
            return test.now;
        }

        @Override
        public void failed(Throwable failure) {
            throw new AssertionError(failure);
        }
    }

    private PublishTicket ticket(String body, int unconfirmed) {
        return new PublishTicket() {
            @Override
            public void abandoned() {
                throw new AssertionError("the queue was not abandoned");
            }

            @Override
            public void accepted() {
                assertThat(safe.contains(body))
                        .as("%s is safe when it is confirmed", body)
                        .isTrue();
                confirmed.add(body);
            }

            @Override
            public void refused() {
                throw new AssertionError("the queue has no limit");
            }

            @Override
            public int unconfirmed() {
                return unconfirmed;
            }
        };
    }

    @Test
    void aMessageThatIsHeldBackIsWrittenBeforeItsBodyIsReleased() {
        String body = "x".repeat(1_000);
        acknowledge(publish("quick", MANY));
        publish(body, MANY);
        assertThat(unflushed).doesNotContain(body);

        test.queue.deliveryMemory().setReleasesBodies(true);

        assertThat(unflushed).contains(body);
    }

    private Delivery publish(String body, int unconfirmed) {
        test.queue.publish(Letter.of(body).message(), ticket(body, unconfirmed), test.now);
        Delivery delivery = test.channel.taken().get(0);
        test.queue.written(consumer, delivery.message().footprint(), test.now);
        return delivery;
    }

    private void acknowledge(Delivery delivery) {
        safe.add(RecordingChannel.body(delivery));
        test.acknowledge(delivery);
    }

    private void pass(long millis) {
        for (int i = 0; i < millis; i++) {
            test.now++;
            Map.Entry<Long, Runnable> due = timers.headMap(test.now, true).pollFirstEntry();
            if (due != null) {
                due.getValue().run();
            }
        }
    }

    private void flush() {
        safe.addAll(unflushed);
        unflushed.clear();
        log.durable(appended);
        test.queue.durable(appended);
    }

    /**
     * Sends a first message, from which write-behind learns how fast the consumer and the disk are. The message is
     * acknowledged after {@code consumerMillis}, and flushed {@code moreDiskMillis} later.
     */
    private void learn(long consumerMillis, long moreDiskMillis) {
        Delivery first = publish("first", 1);
        pass(consumerMillis);
        acknowledge(first);
        pass(moreDiskMillis);
        flush();
        assertThat(disk.records).containsExactly("+first", "-first");
        disk.records.clear();
        confirmed.clear();
    }

    @Test
    void aMessageIsWrittenAtOnceWhenWriteBehindIsOff() {
        shared.disable();
        learn(0, 0);
        publish("a", MANY);
        assertThat(disk.records).containsExactly("+a");
    }

    @Test
    void aMessageThatIsAcknowledgedInTimeIsConfirmedAndNeverWritten() {
        learn(0, 0);
        Delivery delivery = publish("a", 1);
        assertThat(confirmed).isEmpty();
        acknowledge(delivery);
        pass(LONGEST_MILLIS);

        assertThat(confirmed).containsExactly("a");
        assertThat(disk.records).isEmpty();
        assertThat(timers).isEmpty();
    }

    @Test
    void aMessageThatIsNotAcknowledgedInTimeIsWrittenAndThenConfirmed() {
        learn(0, 0);
        publish("a", MANY);
        acknowledge(publish("b", MANY));
        publish("c", MANY);
        pass(LONGEST_MILLIS);

        assertThat(disk.records).containsExactly("+a", "+c");
        assertThat(confirmed).containsExactly("b");
        flush();
        assertThat(confirmed).containsExactly("b", "a", "c");
    }

    @Test
    void aPublisherThatWaitsForEachConfirmIsNotDelayedByHeldMessages() {
        learn(0, 0);
        publish("patient", MANY);
        publish("impatient", 1);
        pass(WriteBehind.TICK_MILLIS);

        assertThat(disk.records).containsExactly("+patient", "+impatient");
    }

    @Test
    void withAConsumerSlowerThanTheDiskAMessageIsHeldBackOnlyIfManyAreUnconfirmed() {
        learn(5, 0);
        publish("alone", 1);
        publish("one of many", MANY);

        assertThat(disk.records).containsExactly("+alone");
    }

    @Test
    void withASlowDiskAMessageIsHeldBackEvenForASlowerConsumer() {
        learn(5, 20);
        publish("alone", 1);

        assertThat(disk.records).isEmpty();
    }

    @Test
    void aConsumerThatHasStalledIsNotWaitedForAgain() {
        learn(0, 0);
        publish("a", MANY);
        pass(LONGEST_MILLIS);
        publish("b", MANY);

        assertThat(disk.records).containsExactly("+a", "+b");
    }

    @Test
    void aMessageWithoutAConfirmIsWrittenAtOnce() {
        learn(0, 0);
        publish("held", MANY);
        test.publish("without a confirm");
        publish("of a transaction", 0);

        assertThat(disk.records).containsExactly("+held", "+without a confirm", "+of a transaction");
    }

    @Test
    void aMessageIsWrittenPeriodicallyToMeasureTheDisk() {
        learn(0, 0);
        for (int millis = 0; millis <= 1_000; millis++) {
            acknowledge(publish("m", 1));
            flush();
            pass(1);
        }

        assertThat(disk.records).filteredOn("+m"::equals).hasSize(4);
    }

    @Test
    void noMoreIsHeldThanMemoryAllows() {
        learn(0, 0);
        String half = "x".repeat((int) WriteBehind.MIN_BYTES / 2);
        acknowledge(publish(half, MANY));
        publish(half, MANY);
        assertThat(disk.records.size()).isZero();
        publish(half, MANY);
        publish(half, MANY);

        assertThat(disk.records.size()).isEqualTo(2);
    }

    @Test
    void largeMessagesAreHeldBackLongerButOnlyIfSeveralAreUnconfirmed() {
        String large = "x".repeat(1 << 20);
        learn(30, 0);
        publish("small", MANY);
        publish(large, 1);
        assertThat(disk.records.size()).isEqualTo(2);

        publish(large, 16);
        pass(95);
        assertThat(disk.records.size()).isEqualTo(2);
        pass(WriteBehind.TICK_MILLIS);
        assertThat(disk.records.size()).isEqualTo(3);
    }

    @Test
    void stoppingWriteBehindWritesAllHeldMessagesAndHoldsNoMore() {
        learn(0, 0);
        publish("a", MANY);
        log.stop();
        assertThat(disk.records).containsExactly("+a");
        publish("b", MANY);

        assertThat(disk.records).containsExactly("+a", "+b");
    }

    @Test
    void aMessageIsWrittenBeforeItsRequeueIsRecorded() {
        learn(0, 0);
        test.requeue(publish("a", MANY));

        assertThat(disk.records).containsExactly("+a", "^a");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void eachMessageIsConfirmedOnceAndOnlyWhenItIsSafe(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Delivery> open = new ArrayList<>();
        int published = 0;
        for (int step = 0; step < 20_000; step++) {
            int what = random.nextInt(100);
            if (what < 35) {
                open.add(publish("m" + published++, random.nextInt(20) * 50));
            } else if (what < 80 && !open.isEmpty()) {
                acknowledge(open.remove(random.nextInt(open.size())));
            } else if (what < 90) {
                pass(random.nextInt(300) == 0 ? LONGEST_MILLIS : 1);
            } else {
                flush();
            }
        }
        pass(LONGEST_MILLIS);
        flush();

        assertThat(confirmed).hasSize(published);
        assertThat(new HashSet<>(confirmed)).hasSize(published);
        long written = disk.records.stream().filter(one -> one.startsWith("+")).count();
        assertThat(written).as("both ways were taken").isBetween(published / 10L, published * 9L / 10);
        assertThat(disk.records).doesNotContain("-null").hasSize((int) (2 * written - open.size()));
    }
}
