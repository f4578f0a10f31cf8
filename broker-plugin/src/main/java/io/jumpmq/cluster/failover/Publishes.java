package io.jumpmq.cluster.failover;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.cluster.failover.Attachment.Phase;
import io.jumpmq.metrics.DropReason;
import org.jspecify.annotations.Nullable;

/** One loop's unanswered publishes to one queue: numbered, kept, and sent in order to each leader until one answers. */
final class Publishes {

    private static final class Kept {
        final Message message;

        /** Null if the publisher wants no answer. */
        final @Nullable Publication publication;

        /** How many leaders may have taken it. */
        int attempts;

        /** No leader has given it a lower position. */
        long position = Resumption.NO_RESENDS;

        Kept(Message message, @Nullable Publication publication) {
            this.message = message;
            this.publication = publication;
        }
    }

    private final OriginQueue owner;
    private final UnackedDeliveries<Kept> kept = new UnackedDeliveries<>();
    private Publication.@Nullable Settlement answers;
    private int inFlight;
    private long bytes;
    private boolean isFull;

    Publishes(OriginQueue owner) {
        this.owner = owner;
    }

    /** Any thread, for which the answer is a moment old. */
    boolean isEmpty() {
        return kept.size() == 0;
    }

    boolean isInFlight() {
        return inFlight > 0;
    }

    /** @param publication null if the publisher wants no answer */
    void add(Message message, @Nullable Publication publication) {
        Attachment leader = owner.attachment();
        if (leader != null && leader.phase == Phase.DIRECT) {
            passThrough(leader, message, publication);
            return;
        }
        owner.refreshPosition();
        Kept publish = new Kept(message, publication);
        long number = kept.add(publish);
        count(message.footprint());
        if (leader != null && leader.takesWork()) {
            send(leader, number, publish);
        } else {
            owner.requireLeader();
        }
    }

    private void passThrough(Attachment leader, Message message, @Nullable Publication publication) {
        if (publication == null) {
            leader.port.publish(owner.loop, message);
        } else {
            leader.port.publish(owner.loop, publication);
        }
    }

    /** The lowest position at which a leader may have one of them. */
    long resendFrom() {
        long[] lowest = {Resumption.NO_RESENDS};
        kept.forEach((number, publish) -> {
            if (publish.attempts > 0) {
                lowest[0] = Math.min(lowest[0], publish.position);
            }
        });
        return lowest[0];
    }

    void sendWaiting(Attachment leader) {
        if (leader.phase == Phase.DIRECT) {
            kept.takeUpTo(kept.nextTag() - 1, (number, publish) -> {
                count(-publish.message.footprint());
                passThrough(leader, publish.message, publish.publication);
            });
        }
        kept.forEach((number, publish) -> {
            if (publish.position != Resumption.NO_RESENDS) {
                owner.queue.origins().countResent();
            }
            send(leader, number, publish);
        });
    }

    private void send(Attachment leader, long number, Kept publish) {
        if (answers == null) {
            answers = (sent, outcome) -> onAnswer(leader, sent.sequenceNumber(), outcome);
        }
        Publication client = publish.publication;
        Publication sent = new Publication(
                publish.message,
                number,
                client == null ? kept.size() : client.unconfirmed(),
                client != null && client.retriesRefusal(),
                1,
                owner.loop,
                answers);
        leader.port.publish(
                owner.loop, new NumberedPublish(owner.origin.origin.id(), number, publish.attempts > 0, sent));
        publish.attempts++;
        publish.position = Math.min(publish.position, owner.position());
        inFlight++;
        owner.checkpointSoon();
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
            finish(publish, outcome);
        }
        owner.answered(leader);
    }

    void detached() {
        answers = null;
        inFlight = 0;
    }

    void fail(boolean isDeleted) {
        kept.takeUpTo(kept.nextTag() - 1, (number, publish) -> {
            PublishOutcome lost = publish.attempts > 0 ? PublishOutcome.UNKNOWN : PublishOutcome.UNREACHABLE;
            finish(publish, isDeleted ? PublishOutcome.DELETED : lost);
        });
    }

    private void finish(Kept publish, PublishOutcome outcome) {
        count(-publish.message.footprint());
        if (publish.publication != null) {
            publish.publication.answer(owner.loop, outcome);
            return;
        }
        DropReason reason = outcome.dropReason();
        if (reason != null) {
            owner.queue.origins().drops().count(reason, owner.queue.record(), 1);
        }
    }

    private void count(long more) {
        bytes += more;
        owner.origin.keep(more);
        int window = owner.queue.origins().limits().publishBytes();
        if (isFull ? bytes <= window / 2 : bytes > window) {
            isFull = !isFull;
            owner.queue.countFullWindows(isFull ? 1 : -1);
        }
    }
}
