package io.jumpmq.broker.transfer;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.fence.RouteSource;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.broker.transfer.Transfer.Sending;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The target of every {@link Transfer} into queues of this cluster. It keeps many messages in flight, and keeps their
 * order by three rules:
 *
 * <ul>
 * <li>The messages in flight form one {@linkplain RouteVersion#round round}. A queue that refuses one of them refuses
 *     the rest, so the transfer can start again from the oldest, in a new round.
 * <li>All messages in flight were routed by the same version of the catalog. After a change, the next message waits for
 *     their answers, because one of them may be refused and routed again.
 * <li>A queue refuses a message that was sent before the last change of the nodes' {@linkplain
 *     RouteVersion#availability availability}. Its sender then catches up with the catalog, and sends it again only if
 *     it has not been replaced.
 * </ul>
 *
 * <p>A message is sent again only to the queues that lack it.
 */
public final class QueueTarget implements Transfer.Target {
    /** Chooses the queues of a transfer's messages. */
    public interface Sender {
        /**
         * Routes a message by the current catalog. A sender that the cluster can replace must check here that the
         * catalog still gives it the job.
         *
         * @param isFirst false if the message was routed before, so that statistics must not count it again
         * @return null if the message must wait until the sender resumes the transfer
         * @throws AmqpException if the message must not be sent, which counts as its failure
         */
        @Nullable Routed route(Delivery delivery, boolean isFirst);

        /** Called when a routed message is sent to these queues, or to none because it is unroutable. */
        void sending(Message message, QueuePort[] queues);

        /** Called once for each call of {@link #sending}, after the transfer has received the outcome. */
        default void answered() {}
    }

    /** A message in the form in which it is published, and its queues. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Routed(Message message, Route.Target... queues) {}

    private final Loop loop;
    private final Catalog catalog;

    private final RouteSource routes;
    private final @Nullable Pacing pacing;
    private final Sender sender;

    /** The messages that were sent, from the oldest unanswered one on. */
    private final ArrayDeque<Attempt> inFlight = new ArrayDeque<>();

    /** The queues that have not accepted a message of this round, each with its first such answer. */
    private final Map<QueuePort, PublishOutcome> failedQueues = new HashMap<>();

    private @Nullable Transfer transfer;
    private long round;

    /** The version of the catalog by which the messages in flight were routed. */
    private long version = RouteSource.CHANGING;

    private boolean awaitsCatalog;
    private boolean hasMissedCatchUp;
    private boolean awaitsTurn;

    /** @param pacing the flow control; null for a short batch, which must not wait for credit or an alarm */
    public QueueTarget(Loop loop, Catalog catalog, RouteSource routes, @Nullable Pacing pacing, Sender sender) {
        this.loop = loop;
        this.catalog = catalog;

        this.routes = routes;
        this.pacing = pacing;
        this.sender = sender;
        this.round = routes.nextRound();
    }

    @Override
    public void start(Transfer started) {
        transfer = started;
        if (pacing != null) {
            pacing.start(started);
        }
        if (routes.mayLag()) {
            catchUp();
        }
    }

    @Override
    public Sending send(Delivery delivery, Transfer.Answer answer) {
        if (hasMissedCatchUp) {
            hasMissedCatchUp = false;
            throw new AmqpException(ReplyCode.RESOURCE_ERROR, "the current routes cannot be read from the cluster");
        }
        long now = routes.version();
        if (mustAwaitTurn() || awaitsCatalog || (!inFlight.isEmpty() && (now != version || !failedQueues.isEmpty()))) {
            return Sending.BLOCKED;
        }
        long index = routes.index();
        long availability = routes.mayLag()
                ? RouteVersion.CURRENT
                : catalog.cluster().availability().version();
        SendHistory history = answer.history();
        Routed routed = now == RouteSource.CHANGING ? null : sender.route(delivery, history.noteRouting());
        if (now == RouteSource.CHANGING || routes.version() != now) {
            awaitsCatalog = true;
            routes.afterChange(loop, this::resume);
            return Sending.BLOCKED;
        } else if (routed == null) {
            return Sending.BLOCKED;
        }
        Route.Target[] targets = history.lacking(routed.queues());
        if (targets.length == 0 && history.isInSomeQueue()) {
            answer.accepted(); // The queues that lacked the message are no longer on its route.
            return Sending.SENT;
        }
        QueuePort[] queues = Route.queuesOf(targets);
        if (pacing != null && !pacing.admit(routed.message(), queues)) {
            return Sending.BLOCKED;
        }
        if (!failedQueues.isEmpty()) {
            failedQueues.clear();
            round = routes.nextRound();
        }
        version = now;
        sender.sending(routed.message(), queues);
        new Attempt(targets, answer).publish(routed.message(), index, availability);
        return Sending.SENT;
    }

    /** Whether the loop's turn is used up. If so, the transfer resumes in a turn of its own. */
    private boolean mustAwaitTurn() {
        if (!awaitsTurn && loop.isTurnFull()) {
            awaitsTurn = true;
            loop.schedule(
                    () -> {
                        awaitsTurn = false;
                        Objects.requireNonNull(transfer).resume();
                    },
                    0);
        }
        return awaitsTurn;
    }

    private void catchUp() {
        awaitsCatalog = true;
        routes.catchUp(loop, version, isDone -> {
            hasMissedCatchUp = !isDone;
            resume();
        });
    }

    private void resume() {
        awaitsCatalog = false;
        Objects.requireNonNull(transfer).resume();
    }

    /**
     * Ends the round for one queue. A new leader of that queue would not know of the refusal, so the messages in flight
     * to it are marked as stale, in case they are resent.
     *
     * <p>Only a queue's first failure can show that the route is outdated, because the queue then refuses the rest of
     * the round as stale. The transfer resends a message with an outdated route at once, so the target reports such a
     * route only in a round in which it waits for the catalog.
     *
     * @return the outcome to report
     */
    private PublishOutcome noteFailure(QueuePort queue, PublishOutcome outcome) {
        PublishOutcome first = failedQueues.get(queue);
        if (first != null) {
            return Transfer.isOutdated(outcome) ? first : outcome;
        }
        if (Transfer.isOutdated(outcome) && failedQueues.values().stream().noneMatch(Transfer::isOutdated)) {
            catchUp();
        }
        failedQueues.put(queue, outcome);
        inFlight.forEach(attempt -> attempt.markStale(queue));
        return outcome;
    }

    /** Also keeps the messages that wait for a queue's next leader from arriving after those of a later transfer. */
    @Override
    public void stop() {
        inFlight.forEach(attempt -> attempt.markStale(null));
        if (pacing != null) {
            pacing.stop();
        }
    }

    /** Describes why a queue has not accepted a message. */
    private static String describe(QueuePort queue, PublishOutcome outcome) {
        return "queue '" + queue.name() + "' "
                + switch (outcome) {
                    case REFUSED -> "is full";
                    case DELETED -> "was deleted";
                    case STALE -> "knows a newer version of the routes";
                    case ACCEPTED, UNROUTABLE, UNREACHABLE, UNKNOWN -> "is unreachable";
                };
    }

    /** One attempt to send a message to the queues that lack it. */
    private final class Attempt implements Publication.Settlement {
        private final Route.Target[] targets;
        private final Publication[] sent;
        private final Transfer.Answer answer;
        private int unanswered;
        private PublishOutcome failure = PublishOutcome.ACCEPTED;
        private String reason = "";

        Attempt(Route.Target[] targets, Transfer.Answer answer) {
            this.targets = targets;
            this.sent = new Publication[targets.length];
            this.answer = answer;
            this.unanswered = targets.length;
        }

        void publish(Message message, long index, long availability) {
            SendHistory history = answer.history();
            if (targets.length == 0) {
                failure = PublishOutcome.UNROUTABLE;
                reason = UNROUTABLE;
                report();
                return;
            }
            inFlight.add(this);
            Message copy = message.forQueues(targets.length);
            for (int i = 0; i < targets.length; i++) {
                sent[i] = new Publication(copy, i, 0, PublishSource.BROKER_RETRYING, 1, loop, this)
                        .routedBy(new RouteVersion(targets[i].epoch(), index, round, availability));
                if (history.mayHaveArrived()) {
                    sent[i].markResent();
                }
            }
            for (int i = 0; i < targets.length; i++) {
                targets[i].queue().publish(loop, sent[i]);
            }
        }

        /** @param queue null for all queues */
        void markStale(@Nullable QueuePort queue) {
            for (int i = 0; i < sent.length; i++) {
                if (queue == null || targets[i].queue().equals(queue)) {
                    sent[i].routedBy(sent[i].route().asStale());
                }
            }
        }

        @Override
        public void settled(Publication publication, PublishOutcome outcome) {
            Route.Target target = targets[(int) publication.sequenceNumber()];
            if (outcome != PublishOutcome.ACCEPTED) {
                failed(target.queue(), outcome, publication.isResent());
            } else if (targets.length > 1) {
                answer.history().noteAccepted(target);
            }
            if (--unanswered == 0) {
                while (!inFlight.isEmpty() && inFlight.element().unanswered == 0) {
                    inFlight.remove();
                }
                report();
            }
        }

        private void failed(QueuePort queue, PublishOutcome outcome, boolean wasResent) {
            if (wasResent || outcome == PublishOutcome.UNKNOWN) {
                answer.history().noteMayHaveArrived();
            }
            PublishOutcome cause = noteFailure(queue, outcome);
            if (failure == PublishOutcome.ACCEPTED || Transfer.isOutdated(failure)) {
                failure = cause;
                reason = describe(queue, cause);
            }
        }

        private void report() {
            if (failure == PublishOutcome.ACCEPTED) {
                answer.accepted();
            } else {
                answer.failed(failure, reason);
            }
            sender.answered();
        }
    }
}
