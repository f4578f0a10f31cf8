package io.jumpmq.cluster.queue;

import io.jumpmq.broker.flow.CreditAccount;
import io.jumpmq.broker.flow.CreditSource;
import io.jumpmq.broker.flow.Credits;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.ConfirmWindow;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;

/** Serves an origin before protocol version 4, which identifies publishes and deliveries by their count on the lane. */
final class OldOriginAdapter implements ConfirmWindow.Output {
    private record Held(LeaderPort queue, Delivery delivery) {}

    private final Outbox outbox;
    private final CreditAccount credit;
    private final UnackedDeliveries<Held> held = new UnackedDeliveries<>();
    private final ConfirmWindow window = new ConfirmWindow();

    /** The outcomes that are not acceptances, until they are sent. */
    private final Map<Long, PublishOutcome> failures = new HashMap<>();

    // As last reported.
    private long takenBytes;
    private long confirmed;

    OldOriginAdapter(Outbox outbox, Credits credits) {
        this.credit = new CreditAccount(credits, 0, outbox::wake);
        this.outbox = outbox;
    }

    void delivered(LeaderPort queue, Delivery delivery) {
        held.add(new Held(queue, delivery.withoutBody()));
    }

    /** Looks up a delivery by its count, and forgets it if it is settled. */
    void find(long tag, boolean isSettled, BiConsumer<LeaderPort, Delivery> visitor) {
        Held found = isSettled ? held.take(tag) : held.get(tag);
        if (found != null) {
            visitor.accept(found.queue, found.delivery);
        }
    }

    void takeBack(BiConsumer<LeaderPort, Delivery> visitor) {
        held.takeUpTo(held.nextTag() - 1, (tag, one) -> visitor.accept(one.queue, one.delivery));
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

    /** Spends credit for the origin, which requests none. */
    void spend(CreditSource queue, Message message) {
        credit.spend(queue, message.footprint());
    }

    /** Sends the outcomes. The received bytes leave the origin's window unless it has to wait. */
    void flush(long receivedBytes, boolean hasAlarm) {
        window.flush(this);
        long taken = hasAlarm || credit.isBlocked() ? takenBytes : receivedBytes;
        if (taken != takenBytes || window.oldest() - 1 != confirmed) {
            takenBytes = taken;
            confirmed = window.oldest() - 1;
            outbox.begin(Report.HAVE, confirmed).writeLong(takenBytes);
            outbox.end();
        }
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
