package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.Retirements;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.RemainingTtl;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.transfer.Pacing;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.broker.transfer.Transfer.Sending;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Moves the messages of a queue that is being drained from a ring (a <i>retiring</i> queue), as the source and the
 * target of a {@link Transfer}. It fetches each message from the queue, and publishes it to the queue to which the ring
 * now routes its key. It runs on the queue's loop.
 */
final class BacklogMove implements Transfer.Source, Transfer.Target, Transfer.Listener {
    private final Catalog catalog;
    private final Retirements retirements;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final Forwarder forwarder;
    private final ConsistentHashRouter ring;
    private final Pacing pacing;
    private final Transfer transfer;

    /**
     * The hashes of the keys that have a message in flight to a queue whose length limit may refuse it. To preserve
     * order, such a key has only one message in flight, since that queue could refuse one and accept the next.
     */
    private final Set<Long> exclusiveKeys = new HashSet<>();

    /**
     * The positions of the messages that a failed attempt may have brought to another queue after all. When they are
     * sent again, they are flagged as redelivered.
     */
    private final Set<Long> possiblyMoved = new HashSet<>();

    /** The {@link Catalog#routingVersion} by which all messages in flight were routed. */
    private long routingVersion;

    private int unanswered;
    private boolean isRequested;
    private boolean isFetching;
    private boolean isStopping;
    private boolean hasEnded;

    /** Why the last attempt failed; null once a message is accepted again. */
    private @Nullable String failure;

    BacklogMove(
            LeaderContext leader,
            MessageQueue core,
            Forwarder forwarder,
            Retirements retirements,
            ConsistentHashRouter ring) {
        this.catalog = leader.node().commands().catalog();
        this.queue = leader.queue();
        this.retirements = retirements;
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
        this.forwarder = forwarder;
        this.ring = ring;
        this.pacing = leader.node().backpressure().pacing(loop);
        this.transfer = new Transfer(this, this, Transfer.UNLIMITED, this);
        pacing.start(transfer);
        transfer.start();
    }

    long moved() {
        return transfer.transferred();
    }

    /** Sends a failed or blocked message again. */
    void retry() {
        transfer.retry();
        transfer.resume();
    }

    /** Sends no more messages. Those that have not moved return to their places. */
    void cancel() {
        isStopping = true;
        transfer.stop();
    }

    boolean hasEnded() {
        return hasEnded;
    }

    /** Why the next message cannot move; null if this class does not know. */
    @Nullable String obstacle() {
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

    /**
     * Fetches messages from the queue and passes them to the {@link Transfer}, for as long as it asks for more. Call it
     * after each piece of the queue's work.
     */
    void fetch() {
        if (isFetching) {
            return;
        }
        isFetching = true;
        long now = loop.nowMillis();
        while (isRequested && !isStopping && core.ready() > 0 && deliveries() <= 0 && !core.awaitsLoad(true, now)) {
            Delivery delivery = core.get(false, now);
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
        possiblyMoved.remove(delivery.position());
        ring.retiredMessages().increment();
        mailbox.run(() -> core.acknowledge(delivery, loop.nowMillis()));
    }

    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        mailbox.send(loop, () -> {
            core.settle(Settlement.RELEASE, kept, loop.nowMillis());
            stopped.run();
        });
    }

    // Transfer.Target.

    @Override
    public Sending send(Delivery delivery, Transfer.Answer answer) {
        long version = catalog.routingVersion();
        Retirement retirement = retirements.of(queue);
        long hash = ring.hashOf(delivery.message());
        QueueRecord target = retirement == null ? null : targetOf(hash, retirement);
        long epoch = target == null ? 0 : retirements.routeEpoch(target);
        // Wait while the routes change: an earlier message may be refused for its outdated route, and this one would
        // overtake it.
        if (catalog.isChanging()
                || catalog.routingVersion() != version
                || (unanswered > 0 && version != routingVersion)) {
            return Sending.BLOCKED;
        } else if (retirement == null || mailbox.isClosed() || !forwarder.maySend()) {
            return Sending.BLOCKED;
        } else if (target == null) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "the ring has no queue for the next message");
        }
        boolean isExclusive = target.settings().mayRefuse();
        if ((isExclusive && exclusiveKeys.contains(hash)) || !pacing.admit(delivery.message(), target.port())) {
            return Sending.BLOCKED;
        } else if (isExclusive) {
            exclusiveKeys.add(hash);
        }
        routingVersion = version;
        unanswered++;
        forwarder.countSent();
        Publication publication = new Publication(
                forTarget(delivery, target),
                0,
                0,
                /* retriesRefusal= */ true,
                1,
                loop,
                (sent, outcome) -> {
                    unanswered--;
                    if (isExclusive) {
                        exclusiveKeys.remove(hash);
                    }
                    if (outcome == PublishOutcome.UNKNOWN || sent.isResent()) {
                        possiblyMoved.add(delivery.position());
                    }
                    report(outcome, target, answer);
                    forwarder.countAnswer();
                });
        if (delivery.redelivered() || possiblyMoved.contains(delivery.position())) {
            publication.markResent();
        }
        target.port()
                .publish(
                        loop,
                        publication.routedBy(new RouteVersion(epoch, RouteVersion.CURRENT, RouteVersion.NO_ROUND)));
        return Sending.SENT;
    }

    /**
     * The queue to which the ring routes a key; null if there is none. That may be a queue which began to retire after
     * this one, and will pass the key on.
     */
    private @Nullable QueueRecord targetOf(long hash, Retirement retirement) {
        return ring.destinationOf(hash, retirement.hasDetour() ? retirement.ringEpoch() : 0) instanceof QueueRecord next
                ? next
                : null;
    }

    /**
     * Returns the message as it is sent to the target queue, with its remaining TTL. It is exempt from deduplication.
     * The target may remember its id, if an earlier drain moved the message from there, and must not discard the only
     * copy.
     */
    private Message forTarget(Delivery delivery, QueueRecord target) {
        boolean deduplicates = target.settings().deduplication().isEnabled();
        Message message = deduplicates ? Exemption.grant(delivery.message()) : delivery.message();
        long expiry = core.expiryOf(delivery);
        return expiry == QueueEntry.NEVER
                ? RemainingTtl.detach(message)
                : RemainingTtl.attach(message, expiry - loop.nowMillis());
    }

    private static void report(PublishOutcome outcome, QueueRecord target, Transfer.Answer answer) {
        String problem = switch (outcome) {
            case ACCEPTED -> null;
            case REFUSED -> "is full";
            case DELETED -> "was deleted";
            case STALE -> "has a newer version of the ring";
            case UNROUTABLE, UNREACHABLE, UNKNOWN -> "is unreachable";
        };
        if (problem == null) {
            answer.accepted();
        } else {
            answer.failed("queue '" + target.name() + "' " + problem);
        }
    }

    @Override
    public void stop() {
        pacing.stop();
    }

    // Transfer.Listener.

    @Override
    public void failed(String reason) {
        failure = reason;
    }

    @Override
    public void ended(@Nullable AmqpException problem) {
        hasEnded = true;
    }
}
