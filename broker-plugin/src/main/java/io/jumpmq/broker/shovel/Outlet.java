package io.jumpmq.broker.shovel;

import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.transfer.SendHistory;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.broker.transfer.Transfer.Sending;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A shovel's {@link Transfer.Target}, which outlasts the connections to its destination. The transfer therefore keeps
 * its messages while the destination reconnects: if it requeued them each time, they would reach their queue's delivery
 * limit.
 */
final class Outlet implements Transfer.Target {
    private final Shovel shovel;
    private final boolean mayDiscard;
    private final DropCounters drops;
    private final Runnable onChange;

    /** The messages that were sent, from the oldest unanswered one on. */
    private final ArrayDeque<Attempt> attempts = new ArrayDeque<>();

    /** The target of the current connection; null while the destination is not open. */
    private Transfer.@Nullable Target target;

    private boolean isBlocked;

    /** @param onChange runs when a message is sent, blocked or answered */
    Outlet(Shovel shovel, ShovelSettings settings, DropCounters drops, Runnable onChange) {
        this.shovel = shovel;
        this.mayDiscard = settings.mayDiscard();
        this.drops = drops;
        this.onChange = onChange;
    }

    void attach(Transfer.Target opened, Transfer transfer) {
        target = opened;
        opened.start(transfer);
    }

    /**
     * Disconnects from the destination. Messages in flight fail, since their outcome is unknown, and further messages
     * are blocked until a destination is attached again.
     */
    void detach() {
        stop();
        while (!attempts.isEmpty()) {
            attempts.element().failed(PublishOutcome.UNKNOWN, "the destination did not confirm a message");
        }
    }

    boolean isAttached() {
        return target != null;
    }

    /** Whether the destination made the last message wait. */
    boolean isBlocked() {
        return isBlocked;
    }

    @Override
    public Sending send(Delivery delivery, Transfer.Answer answer) {
        onChange.run();
        if (target == null) {
            return Sending.BLOCKED;
        }
        Attempt attempt = new Attempt(answer);
        Sending sending = target.send(delivery, attempt);
        isBlocked = sending == Sending.BLOCKED;
        if (!isBlocked && attempt.answer != null) {
            attempts.add(attempt);
        }
        return sending;
    }

    @Override
    public void stop() {
        if (target != null) {
            target.stop();
            target = null;
        }
    }

    /**
     * One attempt to send a message. It passes on only the first answer, because a destination may still answer after
     * {@link #detach} has failed the message.
     */
    private final class Attempt implements Transfer.Answer {
        private final SendHistory history;
        private Transfer.@Nullable Answer answer;

        Attempt(Transfer.Answer answer) {
            this.answer = answer;
            this.history = answer.history();
        }

        private Transfer.Answer end(Transfer.Answer open) {
            answer = null;
            while (!attempts.isEmpty() && attempts.element().answer == null) {
                attempts.remove();
            }
            onChange.run();
            return open;
        }

        @Override
        public void accepted() {
            if (answer != null) {
                end(answer).accepted();
            }
        }

        @Override
        public SendHistory history() {
            return history;
        }

        @Override
        public void failed(PublishOutcome outcome, String reason) {
            if (answer == null) {
                return;
            } else if (mayDiscard && outcome == PublishOutcome.UNROUTABLE) {
                drops.count(DropReason.UNROUTABLE, shovel.toString(), 1);
                accepted();
                return;
            } else if (outcome == PublishOutcome.UNKNOWN) {
                history.noteMayHaveArrived();
            }
            end(answer).failed(outcome, reason);
        }
    }
}
