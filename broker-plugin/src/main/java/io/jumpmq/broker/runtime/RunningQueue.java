package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A queue's leader, with the calls that only the {@link QueueRegistry} makes. Any thread may call them, unless stated.
 */
public interface RunningQueue extends QueueLeader {
    /** Creates leaders. */
    interface Factory {
        /**
         * Creates a leader that has not started.
         *
         * @param open opens the queue's log, which answers to the given listener
         */
        RunningQueue create(
                QueueContext context,
                QueueRecord queue,
                long storeId,
                Loop loop,
                Function<LogListener, MessageLog> open);
    }

    /** Starts a queue without replicas, on the catalog's loop and before other threads can reach it. */
    void startAlone(Recovered recovered);

    /** See {@link QueueRegistry#stopForwarding}. */
    void whenForwarded(Runnable done);

    /** See {@link QueueRegistry#stopConfirming}. */
    void stopConfirming(Runnable done);

    /** See {@link QueueRegistry#noteSeen}. */
    CompletableFuture<Long> noteSeen();

    /** Restarts the queue's {@code x-expires}. */
    void renewLease();

    QueueRecord record();

    /** See {@link QueueRegistry#reviewConsumers}. */
    NextReview reviewConsumers(RingLookup rings);

    /** A number that changes whenever a consumer subscribes. */
    long subscriptions();

    /** See {@link QueueRegistry#pausedKeys}. */
    OptionalLong pausedKeys();

    /** See {@link QueueRegistry#ringWaitsChanged}. Call it on the given loop. */
    void ringWaitsChanged(Loop from);

    /** Makes the queue set the barrier of its epoch if it has lost keys; see {@link BarrierRounds}. Call it on the given loop. */
    void epochRaised(Loop from);

    /** The last epoch before whose barrier the queue has safely settled all that others wait for. Any thread may call it. */
    long settledEpoch();

    /** Makes the queue read its {@linkplain SpreadRings#placeOf place} on a ring that spreads its consumers. */
    void placeChanged();

    /** Pages out as many messages as possible, because memory is short. */
    void pageOut();

    /** Makes the queue look at its deadlines and at the node's state, such as its memory or its clock. Any thread may call it. */
    void wake();
}
