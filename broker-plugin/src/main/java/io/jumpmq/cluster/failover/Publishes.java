package io.jumpmq.cluster.failover;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishLedger;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.metrics.DropReason;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The publishes from one loop to one queue that have no outcome yet. They are numbered and kept, and are resent in
 * order to each new leader until one reports their outcome.
 */
final class Publishes {

    private static final class Kept {
        final Message message;

        /** Null if the publisher wants no confirm. */
        final @Nullable Publication publication;

        /** How many leaders may have enqueued the message. */
        int attempts;

        /** A lower bound of the position that any leader has given the message. */
        long position = Resumption.NO_RESENDS;

        long sentMillis;
        int chargedBytes;

        Kept(Message message, @Nullable Publication publication) {
            this.message = message;
            this.publication = publication;
        }
    }

    /** Receives the answers of one leader. */
    private final class Answers implements PublishLedger, Publication.Settlement {
        private final Attachment leader;

        Answers(Attachment leader) {
            this.leader = leader;
        }

        @Override
        public void settled(Publication sent, PublishOutcome outcome) {
            answered(sent.sequenceNumber(), outcome);
        }

        @Override
        public void answered(long number, PublishOutcome outcome) {
            onAnswer(leader, number, outcome);
        }

        @Override
        public QueueLag lag() {
            QueueLag[] sum = {QueueLag.NONE};
            kept.forEach((number, publish) -> {
                if (publish.attempts > 0 && awaitsSafety(publish)) {
                    long ageMillis = owner.loop.nowMillis() - publish.sentMillis;
                    sum[0] = sum[0].and(new QueueLag(1, publish.message.footprint(), ageMillis));
                }
            });
            return sum[0];
        }
    }

    private final OriginQueue owner;
    private final CreditRequests credit;
    private final UnackedDeliveries<Kept> kept;
    private @Nullable Answers answers;
    private int inFlight;

    Publishes(OriginQueue owner) {
        this.owner = owner;
        this.credit = new CreditRequests(owner.loop);
        this.kept = new UnackedDeliveries<>(owner.origin.queues.firstNumber());
    }

    long nextNumber() {
        return kept.nextTag();
    }

    boolean awaitsCredit() {
        return !credit.isEmpty();
    }

    boolean isEmpty() {
        return kept.size() == 0;
    }

    boolean isInFlight() {
        return inFlight > 0;
    }

    /**
     * Keeps a publish until the leader reports its outcome, and sends it as soon as there is a leader.
     *
     * @param publication null if the publisher wants no confirm
     */
    void add(Message message, @Nullable Publication publication) {
        Attachment leader = owner.attachment();

        owner.refreshPosition();
        Kept publish = new Kept(message, publication);
        long number = kept.add(publish);
        publish.chargedBytes = owner.origin.keep(message);
        if (leader != null && leader.takesWork()) {
            send(leader, number, publish);
        } else {
            owner.requireLeader();
        }
    }

    void requestCredit(Runnable grant) {
        Attachment leader = owner.attachment();
        credit.add(leader != null && leader.takesWork() ? leader.port : null, kept.nextTag(), kept.size(), grant);
    }

    /**
     * The lowest position at which an earlier leader may have enqueued one of these publishes. A new leader looks for
     * duplicates from there on.
     */
    long resendFrom() {
        long[] lowest = {Resumption.NO_RESENDS};
        kept.forEach((number, publish) -> {
            if (publish.attempts > 0) {
                lowest[0] = Math.min(lowest[0], publish.position);
            }
        });
        return lowest[0];
    }

    /** Registers for the answers of a leader that has accepted the resumption. */
    void attach(Attachment leader) {
        answers = new Answers(leader);
        leader.port.attach(owner.loop, answers);
    }

    void sendWaiting(Attachment leader) {
        Map<Long, Kept> waiting = new LinkedHashMap<>();
        kept.forEach(waiting::put);
        waiting.forEach((number, publish) -> {
            if (publish.position != Resumption.NO_RESENDS) {
                owner.queue.origins().countResent();
            }
            send(leader, number, publish);
        });
        credit.resend(leader.port);
    }

    private void send(Attachment leader, long number, Kept publish) {
        Publication client = publish.publication;
        Publication sent = new Publication(
                publish.message,
                number,
                client == null ? 0 : client.unconfirmed(),
                client == null ? PublishSource.CLIENT : client.source(),
                1,
                owner.loop,
                Objects.requireNonNull(answers));
        sent.routedBy(client == null ? RouteVersion.NONE : client.route());
        leader.port.publish(
                owner.loop,
                new NumberedPublish(
                        owner.origin.origin.id(),
                        number,
                        publish.attempts > 0 || (client != null && client.isResent()),
                        awaitsSafety(publish),
                        false,
                        sent));
        publish.attempts++;
        publish.position = Math.min(publish.position, owner.position());
        publish.sentMillis = owner.loop.nowMillis();
        inFlight++;
    }

    /**
     * Whether the leader must answer a publish only once it is safe. That is so if the publisher wants a confirm, or if
     * the queue can fail over: a failover keeps only the safe messages, so the others must stay here to be resent. A
     * planned leader transfer keeps them all.
     */
    private boolean awaitsSafety(Kept publish) {
        return publish.publication != null || owner.queue.failsOver();
    }

    private void onAnswer(Attachment leader, long number, PublishOutcome outcome) {
        Kept publish = leader.hasEnded() ? null : kept.get(number);
        if (publish == null) {
            return;
        }
        inFlight--;
        if (outcome == PublishOutcome.UNREACHABLE || outcome == PublishOutcome.UNKNOWN) {
            publish.attempts -= outcome == PublishOutcome.UNREACHABLE ? 1 : 0;
            owner.resigned(leader);
        } else {
            kept.take(number);
            finish(number, publish, outcome);
        }
        owner.answered(leader);
    }

    void detached() {
        answers = null;
        inFlight = 0;
        credit.detached();
    }

    /**
     * Fails all unanswered publishes.
     *
     * @param ifUnsent the outcome of those that no leader can have enqueued
     */
    void fail(PublishOutcome ifUnsent) {
        boolean isDeleted = owner.queue.record().isDeleted();
        kept.takeUpTo(kept.nextTag() - 1, (number, publish) -> {
            PublishOutcome lost = publish.attempts > 0 ? PublishOutcome.UNKNOWN : ifUnsent;
            finish(number, publish, isDeleted ? PublishOutcome.DELETED : lost);
            if (publish.publication == null && !isDeleted) {
                owner.queue.route().port().countDrop();
            }
        });
    }

    private void finish(long number, Kept publish, PublishOutcome outcome) {
        release(number, publish);
        if (publish.publication != null && outcome == PublishOutcome.ACCEPTED) {
            publish.publication.accept(owner.loop);
            return;
        } else if (publish.publication != null) {
            if (publish.attempts > 1) {
                publish.publication.markResent();
            }
            publish.publication.answer(owner.loop, outcome);
            return;
        }
        DropReason reason = outcome.dropReason();
        if (reason != null) {
            owner.queue.origins().drops().count(reason, owner.queue.record(), 1);
        }
    }

    private void release(long number, Kept publish) {
        owner.origin.release(publish.message, publish.chargedBytes);
        credit.answered(number);
    }
}
