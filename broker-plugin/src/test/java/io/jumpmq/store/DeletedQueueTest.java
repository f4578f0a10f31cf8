package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.catalog.JournalRecorder;
import io.jumpmq.store.writer.DiskMessageStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * A catalog snapshot must list a deleted queue until the message log has flushed the deletion. Otherwise a start finds
 * messages of an unknown queue, and refuses the store.
 */
class DeletedQueueTest {
    private static void put(SteppedReplica replica, long position) {
        Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), new byte[10]);
        replica.call(log -> log.put(new Stored(position, message, Long.MAX_VALUE, 0, null)));
    }

    private static void deleteQueueAndSnapshot(SteppedReplica replica) throws IOException {
        replica.call(ReplicaLog::deleteQueue);
        replica.settle();
        ((JournalRecorder) replica.store.recorder()).begin(List.of());
    }

    private static void assertSurvivesPowerLoss(SteppedReplica replica) throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            StoreFiles files = new StoreFiles(replica.catalog.crash(random), replica.disk.crash(random));
            assertThat(files.check().findings()).as("seed %d", seed).isEmpty();
        }
    }

    private static boolean isKnown(SteppedReplica replica) {
        return ((DiskMessageStore) replica.store.messages()).queues().contains(SteppedReplica.QUEUE);
    }

    @Test
    void aSnapshotListsAQueueWhoseDeletionWaitsForTheFlushInterval() throws IOException {
        SteppedReplica replica = SteppedReplica.flushingEvery(Duration.ofSeconds(1));
        put(replica, 0);
        replica.settle();
        replica.store.holdFlushes(true);
        deleteQueueAndSnapshot(replica);
        assertSurvivesPowerLoss(replica);

        replica.store.holdFlushes(false);
        replica.settle();
        assertThat(isKnown(replica)).isFalse();
    }

    @Test
    void aSnapshotListsAQueueWhoseDeletionWaitsForDiskSpace() throws IOException {
        SteppedReplica replica = new SteppedReplica();
        replica.disk.room(0);
        int messages = 3_000;
        for (int position = 0; position < messages; position++) {
            put(replica, position);
        }
        replica.settle();
        // Single deletions use up the space that the last segment reserves for them.
        for (int i = 0; i < 300; i++) {
            long position = i;
            replica.call(log -> log.delete(2 * position + 1));
            replica.settle();
        }
        replica.call(ReplicaLog::deleteQueue);
        replica.store.messages().whenCatalogFlushed(() -> {});
        replica.step();
        ((JournalRecorder) replica.store.recorder()).begin(List.of());
        assertSurvivesPowerLoss(replica);

        replica.disk.room(1 << 30);
        replica.store.pass(Duration.ofMinutes(1));
        replica.settle();
        assertThat(isKnown(replica)).isFalse();
    }
}
