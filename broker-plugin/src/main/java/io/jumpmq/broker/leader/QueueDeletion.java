package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.leader.QueueMailbox.Hold;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.DeleteResult;
import io.jumpmq.broker.queue.port.DeleteResult.Status;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.RingWaitTimeouts;
import io.jumpmq.metrics.QueueEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Deletes a local queue on request, by {@code x-expires} or by auto-delete. The queue decides, because only its loop
 * can check a condition and stop accepting messages in one step; the catalog records the decision afterwards. Belongs
 * to the queue's loop.
 *
 * <pre>
 * OPEN     -> PROPOSED  the conditions hold; all further work for the queue waits
 * PROPOSED -> DELETED   the catalog applied the deletion; the waiting work finds the queue deleted
 * PROPOSED -> OPEN      the catalog refused; the waiting work continues
 * PROPOSED -> IN_DOUBT  the catalog timed out and may still apply it; the queue is unreachable
 * IN_DOUBT -> DELETED   the proposal, or a retry of it, was applied
 * IN_DOUBT -> OPEN      the catalog refused a retry
 * OPEN     -> DELETED   the catalog deleted it with its connection, node or virtual host
 * </pre>
 */
final class QueueDeletion {
    private static final long RETRY_MILLIS = 5_000;

    /**
     * How long a non-durable auto-delete queue waits for a consumer to return after the broker has disconnected it. A
     * durable one waits indefinitely.
     */
    private static final long RETURN_MILLIS = 60_000;

    /** How long a deletion waits for dead letters that are being loaded, and how often it checks. */
    private static final long LOAD_TIMEOUT_MILLIS = 5_000;

    private static final long LOAD_CHECK_MILLIS = 5;

    private enum State {
        OPEN,
        PROPOSED,
        IN_DOUBT,
        DELETED
    }

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop ownerLoop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;

    private State state = State.OPEN;

    /** Counts the times that the queue became unused, so that a timer can recognize that it is outdated. */
    private int disuses;

    /** Set while the last consumer of an auto-delete queue leaves. */
    private boolean hasLostLastConsumer;

