package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SMALL;
import static io.jumpmq.store.writer.StoreUnderTest.entry;
import static io.jumpmq.store.writer.StoreUnderTest.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.store.FlushedMessages;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What each operation stores, and which confirms it causes, while the disk has space. */
class WriteRoundTest {
    private final StoreUnderTest store = new StoreUnderTest();
    private final Log queue = store.open(1);

    WriteRoundTest() throws IOException {}

    @Test
    void eachQueueHearsOncePerRoundOfItsLastPersistentMessage() throws IOException {
        Log sameLoop = store.open(2);
        Log otherLoop = store.open(3, new Loop(1, store));
        queue.publish(0, SMALL);
        otherLoop.publish(20, SMALL);
        sameLoop.publish(10, SMALL);
        queue.publish(1, SMALL);
        store.write();
        otherLoop.publish(21, SMALL);
        store.write();

        assertThat(queue.confirms).containsExactly(1L);
        assertThat(sameLoop.confirms).containsExactly(10L);
        assertThat(otherLoop.confirms).containsExactly(20L, 21L);
    }

    @Test
    void aQueueHearsOfItsMessagesOnItsOwnLoop() throws IOException {
        Loop second = new Loop(1, store);
        Log other = store.open(2, second);
        queue.publish(0, SMALL);
        other.publish(0, SMALL);
        store.messages.writer.writeRound();

        store.turns.step();
        assertThat(queue.confirms).containsExactly(0L);
        assertThat(other.confirms).isEmpty();
    }

    @Test
    void transientMessagesAndAFollowersMessagesAreNotConfirmed() throws IOException {
        queue.call(log -> log.append(entry(0, SMALL), false));
        queue.put(1, SMALL);
        List<Stored> read = queue.read(0);
        store.settle();

        assertThat(read).extracting(Stored::position).containsExactly(0L, 1L);
        assertThat(queue.confirms).isEmpty();
        assertThat(store.messages.figures().messages().pagedOut()).isOne();
    }

    @Test
    void theOperationsOfOneTurnTakeEffectInOrder() throws IOException {
        queue.call(log -> {
            LongStream.range(0, 6).forEach(position -> log.put(message(position, SMALL)));
            log.delete(0);
            log.deleteAll(2, 4);
            log.put(message(3, SMALL));
            log.setState(5, 7, null);
        });
        store.settle();

        assertThat(queue.flushed()).containsExactly(1L, 3L, 5L);
        assertThat(queue.flushedMessages()).extracting(Stored::deliveryCount).containsExactly(0, 0, 7);
    }

    @Test
    void aReplacementDoesNotBringBackADeletedMessage() throws IOException {
        queue.put(0, SMALL);
        queue.put(1, SMALL);
        queue.delete(1);
        queue.call(log -> log.replace(message(0, 2 * SMALL)));
        queue.call(log -> log.replace(message(1, 2 * SMALL)));
        store.settle();

        assertThat(queue.flushedMessages())
                .extracting(stored -> stored.message().footprint())
                .containsExactly(2 * SMALL);
        assertThat(store.unflushedBytes()).isZero();
    }

    @Test
    void anAssignmentTableIsStored() throws IOException {
        queue.call(log -> log.saveTable(new byte[] {1, 2}));
        store.settle();

        assertThat(new FlushedMessages(store.disk.flushed()).table(1)).containsExactly(1, 2);
    }

    @Test
    void aDeletedQueueLeavesNothingBehindEvenIfItSavesItsStateLater() throws IOException {
        queue.put(0, SMALL);
        store.settle();
        queue.call(log -> {
            log.deleteQueue();
            log.saveTable(new byte[] {1, 2});
            log.saveProgress(1, 2);
        });
        store.settle();

        assertThat(queue.flushed()).isEmpty();
        assertThat(store.messages.queues()).isEmpty();
    }

    @Test
    void aReplicasProgressIsStored() throws IOException {
        queue.call(log -> log.saveProgress(1, 2));
        store.settle();

        assertThat(new FlushedMessages(store.disk.flushed()).progress(1)).isEqualTo(new Progress(1, 2));
    }
}
