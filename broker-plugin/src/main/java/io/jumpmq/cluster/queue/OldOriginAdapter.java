package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.ConfirmWindow;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Answers the publishes of an origin before protocol version 4, which knows them by their count on the lane. */
final class OldOriginAdapter implements ConfirmWindow.Output {
    private final Outbox outbox;
    private final ConfirmWindow window = new ConfirmWindow();

    /** The outcomes that are not acceptances, until they are sent. */
    private final Map<Long, PublishOutcome> failures = new HashMap<>();

    OldOriginAdapter(Outbox outbox) {
        this.outbox = outbox;
    }

    /** Counts a publish, and returns the receiver of its outcome. */
    Publication.Settlement nextPublish() {
        long count = window.open();
        return (publication, outcome) -> {
            if (outcome != PublishOutcome.ACCEPTED) {
                failures.put(count, outcome);
            }
            window.settle(count, outcome == PublishOutcome.ACCEPTED);
            outbox.wake();
        };
    }

    /** Sends the single outcomes, and returns the cumulative confirm for {@link Report#HAVE}. */
    long flush() {
        window.flush(this);
        return window.oldest() - 1;
    }

    @Override
    public void ack(long count, boolean multiple) {
        if (count > window.oldest()) {
            send(count, PublishOutcome.ACCEPTED);
        }
    }

    @Override
    public void nack(long count) {
        send(count, Objects.requireNonNull(failures.remove(count)));
    }

    private void send(long count, PublishOutcome outcome) {
        OutcomeRun.write(outbox.begin(Report.OUTCOME, count), outcome);
        outbox.end();
    }
}
