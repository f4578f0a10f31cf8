package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueMove;
import io.jumpmq.broker.catalog.QueueMove.Step;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.Delivery;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.broker.queue.QueueReply;
import io.jumpmq.broker.queue.QueueStat;
import io.jumpmq.broker.queue.Transfer;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends what a queue has to its new home, the first first; each message stays here until it is safe there. When that fails, all that is
 * on its way comes back, and it begins anew with the first. On the queue's loop.
 */
final class Departure {
    /** So long consumers may settle what they hold; then it goes with the others, and is delivered again. */
    private static final long SETTLING_MILLIS = 2_000;

    private static final long RETRY_MILLIS = 500;
    private static final long CONGESTED_MILLIS = 20;

    /** Publishers do not wait longer for a node that is behind; some time later it is tried again. */
    private static final long LAST_STEP_MILLIS = 2_000;

    private static final long HOLD_AGAIN_MILLIS = 10_000;
    private static final int WINDOW_MESSAGES = 4_096;
    private static final int WINDOW_BYTES = 2 << 20;

    /** With no more than this left, publishers can wait for the rest. */
    private static final int REST_MESSAGES = 2_000;

    private static final int REST_BYTES = 1 << 20;

    private final QueueContext context;
    private final QueueRecord queue;
    private final long site;
    private final Loop home;
    private final MessageQueue core;
    private final QueuePort target;
    private final Runnable goOn;
    private final long settledByMillis;

    private boolean isAsking;
    private boolean isSending;

    /** By so much positions grow on the way that were given since the start. */
    private long shift;

    /** Nothing more is taken, since what came could be overlooked: this node has said that nothing is left, or may have. */
    private boolean isClosed;

    /** Whether a step has been proposed, and its outcome is awaited. */
    private boolean isProposing;

    private boolean looksAgain;
    private boolean awaitsRoom;

    /** Since when publishers have waited, at most. */
    private long holdsSinceMillis;

    private long holdsAgainMillis;
    private long last = -1;
    private int open;
    private long openBytes;

    /** What did not arrive; not empty: nothing is sent until all that is open has been answered. */
    private final List<Delivery> failed = new ArrayList<>();

    private long waitsUntilMillis;

    /** After a failure one message has to arrive before others follow. */
    private boolean isTrying;

