package io.jumpmq.cluster.legacy;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueMove.Step;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.cluster.failover.Detour;
import io.jumpmq.cluster.failover.FailoverQueue;
import io.jumpmq.cluster.failover.Route;
import io.jumpmq.metrics.DropReason;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * This node's part in a move by the rules of releases without replicas, which apply until all nodes are upgraded. Consumers use the
 * target. Publishes go to the source, so that they stay behind its backlog; in the last step they wait here until the source is empty.
 * If the source is this node, a {@link LegacySource} empties it.
 */
public final class LegacyMove implements Detour {
    private static final long TICK_MILLIS = 100;

    /** The last step has no end while the source is down. After this long, publishes are refused. */
    private static final long HOLD_MILLIS = 5_000;

    private final QueueContext node;
    private final FailoverQueue queue;
    private final QueueRecord record;
    private final Loop loop;

    /** By loop. */
    private final List<ArrayDeque<Held>> held;

    /** Null between moves. */
    private volatile @Nullable Phase phase;

    /** A publish or a credit request that waits during the last step. */
    private interface Held {
        void release(@Nullable Phase now);
    }

    /** The time between two steps that change where publishes go. */
    private static final class Phase {
        final long sourceId;
        final QueuePort source;
        final @Nullable LegacySource here;
        final boolean holds;

        /** How many loops may still have publishes in flight to the source. */
        final AtomicInteger publishing = new AtomicInteger();

        volatile boolean isOverdue;
        boolean isProposing;

        Phase(long sourceId, QueuePort source, @Nullable LegacySource here, boolean holds) {
            this.sourceId = sourceId;
            this.source = source;
            this.here = here;
            this.holds = holds;
        }
    }

    private LegacyMove(QueueContext node, FailoverQueue queue) {
        this.node = node;
        this.queue = queue;
        this.record = queue.record();
        this.loop = node.queues().loopOf(record);
        this.held = node.loops().stream().map(each -> new ArrayDeque<Held>()).toList();
    }

    /**
     * Follows the catalog. Call this on its loop for each change of the queue, before {@link FailoverQueue#follow}.
     *
     * @param next the route to the target
     * @param open returns the port of the source
     */
    public static void update(QueueContext node, FailoverQueue queue, Route next, Function<QueueSite, QueuePort> open) {
        QueueMove move = queue.record().isDeleted() ? null : queue.record().move();
        LegacyMove known = (LegacyMove) queue.detour();
        if (move != null) {
            known = known == null ? new LegacyMove(node, queue) : known;
            known.follow(move, next, open);
            queue.setDetour(known);
        } else if (known != null) {
            Phase last = known.phase;
            if (last != null) {
                node.commands().loop().submit(known::end, last); // Once the queue has its new route.
            }
        }
    }

    private void follow(QueueMove move, Route next, Function<QueueSite, QueuePort> open) {
        Phase before = phase;
        long sourceId = move.from().id();
        if (before == null || before.sourceId != sourceId) {
            QueuePort source = open.apply(move.from());
            LegacySource here =
                    source instanceof QueueLeader leader ? new LegacySource(loop, leader, next.port()) : null;
            begin(new Phase(sourceId, source, here, move.isLastStep()));
            if (before != null) {
                close(before);
            }
        } else if (before.holds != move.isLastStep()) {
            begin(new Phase(sourceId, before.source, before.here, move.isLastStep()));
        }
    }

    private void begin(Phase next) {
        next.publishing.set(node.loops().size());
        phase = next;
        releaseAll();
        if (next.holds) {
            for (Loop each : node.loops()) { // The answer follows those to all earlier publishes.
                each.submit(from -> next.source.stat(from, reply -> next.publishing.decrementAndGet()), each);
            }
        }
        loop.submit(started -> tick(started, loop.nowMillis()), next);
    }

    private void end(Phase last) {
        if (last == phase) {
            phase = null;
            releaseAll();
            close(last);
        }
    }

