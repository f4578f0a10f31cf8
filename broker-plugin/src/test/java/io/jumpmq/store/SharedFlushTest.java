package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.session.amqp091.BasicFormat;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Records that no client waits for, such as deletions, cause no flush of their own, but are always included in a later
 * one.
 */
class SharedFlushTest {
    private static final int STORED = 20;

    private SteppedReplica replica;

    @BeforeEach
    void storeMessages() throws IOException {
        replica = new SteppedReplica();
        replica.call(log -> LongStream.range(0, STORED).forEach(position -> log.put(message(position, 10))));
        replica.settle();
    }

    private static Stored message(long position, int size) {
        Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), new byte[size]);
        return new Stored(position, message, Long.MAX_VALUE, 0, null);
    }

    private int messagesOn(SimulatedDisk disk) throws IOException {
        return new SteppedReplica(replica.catalog.flushed(), disk).contents().size();
    }

    private void deleteAndLoad(long position) {
        replica.call(log -> {
            log.delete(position);
            log.load(new long[] {position + 1}, 1000, 0);
        });
        replica.step();
    }

    @Test
    void aReadWritesPendingDeletionsAndTheIdleStoreFlushesThem() throws IOException {
        deleteAndLoad(0);
        assertThat(replica.loads).hasSize(1);
        assertThat(messagesOn(replica.disk.kill())).isEqualTo(STORED - 1);
        assertThat(messagesOn(replica.disk.flushed())).isEqualTo(STORED);
        replica.step();
        assertThat(messagesOn(replica.disk.flushed())).isEqualTo(STORED - 1);
    }

    @Test
    void aBusyStoreFlushesDeletionsWithEveryTenthWrite() throws IOException {
        LongStream.range(0, 15).forEach(this::deleteAndLoad);
        assertThat(messagesOn(replica.disk.flushed())).isEqualTo(STORED - 10);
    }

    @Test
    void aRequestedFlushCoversEarlierWrites() throws IOException {
        deleteAndLoad(0);
        List<Boolean> safe = replica.safe();
        replica.step();
        assertThat(safe).hasSize(1);
        assertThat(messagesOn(replica.disk.flushed())).isEqualTo(STORED - 1);
    }

    @Test
    void aReplicasMessagesAreFlushedWhenAFlushIsRequested() throws IOException {
        replica.call(log -> log.put(message(STORED, 10)));
        replica.step();
        assertThat(messagesOn(replica.disk.flushed())).isEqualTo(STORED);
        List<Boolean> safe = replica.safe();
        replica.step();
        assertThat(safe).hasSize(1);
        assertThat(messagesOn(replica.disk.flushed())).isEqualTo(STORED + 1);
    }
}
