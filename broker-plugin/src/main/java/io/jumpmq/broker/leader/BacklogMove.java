package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.Retirements;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.backlog.RemainingTtl;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.transfer.Pacing;
import io.jumpmq.broker.transfer.QueueTarget;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Moves the messages of a queue that is being drained from a ring (a <i>retiring</i> queue), with a {@link Transfer}.
 * It fetches each message from the queue, and publishes it to the queue to which the ring now routes its key. It runs
 * on the queue's loop.
 */
final class BacklogMove implements BacklogDrain, Transfer.Source, QueueTarget.Sender, Transfer.Listener {
    private final LeaderContext leader;
    private final Retirements retirements;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final Forwarder forwarder;
    private final ConsistentHashRouter ring;
    private final Pacing pacing;
    private final Transfer transfer;

    private boolean isRequested;
    private boolean isFetching;
    private boolean isStopping;
    private boolean isPurged;
    private boolean hasEnded;

    /**
     * Whether the next message has expired while it waited for its target. The move then ends, so that the message
     * returns to the queue and is dead-lettered there. Another move continues.
     */
    private boolean holdsExpired;

    /** Why the last attempt failed; null once a message is accepted again. */
    private @Nullable String failure;

    BacklogMove(
            LeaderContext leader,
            MessageQueue core,
            Forwarder forwarder,
            VirtualHost vhost,
            ConsistentHashRouter ring) {
        QueueContext context = leader.node();
        this.leader = leader;
        this.queue = leader.queue();
        this.retirements = vhost.retirements();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
        this.forwarder = forwarder;
        this.ring = ring;
        this.pacing = leader.node().backpressure().pacing(loop);
        QueueTarget target = new QueueTarget(
                loop, context.commands().catalog(), context.queues().routes(), pacing, this);
        this.transfer = new Transfer(this, target, Transfer.UNLIMITED, this);
        transfer.start();
    }

    @Override
    public long moved() {
        return transfer.transferred();
    }

    @Override
    public void retry() {
        if (holdsExpired) {
            cancel();
        }
        transfer.retry();
        transfer.resume();
    }

    @Override
    public void cancel() {
        isStopping = true;
        transfer.stop();
    }

    @Override
    public int purge() {
        isStopping = true;
        isPurged = true;
        List<Delivery> unsent = transfer.stopAndWithdraw();
        drop(unsent);
        return unsent.size();
    }

    private void drop(List<Delivery> purged) {
        core.settle(Settlement.ACK, purged, loop.nowMillis());
        leader.countPurged(purged.size());
    }

    @Override
    public boolean hasEnded() {
        return hasEnded;
    }

    @Override
    public @Nullable String obstacle() {
        if (failure != null) {
            return failure;
        } else if (!pacing.alarm().isEmpty()) {
            return "a resource alarm blocks publishers: " + pacing.alarm();
        } else if (deliveries() > 0) {
            return "consumers have not acknowledged all their deliveries";
        }
        return transfer.held() > 0 ? "another queue is not accepting messages" : null;
    }

    /**
     * The number of unacknowledged deliveries to clients. No message moves until they are settled, since it could
     * overtake one of the same key.
     */
    private int deliveries() {
        return core.unacknowledged() - transfer.held();
    }

    // Transfer.Source.

    @Override
    public void fetch() {
        if (isFetching) {
            return;
        }
        isFetching = true;
        long now = loop.nowMillis();
        while (isRequested && !isStopping && core.ready() > 0 && deliveries() <= 0 && !core.awaitsLoad(true, now)) {
            Delivery delivery = core.getForRetirement(now);
            if (delivery == null) {
                break;
            }
            isRequested = false;
            transfer.offer(delivery);
        }
        isFetching = false;
    }

    @Override
    public void start(Transfer started) {}

    @Override
    public void request() {
        if (!isRequested && !isFetching) {
            mailbox.send(loop, () -> {}); // Empty work, because fetch() is called after any work.
        }
        isRequested = true;
    }

    @Override
    public void acknowledge(Delivery delivery) {
        failure = null;
        ring.retiredMessages().increment();
        mailbox.run(() -> core.acknowledge(delivery, loop.nowMillis()));
    }

    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        mailbox.send(loop, () -> {
            if (isPurged) {
                drop(kept);
            } else {
                core.settle(Settlement.RELEASE, kept, loop.nowMillis());
            }
            stopped.run();
        });
    }

    // QueueTarget.Sender.

    @Override
    public QueueTarget.@Nullable Routed route(Delivery delivery, boolean isFirst) {
        Retirement retirement = retirements.of(queue);
        holdsExpired = core.moves().expiryOf(delivery) <= loop.nowMillis();
        if (retirement == null || holdsExpired || !leader.mayAct() || !forwarder.maySend()) {
            return null;
        }
        QueueRecord target = retirements.successor(queue, ring, ring.hashOf(delivery.message()));
        if (target == null) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "the ring has no queue for the next message");
        }
        return new QueueTarget.Routed(
                forTarget(delivery, target),
                new Route.Target(target.port(), retirement.exchange(), retirements.routeEpoch(target)));
    }

    @Override
    public void sending(Message message, QueuePort[] queues) {
        forwarder.countSent();
    }

    @Override
    public void answered() {
        forwarder.countAnswer();
    }

    /**
     * Returns the message as it is sent to the target queue, with its remaining TTL. A message without a TTL gets an
     * endless one if the target might otherwise drop a message for it. It is exempt from deduplication: the target may
     * remember its id, if an earlier drain moved the message from there, and must not discard the only copy.
     */
    private Message forTarget(Delivery delivery, QueueRecord target) {
        boolean deduplicates = target.settings().deduplication().isEnabled();
        Message message = deduplicates ? Exemption.grant(delivery.message()) : delivery.message();
        long expiry = core.moves().expiryOf(delivery);
        if (expiry != QueueEntry.NEVER) {
            return RemainingTtl.attach(message, expiry - loop.nowMillis());
        }
        return new QueueLimits(target.settings()).mayDrop()
                ? RemainingTtl.attach(message, QueueEntry.NEVER)
                : RemainingTtl.detach(message);
    }

    // Transfer.Listener.

    @Override
    public void failed(PublishOutcome outcome, String reason) {
        failure = outcome == PublishOutcome.REFUSED ? reason + "; consume from it, or raise its length limit" : reason;
    }

    @Override
    public void ended(@Nullable AmqpException problem) {
        hasEnded = true;
    }
}