    /**
     * Begins.
     *
     * @param site the id of the one that is left
     * @param target the queue at its new home
     * @param goOn has {@link #goOn} called
     */
    Departure(
            QueueContext context,
            QueueRecord queue,
            long site,
            Loop home,
            MessageQueue core,
            QueuePort target,
            Runnable goOn) {
        this.context = context;
        this.queue = queue;
        this.site = site;
        this.home = home;
        this.core = core;
        this.target = target;
        this.goOn = goOn;
        QueueMove move = queue.move();
        this.isClosed = move != null && move.isLastStep(); // An earlier life of this node came so far.
        this.holdsSinceMillis = home.nowMillis();
        this.settledByMillis = home.nowMillis() + SETTLING_MILLIS;
        home.schedule(goOn, SETTLING_MILLIS);
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Whenever something has changed here, or in the catalog. */
    void goOn() {
        long now = home.nowMillis();
        if (!isSending) {
            if (core.unacknowledged() > 0 && now < settledByMillis) {
                return;
            }
            core.takeBackAll(now);
            askTarget();
            return;
        }
        if (!failed.isEmpty()) {
            if (open > 0 || now < waitsUntilMillis) {
                return;
            }
            core.release(List.copyOf(failed), now);
            failed.clear();
            last = -1;
            isTrying = true;
        }
        send(now);
        step();
    }

    /** An earlier life of this node may have passed on positions beyond this one's, from a former home whose clock was ahead. */
    private void askTarget() {
        if (isAsking) {
            return;
        }
        isAsking = true;
        target.stat(home, reply -> {
            if (reply instanceof QueueReply.Answered<QueueStat> answered) {
                shift = Math.max(0, answered.value().next() - core.firstNewPosition());
                isSending = true;
                goOn.run();
            } else {
                tryAgain(() -> isAsking = false);
            }
        });
    }

    /** A message with the place that it gets at the new home. */
    private Transfer shifted(Transfer transfer) {
        Delivery delivery = transfer.delivery();
        long position = delivery.position();
        return new Transfer(
                new Delivery(
                        delivery.message(),
                        position < core.firstNewPosition() ? position : position + shift,
                        delivery.attempt(),
                        delivery.acquiredCount(),
                        delivery.deliveryCount()),
                transfer.expiresAtMillis(),
                transfer.after());
    }

    private void send(long now) {
        if (target.congestion() != null) {
            awaitRoom();
            return;
        }
        while (open < (isTrying ? 1 : WINDOW_MESSAGES) && openBytes < WINDOW_BYTES && !core.awaitsLoad(now)) {
            Transfer transfer = core.transfer(last, now);
            if (transfer == null) {
                return;
            }
            Delivery delivery = transfer.delivery();
            Transfer sent = shifted(transfer);
            last = sent.delivery().position();
            open++;
            openBytes += delivery.message().footprint();
            target.take(
                    home,
                    sent,
                    new Publication(delivery.message(), 0, 1, home, (unused, outcome) -> onAnswer(delivery, outcome)));
        }
    }

    /** As a publisher does: the new home may have less memory, or a slower disk. */
    private void awaitRoom() {
        if (!awaitsRoom) {
            awaitsRoom = true;
            tryAgain(() -> awaitsRoom = false, CONGESTED_MILLIS);
        }
    }

    private void onAnswer(Delivery delivery, PublishOutcome outcome) {
        open--;
        openBytes -= delivery.message().footprint();
        if (outcome == PublishOutcome.ACCEPTED) {
            isTrying = false;
            core.arrived(delivery);
        } else {
            if (failed.isEmpty()) {
                waitsUntilMillis = home.nowMillis() + RETRY_MILLIS;
                home.schedule(goOn, RETRY_MILLIS);
            }
            failed.add(delivery);
        }
        goOn.run();
    }

    // What the nodes agree on.

    private void step() {
        QueueMove move = queue.move();
        if (move == null || move.from().id() != site || isProposing || !failed.isEmpty()) {
            return;
        }
        long now = home.nowMillis();
        if (!move.isLastStep()) {
            isClosed = false;
            holdsSinceMillis = now;
            if (isEndNear() && now >= holdsAgainMillis) {
                propose(Step.HOLD);
            }
        } else if (isEmpty() && haveAllLeft(move)) {
            isClosed = true;
            propose(Step.END);
        } else if (now - holdsSinceMillis > LAST_STEP_MILLIS) {
            holdsAgainMillis = now + HOLD_AGAIN_MILLIS;
            propose(Step.RESUME);
        }
        if (!looksAgain) { // Nobody tells when it is time, or somebody is not connected any more.
            looksAgain = true;
            tryAgain(() -> looksAgain = false);
        }
    }

    private boolean isEndNear() {
        return core.ready() <= REST_MESSAGES
                && core.readyBytes() <= REST_BYTES
                && core.dead() == 0
                && (core.ready() == 0 || !awaitsRoom);
    }

    private boolean isEmpty() {
        return core.ready() == 0 && core.unacknowledged() == 0 && core.dead() == 0;
    }

    /** Of those who are connected; who is not has nothing on its way. */
    private boolean haveAllLeft(QueueMove move) {
        return move.left().contains(context.incarnation().node())
                && move.left().containsAll(context.queues().placement().visitors());
    }

    private void propose(Step step) {
        isProposing = true;
        context.commands().stepMove(home, queue, step, outcome -> {
            if (outcome.failure() == null) {
                isProposing = false;
                goOn.run();
            } else {
                tryAgain(() -> isProposing = false);
            }
        });
    }

    /** Goes on a little later. */
    private void tryAgain(Runnable first) {
        tryAgain(first, RETRY_MILLIS);
    }

    private void tryAgain(Runnable first, long delayMillis) {
        home.schedule(
                () -> {
                    first.run();
                    goOn.run();
                },
                delayMillis);
    }
}
