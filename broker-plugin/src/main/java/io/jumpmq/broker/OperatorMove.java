package io.jumpmq.broker;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.MovePermit;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.transfer.FetchingSource;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link Move}. Each message is acknowledged only when all its target queues have confirmed it, so none can be
 * lost. The first message that fails returns to its position and ends the move.
 */
final class OperatorMove implements Transfer.Listener {
    private final QueueRecord queue;
    private final MovePermit permit;
    private final Move move;
    private final CompletableFuture<Move.Outcome> done;
    private final ChannelCounters counters;
    private final FetchingSource fetching;
    private final Transfer transfer;
    private @Nullable String stopped;

    /**
     * Creates a move on the loop of {@code firehose}.
     *
     * @param source supplies the messages of {@code queue}
     */
    OperatorMove(
            Firehose firehose,
            QueueRecord queue,
            QueuePort source,
            MovePermit permit,
            Move move,
            CompletableFuture<Move.Outcome> done) {
        Loop loop = firehose.from();
        this.queue = queue;
        this.permit = permit;
        this.move = move;
        this.done = done;
        this.counters = firehose.broker().counters().channels(loop, firehose.vhost());
        ExchangeTarget target = ExchangeTarget.ofMove(firehose, this::prepare);
        this.fetching = new FetchingSource(loop, queue, source);
        this.transfer = new Transfer(fetching, target, move.count(), this);
    }

    void start() {
        transfer.startWithOne();
    }

    private Message prepare(Delivery delivery) {
        if (isLeaderChanging()) {
            throw new AmqpException(ReplyCode.RESOURCE_ERROR, "the queue's leader is changing");
        }
        counters.got(queue.settings().quorum(), false, delivery.redelivered());
        return move.published(delivery.message());
    }

    private boolean isLeaderChanging() {
        return !permit.isValid();
    }

    @Override
    public void failed(PublishOutcome outcome, String reason) {
        stopped = reason;
        transfer.stop();
    }

    @Override
    public void ended(@Nullable AmqpException problem) {
        int moved = (int) transfer.transferred();
        if (stopped == null && fetching.withheld() > 0) {
            stopped = "the queue withholds its remaining messages (" + fetching.withheld() + "), which wait for an"
                    + " acknowledgement, a retry, a limit, the end of a pause or a ring change;"
                    + " check its stuck keys and tenants";
        }
        boolean isInterrupted = (problem != null || stopped != null) && isLeaderChanging();
        permit.release();
        if (isInterrupted) {
            done.complete(new Move.Outcome(moved, Move.Outcome.LEADER_CHANGING.stopped()));
        } else if (problem == null) {
            done.complete(new Move.Outcome(moved, stopped));
        } else if (moved > 0) { // An error would tell the operator that nothing has moved.
            done.complete(new Move.Outcome(moved, problem.getMessage()));
        } else {
            done.completeExceptionally(problem);
        }
    }
}