    QueueDeletion(LeaderContext leader, MessageQueue core) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.ownerLoop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
    }

    /** Whether the queue accepts messages and consumers. */
    boolean isOpen() {
        return state == State.OPEN;
    }

    /**
     * Makes {@code ifEmpty} also count unacknowledged deliveries where a deletion would harm them:
     *
     * <ul>
     * <li>On an ordered ring, it moves the queue's keys to other queues at once, although consumers may still be
     *     processing its deliveries.
     * <li>A retirement or a shovel holds messages that wait for their destination, and that no client has received.
     * </ul>
     */
    private DeleteRequest protectingDeliveries(DeleteRequest request) {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        if (!request.ifEmpty() || vhost == null) {
            return request;
        }
        return vhost.hasOrderedKeys(queue) || vhost.retirements().of(queue) != null || core.hasBusyShovel()
                ? request.countingDeliveries()
                : request;
    }

    /** Deletes the queue if the request's conditions hold. A client cannot delete one that only looks empty. */
    void request(DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer) {
        afterDeadLetters(
                LOAD_TIMEOUT_MILLIS, () -> decide(request, answer), () -> answer.receive(new QueueReply.NotLeader<>()));
    }

    /**
     * Runs an action once no dead letter is being loaded, or after the timeout. So a message that was rejected just
     * before the deletion is still dead-lettered, even if its body must be loaded first.
     */
    private void afterDeadLetters(long timeoutMillis, Runnable action, Runnable ifResigned) {
        if (timeoutMillis > 0 && core.isLoadingDeadLetters()) {
            Runnable again = () -> afterDeadLetters(timeoutMillis - LOAD_CHECK_MILLIS, action, ifResigned);
            ownerLoop.schedule(() -> mailbox.run(again, ifResigned, 0), LOAD_CHECK_MILLIS);
        } else {
            action.run();
        }
    }

    private void decide(DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer) {
        if (!isOpen()) {
            answer.receive(new QueueReply.Unreachable<>());
            return;
        }
        DeleteRequest guarded =
                request.isByClient() && core.clients().mayBeMisled() ? request.onlyIfDrained() : request;
        DeleteResult result =
                protectingDeliveries(guarded).check(core.stat(), core.unacknowledged(), queue.move() != null);
        if (result.status() != Status.DELETED) {
            answer.receive(new QueueReply.Answered<>(result));
            return;
        }
        propose(request.user(), outcome -> {
            if (isApplied(outcome)) {
                answer.receive(new QueueReply.Answered<>(result));
            } else if (isOpen() && outcome instanceof Outcome.Refused && queue.replicas() != null) {
                answer.receive(new QueueReply.NotLeader<>());
            } else {
                Status status = isOpen() ? Status.NO_QUORUM : Status.IN_DOUBT;
                answer.receive(new QueueReply.Answered<>(DeleteResult.failed(status, cause(outcome))));
            }
        });
    }

    /** The queue has become unused. If its last consumer has left, {@link #consumersLeft} follows. */
    void unused(UnusedReason reason) {
        if (reason == UnusedReason.EXPIRED) {
            deleteIfStillUnused(reason, disuses);
        } else {
            hasLostLastConsumer = true;
        }
    }

    /**
     * Called after consumers were removed. If that auto-deletes the queue, {@code then} runs once the queue is deleted
     * or known to stay; otherwise it runs at once.
     */
    void consumersLeft(ConsumerExit exit, Runnable then) {
        if (!hasLostLastConsumer) {
            then.run();
            return;
        }
        hasLostLastConsumer = false;
        disuses++;
        if (exit == ConsumerExit.LEFT) {
            afterDeadLetters(LOAD_TIMEOUT_MILLIS, () -> deleteUnused(UnusedReason.LAST_CONSUMER_GONE, then), then);
            return;
        }
        if (!queue.durable()) {
            deleteUnusedLater(UnusedReason.LAST_CONSUMER_GONE, RETURN_MILLIS);
        }
        then.run();
    }

    private void deleteUnused(UnusedReason reason, Runnable then) {
        boolean hasExpired = reason == UnusedReason.EXPIRED;
        if (!isOpen() || !core.isUnused(reason) || (hasExpired && !mayExpire())) {
            then.run();
        } else if (wasLeftTooEarly() || (hasExpired && hasBacklogToMove())) {
            // Restart x-expires in a later turn, because the core may be the caller.
            mailbox.schedule(() -> core.touch(ownerLoop.nowMillis()), RETRY_MILLIS);
            then.run();
        } else {
            propose("", outcome -> {
                if (isOpen()) {
                    deleteUnusedLater(reason, RETRY_MILLIS);
                }
                then.run();
            });
        }
    }

    /** Whether the queue has messages that a retirement moves, now or later. {@code x-expires} must not delete those. */
    private boolean hasBacklogToMove() {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        return (core.ready() > 0 || core.unacknowledged() > 0) && vhost != null && vhost.defersExpiry(queue);
    }

    /**
     * Whether a worker has unbound the queue, and has left because it looked empty. A queue that is still on its ring must go
     * even then, or it would keep its keys without a worker.
     */
    private boolean wasLeftTooEarly() {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        return core.clients().mayBeMisled() && vhost != null && !vhost.isOnRing(queue, ring -> true);
    }

    /** A shovel's buffer never expires, although it has no consumer until the shovel reaches its destination. */
    private boolean mayExpire() {
        return !context.queues().isExpirySuspended()
                && !ShovelBuffer.isInUse(queue, context.commands().catalog());
    }

    private void deleteUnusedLater(UnusedReason reason, long delayMillis) {
        int disuse = disuses;
        mailbox.schedule(() -> deleteIfStillUnused(reason, disuse), delayMillis);
    }

    private void deleteIfStillUnused(UnusedReason reason, int disuse) {
        if (reason == UnusedReason.EXPIRED || disuse == disuses) {
            deleteUnused(reason, () -> {});
        }
    }

    /**
     * Proposes the deletion to the catalog, and holds the queue's work until the answer.
     *
     * @param then runs in the new state, before the waiting work
     */
    private void propose(String user, Receiver<Outcome> then) {
        state = State.PROPOSED;
        mailbox.hold(Hold.DELETION);
        Command deletion = command();
        submit(deletion, user, outcome -> {
            if (state == State.PROPOSED && !isApplied(outcome)) {
                boolean mayBeApplied = outcome instanceof Outcome.Unknown || outcome instanceof Outcome.Failed;
                state = mayBeApplied ? State.IN_DOUBT : State.OPEN;
                retryWhileInDoubt(deletion, user);
            }
            then.receive(outcome);
            if (state != State.PROPOSED) {
                mailbox.release(Hold.DELETION);
            }
        });
    }

    /**
     * Repeats the proposal while its outcome is unknown. A refusal reopens the queue: it means that the leader epoch
     * has ended, so the first proposal can no longer be applied either.
     */
    private void retryWhileInDoubt(Command deletion, String user) {
        if (state == State.IN_DOUBT) {
            mailbox.schedule(
                    () -> submit(deletion, user, outcome -> {
                        if (state == State.IN_DOUBT && outcome instanceof Outcome.Refused) {
                            state = State.OPEN;
                        }
                        retryWhileInDoubt(deletion, user);
                    }),
                    RETRY_MILLIS);
        }
    }

    /**
     * Builds the deletion command. For a replicated queue it names the leader epoch, and the catalog refuses it in a
     * later epoch: a deposed leader must not delete a queue that only it finds empty.
     */
    private Command command() {
        ReplicaSet set = queue.replicas();
        if (set == null) {
            return new Command.DeleteQueue(queue.vhost(), queue.name(), queue.id());
        }
        // The catalog may already show a new leader epoch that this loop has not applied yet. The queue's state then
        // still belongs to the previous epoch, so the command names that one, and is refused.
        boolean isCurrent = core.nextPosition() >= set.firstPosition();
        return new Command.DeleteLedQueue(queue.vhost(), queue.name(), queue.id(), set.epoch() - (isCurrent ? 0 : 1));
    }

    private void submit(Command deletion, String user, Receiver<Outcome> then) {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        boolean hasDeliveries = core.unacknowledged() > 0;
        boolean hasOwnOrder = RingWaitWatch.hasOrderOfItsOwn(core);
        List<RingWait> awaited = vhost == null ? List.of() : vhost.ringWaits().awaitedOf(queue.id());
        context.commands().submit(ownerLoop, deletion, user, !user.isEmpty(), outcome -> {
            if (vhost != null && hasDeliveries && !outcome.changes().isEmpty()) {
                recordLostOrder(
                        awaited,
                        outcome.changes(),
                        ringWait -> hasOwnOrder
                                || RingWaitTimeouts.orderingOf(vhost, ringWait).isRequestedFor(queue));
            }
            then.receive(outcome);
        });
    }

    /**
     * Reports and records that ordering was lost: the deletion has moved the queue's keys to other queues of its
     * ordered rings while consumers still hold its deliveries.
     */
    private void recordLostOrder(List<RingWait> awaited, List<Change> deletion, Predicate<RingWait> hasOrderToKeep) {
        List<RingWait> ringWaits = new ArrayList<>(awaited);
        for (Change change : deletion) {
            if (change instanceof Change.WaitBegun begun
                    && begun.ringWait().queueId() == queue.id()
                    && begun.ringWait().isAwaited()) {
                ringWaits.add(begun.ringWait());
            }
        }
        ringWaits.removeIf(hasOrderToKeep.negate());
        ringWaits.stream()
                .map(RingWait::exchange)
                .distinct()
                .forEach(ring -> context.queues().report(queue, new QueueEvent.DeliveriesOvertaken(ring)));
        if (!ringWaits.isEmpty()) {
            Command record = new Command.RecordLostOrder(queue.vhost(), ringWaits, LostOrder.Cause.DELETED);
            context.commands().submit(ownerLoop, record, "", false, outcome -> {});
        }
    }

    private boolean isApplied(Outcome outcome) {
        return queue.isDeleted() && !(outcome instanceof Outcome.Failed);
    }

    private static String cause(Outcome outcome) {
        if (outcome instanceof Outcome.NoQuorum refused) {
            return refused.why();
        } else if (outcome instanceof Outcome.Unknown unknown) {
            return unknown.why();
        }
        return "the catalog could not record the deletion";
    }

    /** The catalog no longer has the queue on this node. */
    void deleted() {
        state = State.DELETED;
        mailbox.closeTimers();
        for (Hold hold : Hold.values()) {
            mailbox.release(hold);
        }
    }
}
