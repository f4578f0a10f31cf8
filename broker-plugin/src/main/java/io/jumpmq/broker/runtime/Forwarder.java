package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.QueueEntry;
import io.jumpmq.broker.queue.QueuePort;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishes what leaves a queue for an exchange: dead letters, or delayed messages that are due. On the queue's loop. Each target answers
 * for itself, so a message that is sent again goes only to those that lack it.
 *
 * <p>Like any publisher it has limited credit: a window of bytes in flight, and little more once a target's node is congested. Unlike a
 * client it gets that little again whenever the target is empty, because draining the queue may be what ends an alarm.
 */
final class Forwarder {
    /** One attempt to forward a message. */
    interface Job {
        /** Its targets by the current catalog. */
        List<QueuePort> route();

        /** Whether the attempt fails at this target without being made. */
        default boolean defers(QueuePort target) {
            return false;
        }

        default void failedAt(QueuePort target) {}

        /** Takes the worst answer of the targets, in a call of its own: the queue's core may be at work. */
        void answered(PublishOutcome worst);
    }

    private static final long PAUSE_MILLIS = 500;
    private static final long WINDOW_BYTES = 4 << 20;
    private static final long MAX_AHEAD_BYTES = 512 << 10;

    private final QueueContext context;
    private final Catalog catalog;
    private final MemoryBudget memory;

    private final Loop home;
    private final QueueMailbox mailbox;
    private final Runnable onCredit;

    /** The targets that have taken a message that others have refused. Weak: its queue may be purged meanwhile. */
    private final Map<QueueEntry, Set<QueuePort>> taken = new WeakHashMap<>(1);

    /** What those take that have no answer yet. */
    private long openBytes;

    /** The last queue that was sent one; of those whose nodes could take no more, if there were any. */
    private @Nullable QueuePort lastTarget;

    /** What was sent to such nodes, which answer for transient ones all the same. */
    private long aheadBytes;

    private boolean isAsking;

    private boolean awaitsCatalog;
    private int unanswered;
    private int pauses;

    /** @param onCredit called on any thread when messages may be sent again */
    Forwarder(QueueContext context, Loop home, QueueMailbox mailbox, Runnable onCredit) {
        this.onCredit = onCredit;
        this.context = context;
        this.catalog = context.commands().catalog();
        this.memory = context.memory();
        this.home = home;
        this.mailbox = mailbox;
    }

    /** Sends the message for an entry to those of its targets that do not have it yet. */
    void send(QueueEntry entry, Message message, Job job) {
        unanswered++;
        send(message, job, taken.computeIfAbsent(entry, unused -> new HashSet<>()));
    }

    private void send(Message message, Job job, Set<QueuePort> takers) {
        Set<PublishOutcome> outcomes = EnumSet.of(PublishOutcome.UNROUTABLE);
        List<QueuePort> missing = new ArrayList<>();
        for (QueuePort target : job.route()) {
            if (takers.contains(target)) {
                outcomes.add(PublishOutcome.ACCEPTED);
            } else if (job.defers(target)) {
                outcomes.add(PublishOutcome.UNREACHABLE);
            } else {
                missing.add(target);
            }
        }
        if (!takers.isEmpty()) {
            outcomes.add(PublishOutcome.ACCEPTED);
        }
        if (missing.isEmpty()) {
            answer(job, Collections.max(outcomes));
        }
        int[] open = {missing.size()};
        for (QueuePort target : missing) {
            sendTo(target, message, (settled, outcome) -> {
                outcomes.add(outcome);
                if (outcome == PublishOutcome.ACCEPTED) {
                    takers.add(target);
                } else if (outcome != PublishOutcome.DELETED) {
                    job.failedAt(target);
                }
                if (--open[0] > 0) {
                    return;
                }
                if (outcomes.contains(PublishOutcome.DELETED)) {
                    send(message, job, takers); // The catalog has changed since it was routed.
                } else {
                    answer(job, Collections.max(outcomes));
                }
            });
        }
    }

    private void answer(Job job, PublishOutcome worst) {
        mailbox.send(home, () -> {
            unanswered--;
            job.answered(worst);
        });
    }

    private void sendTo(QueuePort target, Message message, Publication.Settlement settlement) {
        if (context.backpressure().congestionAt(target) != null) {
            lastTarget = target;
            aheadBytes += message.footprint();
        } else if (aheadBytes == 0) {
            lastTarget = target;
        }
        long bytes = (target.isHere() ? 1L : 2L) * message.footprint(); // A link has an encoded copy.
        hold(bytes);
        target.publish(home, new Publication(message, 0, 1, home, (publication, outcome) -> {
            hold(-bytes);
            settlement.settled(publication, outcome);
        }));
    }

    private void hold(long bytes) {
        openBytes += bytes;
        memory.add(bytes);
    }

    /** Whether another message may be sent. If not, an answer or a call of {@code onCredit} follows. */
    boolean hasCredit() {
        if (pauses > 0 || mustAwaitCatalog()) {
            return false;
        }
        QueuePort target = lastTarget;
        if (aheadBytes > 0 && target != null && context.backpressure().congestionAt(target) == null) {
            aheadBytes = 0;
        } else if (aheadBytes > MAX_AHEAD_BYTES && target != null && !isAsking) {
            isAsking = true;
            target.awaitCapacity(home, this::renewCredit);
        }
        return aheadBytes <= MAX_AHEAD_BYTES && openBytes <= WINDOW_BYTES;
    }

    /** A queue starts while the catalog is still being recovered, when its exchange may lack bindings. */
    private boolean mustAwaitCatalog() {
        if (!awaitsCatalog && catalog.isChanging()) {
            awaitsCatalog = true;
            context.commands().loop().submit(loop -> loop.submit(Forwarder::catalogChanged, this), home);
        }
        return awaitsCatalog;
    }

    private void catalogChanged() {
        awaitsCatalog = false;
        onCredit.run();
    }

    /** See {@link io.jumpmq.broker.queue.QueueLeader#pauseDeadLetters}. */
    boolean pause() {
        pauses++;
        home.schedule(
                () -> {
                    pauses--;
                    onCredit.run();
                },
                PAUSE_MILLIS);
        return unanswered == 0;
    }

    private void renewCredit() {
        isAsking = false;
        aheadBytes = 0;
        onCredit.run();
    }

    /** A message is safe, or given up. */
    void forget(QueueEntry entry) {
        taken.remove(entry);
    }
}
