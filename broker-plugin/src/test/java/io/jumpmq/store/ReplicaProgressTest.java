package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the record of how far a replica has caught up with its leader. On disk, it must match exactly the messages that
 * the replica has flushed.
 */
class ReplicaProgressTest {
    private SteppedReplica replica;

    @BeforeEach
    void open() throws IOException {
        replica = new SteppedReplica();
    }

    private void put(long position) {
        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[40_000]);
        replica.call(log ->
                log.put(new Stored(position, message, Long.MAX_VALUE, 0, null, true, false, null, Stored.NO_BUCKET)));
        replica.settle();
    }

    private List<Boolean> saveProgress(long step) {
        replica.call(log -> log.saveProgress(7, step));
        List<Boolean> safe = replica.safe();
        replica.settle();
        return safe;
    }

    private SteppedReplica restarted() throws IOException {
        return new SteppedReplica(replica.catalog.flushed(), replica.disk.flushed());
    }

    private static Progress progressOf(SteppedReplica started) {
        return started.store.messages().progressAtStart().get(SteppedReplica.QUEUE);
    }

    @Test
    void theLatestProgressSurvivesCompactionAndRestarts() throws IOException {
        saveProgress(1);
        saveProgress(2);
        for (int starts = 0; starts < 3; starts++) {
            replica = restarted();
            assertThat(progressOf(replica)).isEqualTo(new Progress(7, 2));
        }
        for (int i = 0; i < 10; i++) {
            put(1);
            replica.call(log -> log.delete(1));
            replica.safe();
            replica.settle();
        }
        assertThat(replica.store.messages().figures().segments()).isLessThanOrEqualTo(2);
        assertThat(progressOf(restarted())).isEqualTo(new Progress(7, 2));
    }

    @Test
    void progressIsWrittenAfterMessagesThatWaitForDiskSpace() throws IOException {
        saveProgress(1);
        replica.disk.room(0);
        for (long position = 0; position < 5; position++) {
            put(position);
        }
        List<Boolean> safe = saveProgress(2);
        assertThat(safe).isEmpty();
        assertThat(progressOf(new SteppedReplica(replica.catalog.flushed(), replica.disk.kill())))
                .isEqualTo(new Progress(7, 1));

        replica.disk.room(Long.MAX_VALUE / 2);
        replica.settle();
        assertThat(safe).hasSize(1);
        assertThat(progressOf(restarted())).isEqualTo(new Progress(7, 2));
    }
}
