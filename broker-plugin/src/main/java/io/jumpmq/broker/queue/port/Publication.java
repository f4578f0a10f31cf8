package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.WriteBehindLog;

/**
 * A message in flight to one or several queues, whose publisher waits for their answers. The queues answer from their
 * own loops. The answers are collected on the publisher's loop, and the publication is <i>settled</i> there when the
 * last one has arrived.
 */
public final class Publication {
    /** Called on the publisher's loop when the last queue has answered. */
    public interface Settlement {
        /** Receives the worst of the queues' answers, in the order of {@link PublishOutcome}. */
        void settled(Publication publication, PublishOutcome outcome);
    }

    private static final Receiver<Publication> ACCEPTED = publication -> publication.answered(PublishOutcome.ACCEPTED);
    private static final Receiver<Publication> DELETED = publication -> publication.answered(PublishOutcome.DELETED);
    private static final Receiver<Publication> REFUSED = publication -> publication.answered(PublishOutcome.REFUSED);
    private static final Receiver<Publication> UNREACHABLE =
            publication -> publication.answered(PublishOutcome.UNREACHABLE);
    private static final Receiver<Publication> STALE = publication -> publication.answered(PublishOutcome.STALE);
    private static final Receiver<Publication> UNKNOWN = publication -> publication.answered(PublishOutcome.UNKNOWN);

    private final Message message;
    private final long sequenceNumber;
    private final int unconfirmed;
    private final PublishSource source;
    private final Loop publisherLoop;
    private final Settlement settlement;

    /** Receives the answers first; see {@link #divertTo}. */
    private Settlement receiver;

    private RouteVersion route = RouteVersion.NONE;
    private boolean isResent;
    private int open;
    private boolean isInSomeQueue;
    private PublishOutcome worst = PublishOutcome.ACCEPTED;

    /**
     * Creates a publication for {@code queues} queues.
     *
     * @param sequenceNumber the publisher's own number, which this class does not interpret
     */
    public Publication(Message message, long sequenceNumber, int queues, Loop publisherLoop, Settlement settlement) {
        this(message, sequenceNumber, 0, queues, publisherLoop, settlement);
    }

    /** Creates a publication whose publisher has this many {@linkplain #unconfirmed unconfirmed} messages. */
    public Publication(
            Message message,
            long sequenceNumber,
            int unconfirmed,
            int queues,
            Loop publisherLoop,
            Settlement settlement) {
        this(message, sequenceNumber, unconfirmed, PublishSource.CLIENT, queues, publisherLoop, settlement);
    }

    /** A publication whose sender need not be a client. */
    public Publication(
            Message message,
            long sequenceNumber,
            int unconfirmed,
            PublishSource source,
            int queues,
            Loop publisherLoop,
            Settlement settlement) {
        this.message = message;
        this.source = source;
        this.unconfirmed = unconfirmed;
        this.sequenceNumber = sequenceNumber;
        this.open = queues;
        this.publisherLoop = publisherLoop;
        this.settlement = settlement;
        this.receiver = settlement;
    }

    public Message message() {
        return message;
    }

    public int footprint() {
        return message.footprint();
    }

    public long sequenceNumber() {
        return sequenceNumber;
    }

    /**
     * How many confirms the client was waiting for at this publish, including this one. It is 0 without confirms, or if
     * the number is unknown; the message is then written without {@linkplain WriteBehindLog write-behind}.
     */
    public int unconfirmed() {
        return unconfirmed;
    }

    public PublishSource source() {
        return source;
    }

    /** The state of the catalog by which the message was routed. It may change between attempts. */
    public RouteVersion route() {
        return route;
    }

    /** Sets the {@link #route}, and returns this publication. */
    public Publication routedBy(RouteVersion stamp) {
        route = stamp;
        return this;
    }

    /**
     * Whether the message is resent after a failover, so that a queue may have delivered it without having confirmed
     * it.
     */
    public boolean isResent() {
        return isResent;
    }

    /** Sets {@link #isResent}. Call it on the publisher's loop. */
    public void markResent() {
        isResent = true;
    }

    /** Whether at least one of its queues has not answered yet. */
    public boolean hasQueues() {
        return open > 0;
    }

    /** Whether at least one queue has accepted the message. */
    public boolean isInSomeQueue() {
        return isInSomeQueue;
    }

    /** Sends one queue's answer from the given loop to the publisher's loop. Each queue calls it once. */
    public void answer(Loop from, PublishOutcome outcome) {
        Receiver<Publication> answer = switch (outcome) {
            case ACCEPTED -> ACCEPTED;
            case DELETED -> DELETED;
            case REFUSED -> REFUSED;
            case UNREACHABLE -> UNREACHABLE;
            case STALE -> STALE;
            case UNKNOWN -> UNKNOWN;
            case UNROUTABLE -> throw new IllegalArgumentException("a queue cannot answer " + outcome);
        };
        from.send(publisherLoop, answer, this);
    }

    /**
     * Answers {@link PublishOutcome#ACCEPTED}, like {@link #answer}. If the caller is on the publisher's loop, the
     * answer takes effect at once instead of in a later call.
     */
    public void accept(Loop from) {
        if (from == publisherLoop) {
            answered(PublishOutcome.ACCEPTED);
        } else {
            answer(from, PublishOutcome.ACCEPTED);
        }
    }

    /**
     * Prepares to send it to one queue, whose answer goes to another receiver. That must later {@linkplain #settle settle} the
     * publication. Call it on the publisher's loop, at most once.
     */
    public void divertTo(Settlement other) {
        receiver = other;
        open = 1;
    }

    /** Settles the publication at once, without waiting for answers from queues. Call it on the publisher's loop. */
    public void settle(PublishOutcome outcome, boolean isTaken) {
        isInSomeQueue = isTaken;
        settlement.settled(this, outcome);
    }

    private void answered(PublishOutcome outcome) {
        isInSomeQueue |= outcome == PublishOutcome.ACCEPTED;
        if (outcome.compareTo(worst) > 0) {
            worst = outcome;
        }
        if (--open == 0) {
            receiver.settled(this, worst);
        }
    }
}
