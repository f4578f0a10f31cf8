package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.log.PublishTicket;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.metrics.DropReason;

/**
 * Passes publishes to a local queue. It answers a publish itself if the queue cannot accept it, or has already received
 * it. It runs on the queue's loop.
 */
final class LocalPublishes {
    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final QueueDeletion deletion;
    private final Stamps stamps;
    private final SavedStamps saved;
    private final RingGate gate;
    private final TransferFence transfers;
    private final SafetyWaits safety;

    private boolean isConfirming = true;

    final Receiver<Message> unconfirmed = this::publish;
    final Receiver<Publication> confirmed = this::publish;
    final Receiver<NumberedPublish> numbered = this::publish;

    LocalPublishes(
            LeaderContext leader,
            MessageQueue core,
            QueueDeletion deletion,
            Stamps stamps,
            RingGate gate,
            TransferFence transfers,
            SafetyWaits safety) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
        this.deletion = deletion;
        this.stamps = stamps;
        this.saved = new SavedStamps(leader, core);
        this.gate = gate;
        this.transfers = transfers;
        this.safety = safety;
    }

    /** Saves the origins' stamps if necessary. It is called after each piece of the queue's work. */
    void update() {
        saved.update();
    }

    /** From now on, answers all publishes that need a confirm as unreachable. */
    void stopConfirming() {
        isConfirming = false;
    }

    private void publish(Message message) {
        if (!mailbox.tryBegin()) {
            mailbox.run(() -> publish(message), this::drop, message.footprint());
        } else if (deletion.isOpen()) {
            gate.prepareForMessage();
            core.publish(message, null, loop.nowMillis());
            mailbox.worked();
        } else {
            drop();
        }
    }

    private void publish(Publication publication) {
        if (!mailbox.tryBegin()) {
            mailbox.run(() -> publish(publication), () -> turnAway(publication), publication.footprint());
        } else if (!isConfirming || !deletion.isOpen()) {
            transfers.noteRefusal(TransferFence.THIS_NODE, publication);
            turnAway(publication);
        } else if (isOutdated(TransferFence.THIS_NODE, publication)) {
            refuseRoute(TransferFence.THIS_NODE, publication);
        } else {
            Ticket ticket = new Ticket(publication, loop);
            if (!core.publish(publication.message(), null, publication.isResent(), ticket, loop.nowMillis())) {
                transfers.noteRefusal(TransferFence.THIS_NODE, publication);
            }
            mailbox.worked();
        }
    }

    private void publish(NumberedPublish publish) {
        Publication publication = publish.publication();
        Stamps.History history = stamps.of(publish.origin());
        if (!mailbox.tryBegin()) {
            mailbox.run(() -> publish(publish), () -> turnAway(publication), publish.footprint());
        } else if (history == null || (!isConfirming && publish.awaitsSafety()) || !deletion.isOpen()) {
            // Make the origin resume first. If a later publish were accepted, a resend of this one would be mistaken
            // for a message that was already consumed.
            stamps.forget(publish.origin());
            turnAway(publication);
        } else {
            history.recall(saved);
            answer(publish, history);
        }
    }

    private void answer(NumberedPublish publish, Stamps.History history) {
        Publication publication = publish.publication();
        if ((isOutdated(publish.origin(), publication) || publish.isStale()) && mayReroute(publish.number(), history)) {
            if (publish.resent() && core.isDuplicate(publication.message(), loop.nowMillis())) {
                // An earlier leader has received this message. Let this queue's deduplication window discard it, since
                // rerouting it to another queue would deliver it twice.
                core.publish(publication.message(), new Ticket(publication, loop), loop.nowMillis());
            } else {
                history.refuseRoute(publish.number());
                refuseRoute(publish.origin(), publication);
            }
        } else if (history.isNew(publish.number())) {
            enqueue(publish, history);
        } else if (history.wasTaken(publish.number())) {
            safety.add(
                    () -> publication.answer(loop, PublishOutcome.ACCEPTED),
                    () -> publication.answer(loop, PublishOutcome.UNKNOWN));
        } else {
            transfers.noteRefusal(publish.origin(), publication);
            publication.answer(loop, PublishOutcome.REFUSED);
        }
    }

    private boolean isOutdated(long origin, Publication publication) {
        return gate.refuses(publication.route()) || transfers.refuses(origin, publication);
    }

    /**
     * Whether a publish with an outdated route may be rejected as stale, so that its sender routes it to another queue.
     * A new publish always may. A resent one may not if this queue has already accepted it. It also may not if a length
     * limit may have refused it, because this queue may since have accepted a later message of the same key.
     */
    private boolean mayReroute(long number, Stamps.History history) {
        return history.isNew(number)
                || (!history.wasTaken(number) && core.settings().overflow() == QueueSettings.Overflow.DROP_HEAD);
    }

    /**
     * Refuses a publish because its route is outdated. The answer waits until the queue's record of the ring change
     * (see {@link Barriers}) is safe. Otherwise a new leader could lack that record, and accept a later publish with
     * the same outdated route.
     */
    private void refuseRoute(long origin, Publication publication) {
        transfers.noteRefusal(origin, publication);
        safety.add(() -> publication.answer(loop, PublishOutcome.STALE), () -> turnAway(publication));
    }

    private void enqueue(NumberedPublish publish, Stamps.History history) {
        Publication publication = publish.publication();
        history.take(publish.number());
        // Only a later leader would read the stamp, so a queue without replicas stores none.
        Stamp stored = queue.replicas() == null ? null : history.stamp();
        if (stored != null) {
            saved.taking(history);
        }
        Ticket ticket = publish.awaitsSafety() ? new Ticket(publication, loop) : null;
        if (!core.publish(publication.message(), stored, publish.resent(), ticket, loop.nowMillis())) {
            history.refuseFull();
            transfers.noteRefusal(publish.origin(), publication);
        }
        if (ticket == null) {
            // The publisher waits for no confirm, so even a refused message is answered as accepted. The queue has
            // counted it as dropped, or dead-lettered it.
            publication.answer(loop, PublishOutcome.ACCEPTED);
        }
        mailbox.worked();
    }

    private void drop() {
        context.counters()
                .drops()
                .count(queue.isDeleted() ? DropReason.QUEUE_DELETED : DropReason.UNREACHABLE, queue, 1);
    }

    private void turnAway(Publication publication) {
        publication.answer(loop, queue.isDeleted() ? PublishOutcome.DELETED : PublishOutcome.UNREACHABLE);
    }

    private record Ticket(Publication publication, Loop loop) implements PublishTicket {
        @Override
        public void accepted() {
            publication.answer(loop, PublishOutcome.ACCEPTED);
        }

        @Override
        public void refused() {
            publication.answer(loop, PublishOutcome.REFUSED);
        }

        @Override
        public void abandoned() {
            publication.answer(loop, PublishOutcome.UNKNOWN);
        }

        @Override
        public int unconfirmed() {
            return publication.unconfirmed();
        }

        @Override
        public PublishSource source() {
            return publication.source();
        }
    }
}
