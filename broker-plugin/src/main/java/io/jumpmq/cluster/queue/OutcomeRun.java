package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishLedger;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends an origin the outcomes of its publishes to one queue. Consecutive publishes with the same outcome, a
 * <i>run</i>, share one {@link Report#OUTCOMES}.
 */
final class OutcomeRun implements Publication.Settlement {
    private final long queue;
    private final Outbox outbox;
    private final List<OutcomeRun> unflushed;
    private PublishOutcome outcome = PublishOutcome.ACCEPTED;
    private long first;
    private int count;
    private boolean isClosed;

    /**
     * Creates the sender of one queue's outcomes.
     *
     * @param unflushed the lane's list of runs that must be written before its next batch is sent
     */
    OutcomeRun(long queue, Outbox outbox, List<OutcomeRun> unflushed) {
        this.queue = queue;
        this.outbox = outbox;
        this.unflushed = unflushed;
    }

    @Override
    public void settled(Publication publication, PublishOutcome next) {
        if (next != outcome || publication.sequenceNumber() != first + count) {
            flush();
        }
        if (count++ == 0) {
            first = publication.sequenceNumber();
            outcome = next;
            unflushed.add(this);
            outbox.wake();
        }
    }

    void flush() {
        if (count > 0 && !isClosed) {
            write(outbox.begin(Report.OUTCOMES, queue).writeLong(first).writeInt(count), outcome);
            outbox.end();
        }
        count = 0;
    }

    /**
     * Sends no more outcomes, because the origin would mistake them for outcomes of the publishes that it sends after
     * its next resumption.
     */
    void close() {
        isClosed = true;
    }

    /**
     * Writes an outcome. A deleted queue is reported as unreachable, because the origin learns of the deletion from its
     * own catalog.
     */
    private static void write(ByteBuf out, PublishOutcome outcome) {
        Numbers.PUBLISH_OUTCOMES.write(out, outcome == PublishOutcome.DELETED ? PublishOutcome.UNREACHABLE : outcome);
    }

    /**
     * Reads a run, and answers each of its publishes.
     *
     * @param ledger null if the origin has detached
     */
    static void read(ByteBuf in, @Nullable PublishLedger ledger) {
        long first = in.readLong();
        int count = in.readInt();
        PublishOutcome outcome = Numbers.PUBLISH_OUTCOMES.read(in);
        for (int i = 0; ledger != null && i < count; i++) {
            ledger.answered(first + i, outcome);
        }
    }
}
