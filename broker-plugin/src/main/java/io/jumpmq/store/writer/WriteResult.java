package io.jumpmq.store.writer;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.store.messages.MessageSegments.Commit;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one round of writing has brought.
 *
 * @param commit null: no messages
 * @param journal whether the catalog's journal was written to
 * @param logs the queues that persistent messages are from
 * @param durableTo up to where each of them is durable with this
 * @param recorded run when this counts as durable
 * @param flushed run only after a flush, also where confirms do not wait for one
 * @param deleted queues
 * @param bytes about how much memory it keeps from being freed
 * @param last whether the store stops with it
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
    /** Tells the queues, all of one loop in one turn: their confirms leave together. */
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
