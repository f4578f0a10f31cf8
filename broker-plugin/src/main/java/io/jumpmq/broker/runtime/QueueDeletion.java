package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.CatalogLog.Outcome;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.ConsumerExit;
import io.jumpmq.broker.queue.DeleteRequest;
import io.jumpmq.broker.queue.DeleteResult;
import io.jumpmq.broker.queue.DeleteResult.Status;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.QueueStat;
import io.jumpmq.broker.queue.UnusedReason;
import java.util.ArrayDeque;

/**
 * Deletes a local queue on request, by {@code x-expires} or by auto-delete. The queue decides, because only its loop can check a
 * condition and stop accepting messages in one step; the catalog records the decision afterwards. Belongs to the queue's loop.
 *
 * <pre>
 * OPEN     -> PROPOSED  the conditions hold; all further work for the queue waits
 * PROPOSED -> DELETED   the catalog applied the deletion; the waiting work finds the queue deleted
 * PROPOSED -> OPEN      the catalog refused; the waiting work continues
 * PROPOSED -> IN_DOUBT  the catalog timed out and may still apply it; the queue is unreachable
 * IN_DOUBT -> DELETED   the proposal, or a retry of it, was applied
 * OPEN     -> DELETED   the catalog deleted it with its connection, node or virtual host, or it has moved away
 * </pre>
 */
final class QueueDeletion {
    private static final long RETRY_MILLIS = 5_000;

    /** How long a non-durable auto-delete queue waits for an interrupted consumer to return. A durable one waits indefinitely. */
    private static final long RETURN_MILLIS = 60_000;

    private enum State {
        OPEN,
        PROPOSED,
        IN_DOUBT,
        DELETED
    }

    private record Waiting(Runnable work, int bytes) {}

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop home;
    private final MessageQueue core;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);

    private State state = State.OPEN;

    /** Counts the times that the queue fell out of use, so that a timer can recognise that it is outdated. */
    private int disuses;

    QueueDeletion(QueueContext context, QueueRecord queue, Loop home, MessageQueue core) {
        this.context = context;
        this.queue = queue;
        this.home = home;
        this.core = core;
    }

    /** Whether the queue accepts messages and consumers. */
    boolean isOpen() {
        return state == State.OPEN;
    }

    /** Whether work has to {@linkplain #hold wait} for the catalog's answer. */
    boolean isProposed() {
        return state == State.PROPOSED;
    }

    /** Runs work after the catalog's answer. Until then, its bytes count against the memory watermark. */
    void hold(Runnable work, int bytes) {
        waiting.add(new Waiting(work, bytes));
        context.memory().add(bytes);
    }

    /** Deletes the open queue if the request's conditions hold. */
    void request(DeleteRequest request, QueueStat stat, Receiver<DeleteResult> answer) {
        DeleteResult result = request.check(stat, core.unacknowledged(), queue.move() != null);
        if (result.status() != Status.DELETED) {
            answer.receive(result);
            return;
        }
        propose(request.user(), outcome -> {
            if (isApplied(outcome)) {
                answer.receive(result);
            } else {
                answer.receive(
                        DeleteResult.failed(state == State.OPEN ? Status.NO_QUORUM : Status.IN_DOUBT, cause(outcome)));
            }
        });
    }

    /** The last consumer of an auto-delete queue has gone. Runs {@code then} once the queue is deleted or known to stay. */
    void lastConsumerGone(ConsumerExit exit, Runnable then) {
        disuses++;
        if (exit == ConsumerExit.LEFT) {
            deleteUnused(UnusedReason.LAST_CONSUMER_GONE, then);
            return;
        }
        if (!queue.durable()) {
            deleteUnusedLater(UnusedReason.LAST_CONSUMER_GONE, RETURN_MILLIS);
        }
        then.run();
    }

    /** The queue's {@code x-expires} has passed. */
    void expired() {
        deleteIfStillUnused(UnusedReason.EXPIRED, disuses);
    }

    private void deleteUnused(UnusedReason reason, Runnable then) {
        if (!isOpen() || (reason == UnusedReason.EXPIRED && context.queues().isExpirySuspended())) {
            then.run();
            return;
        }
        propose("", outcome -> {
            if (isOpen()) {
                deleteUnusedLater(reason, RETRY_MILLIS);
            }
            then.run();
        });
    }

    private void deleteUnusedLater(UnusedReason reason, long delayMillis) {
        int disuse = disuses;
        home.schedule(() -> deleteIfStillUnused(reason, disuse), delayMillis);
    }

    private void deleteIfStillUnused(UnusedReason reason, int disuse) {
        if (isProposed()) {
            hold(() -> deleteIfStillUnused(reason, disuse), 0);
        } else if ((reason == UnusedReason.EXPIRED || disuse == disuses) && core.isUnused(reason)) {
            deleteUnused(reason, () -> {});
        }
    }

    /** @param then runs in the new state, before the waiting work */
    private void propose(String user, Receiver<Outcome> then) {
        state = State.PROPOSED;
        submit(user, outcome -> {
            if (isProposed() && !isApplied(outcome)) {
                boolean mayBeApplied = outcome instanceof Outcome.Unknown || outcome instanceof Outcome.Failed;
                state = mayBeApplied ? State.IN_DOUBT : State.OPEN;
                retryWhileInDoubt(user);
            }
            then.receive(outcome);
            resume();
        });
    }

    private void retryWhileInDoubt(String user) {
        if (state == State.IN_DOUBT) {
            home.schedule(() -> submit(user, outcome -> retryWhileInDoubt(user)), RETRY_MILLIS);
        }
    }

    private void submit(String user, Receiver<Outcome> then) {
        context.commands()
                .submit(
                        home,
                        new Command.DeleteQueue(queue.vhost(), queue.name(), queue.id()),
                        user,
                        !user.isEmpty(),
                        then);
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
        resume();
    }

    private void resume() {
        while (!isProposed() && !waiting.isEmpty()) {
            Waiting next = waiting.remove();
            context.memory().add(-next.bytes);
            next.work.run();
        }
    }
}
