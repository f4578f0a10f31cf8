package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SMALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The writer takes a large fan-out in portions. Other queues go first, and each queue keeps its own order. */
class PostponedCopiesTest {
    private static final int SEGMENT = 8 << 20;
    private static final int PORTION = SEGMENT / 16;
    private static final int QUEUES = 20;
    private static final int COPIES_PER_PORTION = 2;

    private final StoreUnderTest store = new StoreUnderTest(Duration.ZERO, SEGMENT);
    private final Log quiet = store.open(QUEUES + 1);
    private final List<Log> subscribers =
            LongStream.rangeClosed(1, QUEUES).mapToObj(store::open).toList();
    private final Log last = subscribers.get(QUEUES - 1);
    private final Message shared =
            StoreUnderTest.entry(0, PORTION / COPIES_PER_PORTION).message().shared();

    PostponedCopiesTest() throws IOException {}

    /** The copies have headers of their own, as the dead letters of a fan-out do, so each is written whole. */
    @BeforeEach
    void fanOut() {
        Arrays.fill(shared.body(), (byte) 1); // A copy of the simulated disk omits zeros at the end of a file.
        publishToAll(0, () -> shared.with(BasicFormat.INSTANCE.header(new byte[2])));
    }

    private void publishToAll(long position, Supplier<Message> copies) {
        store.loop.run(() -> subscribers.forEach(
                queue -> queue.log().append(new QueueEntry(copies.get(), position, QueueEntry.NEVER, 0), true)));
    }

    @Test
    void referencesToOneContentNeedNoFurtherPortions() throws IOException {
        store.settle();
        publishToAll(1, () -> shared);

        store.step();

        assertThat(last.confirms).containsExactly(0L, 1L);
    }

    private long confirmedCopies() {
        return subscribers.stream().filter(queue -> !queue.confirms.isEmpty()).count();
    }

    @Test
    void anotherQueuesConfirmWaitsForOnlyOnePortion() throws IOException {
        quiet.publish(0, SMALL);
        AtomicBoolean isSafe = quiet.safe();

        store.step();

        assertThat(quiet.confirms).containsExactly(0L);
        assertThat(isSafe).isTrue();
        assertThat(confirmedCopies()).isEqualTo(COPIES_PER_PORTION);
    }

    @Test
    @Tag("slow")
    void eachCopyIsConfirmedOnlyWhenItIsFlushed() throws IOException {
        for (int step = 0; step < QUEUES; step++) {
            store.step();
            subscribers.stream()
                    .filter(queue -> !queue.confirms.isEmpty())
                    .forEach(queue -> assertThat(queue.flushed()).containsExactly(0L));
        }

        assertThat(confirmedCopies()).isEqualTo(QUEUES);
        assertThat(store.messages.figures().unflushedBytes()).isZero();
    }

    @Test
    void thePortionsDoNotRunAheadOfTheFlushes() throws IOException {
        for (int round = 0; round < QUEUES; round++) {
            store.write();
        }
        store.flush();

        assertThat(confirmedCopies()).isEqualTo(3 * COPIES_PER_PORTION);
    }

    @Test
    void steadyTrafficDoesNotStarveTheCopies() throws IOException {
        for (int position = 0; position < 3 * QUEUES; position++) {
            quiet.publish(position, PORTION / 4);
            store.write();
            if (position % 3 == 2) {
                store.flush();
                store.chores.runAll();
            }
        }

        assertThat(confirmedCopies()).isEqualTo(QUEUES);
    }

    @Test
    void aQueuesLaterOperationsWaitBehindItsCopy() throws IOException {
        last.publish(1, SMALL);
        List<Stored> read = last.read(0);
        last.delete(0);
        AtomicBoolean isSafe = last.safe();

        store.step();
        assertThat(last.confirms).isEmpty();
        assertThat(isSafe).isFalse();

        store.settle();
        assertThat(last.confirms).containsExactly(0L, 1L);
        assertThat(read).extracting(Stored::position).contains(1L);
        assertThat(isSafe).isTrue();
        assertThat(last.flushed()).containsExactly(1L);
    }

    @Test
    void aWaitForAllQueuesOfTheLoopCoversAllCopies() throws IOException {
        AtomicBoolean isFlushed = new AtomicBoolean();
        store.loop.run(() -> store.messages.whenFlushed(store.loop, () -> isFlushed.set(true)));

        for (int step = 0; step < QUEUES; step++) {
            store.step();
            if (isFlushed.get()) {
                assertThat(last.flushed()).containsExactly(0L);
            }
        }

        assertThat(isFlushed).isTrue();
    }

    @Test
    void aShutdownWritesAllCopies() throws IOException {
        store.messages.stop(Map.of());

        store.step();

        assertThat(last.flushed()).containsExactly(0L);
    }
}
