package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.DeadLetter;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.QueueEntry;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.metrics.DropReason;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishes one queue's dead letters, on its loop. Each target answers for itself, so a dead letter that is sent again goes only to
 * those that lack it.
 *
 * <p>Like any publisher it has limited credit: a window of bytes in flight, and little more once a target's node is congested. Unlike a
 * client it gets that little again whenever the target is empty, because draining the dead letters may be what ends an alarm.
 */
final class DeadLetterPublisher {
    /** Told what became of a dead letter. */
    interface Sender {
        /** Why a target queue does not have it; null: all have it, and there is at least one. */
        void answered(QueueEntry entry, @Nullable DropReason failure);
    }

    private static final long WINDOW_BYTES = 4 << 20;
    private static final long MAX_AHEAD_BYTES = 512 << 10;

    private final QueueContext context;
    private final Catalog catalog;
    private final MemoryBudget memory;
    private final QueueRecord source;
    private final Loop home;
    private final Sender sender;
    private final Runnable onCredit;

    /** Who has taken a dead letter that others have refused. Weak: its queue may be purged meanwhile. */
    private final Map<QueueEntry, Set<QueuePort>> taken = new WeakHashMap<>();

    /** What those take that have no answer yet. */
    private long openBytes;

    /** The last queue that was sent one; of those whose nodes could take no more, if there were any. */
    private @Nullable QueuePort lastTarget;

    /** What was sent to such nodes, which answer for transient ones all the same. */
    private long aheadBytes;

    private boolean isAsking;

    DeadLetterPublisher(QueueContext context, QueueRecord source, Loop home, Sender sender, Runnable onCredit) {
        this.onCredit = onCredit;
        this.context = context;
        this.catalog = context.commands().catalog();
        this.memory = context.memory();
        this.source = source;
        this.home = home;
        this.sender = sender;
    }

    /** Sends a dead letter to the queues behind an exchange that do not have it yet. */
    void send(QueueEntry entry, DeadLetter letter, String exchangeName) {
        Set<QueuePort> takers = taken.computeIfAbsent(entry, unused -> new HashSet<>());
        QueuePort[] missing = Arrays.stream(route(letter, exchangeName))
                .filter(target -> !letter.closesCycle(target.name()) && !takers.contains(target))
                .toArray(QueuePort[]::new);
        if (missing.length == 0) {
            sender.answered(entry, takers.isEmpty() ? DropReason.DEAD_LETTER_UNROUTABLE : null);
            return;
        }
        Set<PublishOutcome> outcomes = EnumSet.noneOf(PublishOutcome.class);
        int[] open = {missing.length};
        for (QueuePort target : missing) {
            sendTo(target, letter.message(), (settled, outcome) -> {
                outcomes.add(outcome);
                if (outcome == PublishOutcome.ACCEPTED) {
                    takers.add(target);
                }
                if (--open[0] > 0) {
                    return;
                }
                if (outcomes.contains(PublishOutcome.DELETED)) {
                    send(entry, letter, exchangeName); // The catalog has changed since it was routed.
                } else {
                    sender.answered(entry, failure(Collections.max(outcomes)));
                }
            });
        }
    }

    private QueuePort[] route(DeadLetter letter, String exchangeName) {
        VirtualHost vhost = catalog.vhost(source.vhost());
        ExchangeRecord exchange = vhost == null ? null : vhost.exchange(exchangeName);
        return vhost == null || exchange == null
                ? new QueuePort[0]
                : new Publisher(catalog, context.counters().drops(), vhost, home)
                        .routeOrDrop(exchange, letter.message());
    }

    private static @Nullable DropReason failure(PublishOutcome worst) {
        return switch (worst) {
            case ACCEPTED -> null;
            case REFUSED -> DropReason.DEAD_LETTER_REFUSED;
            case UNROUTABLE, DELETED, UNREACHABLE, STALE, UNKNOWN -> DropReason.DEAD_LETTER_UNREACHABLE;
        };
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

    /** Whether another dead letter may be sent. If not, an answer or a call of {@code onCredit} follows. */
    boolean hasCredit() {
        QueuePort target = lastTarget;
        if (aheadBytes > 0 && target != null && context.backpressure().congestionAt(target) == null) {
            aheadBytes = 0;
        } else if (aheadBytes > MAX_AHEAD_BYTES && target != null && !isAsking) {
            isAsking = true;
            target.awaitCapacity(home, this::renewCredit);
        }
        return aheadBytes <= MAX_AHEAD_BYTES && openBytes <= WINDOW_BYTES;
    }

    private void renewCredit() {
        isAsking = false;
        aheadBytes = 0;
        onCredit.run();
    }

    /** A dead letter is safe, or given up. */
    void forget(QueueEntry entry) {
        taken.remove(entry);
    }
}
