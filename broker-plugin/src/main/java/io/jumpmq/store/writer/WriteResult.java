package io.jumpmq.store.writer;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.store.messages.MessageSegments.Commit;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one {@link WriteRound}, which tells the {@link StoreFlusher} what to flush and whom to notify.
 *
 * @param commit the end of the data written to the message log; null if nothing was written
 * @param journal whether the catalog's journal was written to
 * @param logs the queues that had persistent messages in the round
 * @param durableTo for each of those queues, the position up to which the round makes it durable
 * @param recorded the actions to run when confirms may be sent: after the flush, or after the write if there is a flush
 *     interval
 * @param flushed the actions to run only after a real flush, even if confirms do not wait for flushes
 * @param deleted the ids of the queues whose deletion becomes durable with the round's flush
 * @param bytes the approximate memory that the round retains
 * @param last whether this is the last round before the store stops
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record WriteResult(
        @Nullable Commit commit,
        boolean journal,
        List<QueueLog> logs,
        long[] durableTo,
        List<Runnable> recorded,
        List<Runnable> flushed,
        List<Long> deleted,
        long bytes,
        boolean last) {
    /** Whether the round's records in the message log are flushed. */
    boolean isFlushed() {
        return commit == null || commit.isFlushed();
    }

    /** Notifies the queues. All queues of a loop are notified in one turn, so that their confirms are sent together. */
    void tellQueues() {
        BitSet told = new BitSet();
        for (QueueLog log : logs) {
            Loop loop = log.loop();
            if (!told.get(loop.index())) {
                told.set(loop.index());
                loop.submit(this::tellQueuesOf, loop);
            }
        }
    }

    private void tellQueuesOf(Loop loop) {
        for (int i = 0; i < durableTo.length; i++) {
            QueueLog log = logs.get(i);
            if (log.loop() == loop) {
                log.listener.durable(durableTo[i]);
            }
        }
    }
}