    private void close(Phase last) {
        if (last.here != null) {
            loop.submit(LegacySource::stop, last.here);
        } else {
            last.source.deleted(node.commands().loop());
        }
    }

    // Steps, on the queue's loop.

    private void tick(Phase current, long sinceMillis) {
        QueueMove move = record.move();
        if (current != phase || move == null) {
            return;
        }
        long ageMillis = loop.nowMillis() - sinceMillis;
        if (current.holds && !current.isOverdue && ageMillis > HOLD_MILLIS) {
            current.isOverdue = true;
            releaseAll();
        }
        NodeId self = node.incarnation().node();
        boolean hasLeft = move.left().contains(self);
        if (current.holds && !hasLeft && current.publishing.get() == 0) {
            propose(current, Step.LEAVE);
        } else if (current.here != null) {
            boolean haveAllLeft =
                    hasLeft && move.left().containsAll(node.queues().placement().visitors());
            propose(current, current.here.nextStep(current.holds, haveAllLeft, ageMillis));
        }
        loop.schedule(() -> tick(current, sinceMillis), TICK_MILLIS);
    }

    private void propose(Phase current, @Nullable Step step) {
        if (step != null && !current.isProposing) {
            current.isProposing = true;
            node.commands().stepMove(loop, record, step, outcome -> current.isProposing = false);
        }
    }

    // The queue's port, on the caller's loop.

    @Override
    public boolean publish(Loop from, Message message, @Nullable Publication publication) {
        ArrayDeque<Held> waiting = held.get(from.index());
        if (phase == null && waiting.isEmpty()) {
            return false;
        }
        Publication sent = publication != null ? publication : new Publication(message, 0, 1, from, this::countDrop);
        waiting.add(now -> send(from, now, sent));
        release(from);
        return true;
    }

    private void releaseAll() {
        node.loops().forEach(each -> each.submit(this::release, each));
    }

    private void release(Loop from) {
        Phase now = phase;
        if (now != null && now.holds && !now.isOverdue) {
            return;
        }
        ArrayDeque<Held> waiting = held.get(from.index());
        for (Held next = waiting.poll(); next != null; next = waiting.poll()) {
            next.release(now);
        }
    }

    private void send(Loop from, @Nullable Phase now, Publication publication) {
        if (now == null) {
            queue.route().port().publish(from, publication);
        } else if (now.holds) {
            publication.answer(from, PublishOutcome.UNREACHABLE);
        } else {
            now.source.publish(from, publication);
        }
    }

    private void countDrop(Publication unconfirmed, PublishOutcome outcome) {
        DropReason reason = outcome.dropReason();
        if (reason != null) {
            node.counters().drops().count(reason, record, 1);
        }
    }

    @Override
    public String alarm(QueuePort leader) {
        Phase now = phase;
        if (now == null) {
            return leader.alarm();
        }
        return now.holds ? "" : now.source.alarm();
    }

    @Override
    public void requestCredit(Loop from, Runnable grant) {
        held.get(from.index()).add(now -> {
            if (now == null || now.holds) {
                from.send(from, Runnable::run, grant);
            } else {
                now.source.requestCredit(from, grant);
            }
        });
        release(from);
    }

    @Override
    public void purge(Loop from, QueuePort leader, Receiver<QueueReply<Integer>> answer) {
        Phase now = phase;
        if (now == null) {
            leader.purge(from, answer);
            return;
        }
        now.source.purge(from, first -> {
            if (first instanceof QueueReply.Answered<Integer> atSource) {
                leader.purge(
                        from,
                        second -> answer.receive(
                                second instanceof QueueReply.Answered<Integer> atTarget
                                        ? new QueueReply.Answered<>(atSource.value() + atTarget.value())
                                        : second));
            } else {
                answer.receive(new QueueReply.Unreachable<>());
            }
        });
    }
}
