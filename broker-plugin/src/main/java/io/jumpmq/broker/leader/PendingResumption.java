package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.TransferLimits;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/**
 * A resumption that is not answered yet, and what it needs from the log: its claimed messages and its origin's stamps.
 */
final class PendingResumption {

    final Loop from;
    final Resumption resumption;
    final Stamps.History history;

    /** The messages that the origin claims as unsettled deliveries, by position, as far as the log has them. */
    final Map<Long, Stored> claimed = new HashMap<>();

    private final Set<Long> unreadable = new HashSet<>(0);
    private final Loop loop;
    private final Receiver<QueueReply<Resumed>> answer;
    private boolean isRead;
    private boolean isAnswered;

    PendingResumption(Loop loop, Loop from, Resumption resumption, Receiver<QueueReply<Resumed>> answer) {
        this.loop = loop;
        this.from = from;
        this.resumption = resumption;
        this.answer = answer;
        this.history = new Stamps.History(resumption.origin());
    }

    /**
     * Reads the claimed messages and the origin's stamps from the log. It stops, without running {@code then}, if the
     * resumption is answered meanwhile.
     *
     * @param stampsEnd only the messages below this position are searched for stamps
     */
    void read(MessageLog log, TransferLimits limits, long stampsEnd, Runnable then) {
        NavigableSet<Long> wanted = new TreeSet<>();
        resumption.claims().forEach(claim -> wanted.add(claim.position()));
        resumption.replaced().deliveries().forEach(delivery -> wanted.remove(delivery.position()));
        long claimsEnd = wanted.isEmpty() ? 0 : wanted.last() + 1;
        LongUnaryOperator nextClaim = position -> Objects.requireNonNullElse(wanted.ceiling(position), claimsEnd);
        Consumer<Stored> keepIfClaimed = stored -> {
            if (wanted.contains(stored.position())) {
                claimed.put(stored.position(), stored.withoutBody());
            }
        };
        Runnable finish = () -> {
            if (unreadable.stream().anyMatch(position -> position >= resumption.resendFrom())) {
                // The unreadable message may be any of the origin's publishes, so a resend of one that is missing from
                // the log must not be confirmed as already consumed.
                history.refuseLast();
            }
            isRead = true;
            then.run();
        };
        Runnable readStamps = () -> scan(
                log,
                limits,
                resumption.resendFrom(),
                stampsEnd,
                position -> position,
                stored -> history.read(stored.stamp()),
                finish);
        scan(log, limits, 0, claimsEnd, nextClaim, keepIfClaimed, readStamps);
    }

    /**
     * Visits the log's entries in a range of positions, and then runs an action.
     *
     * @param skip given a position, returns the first position at or above it that needs to be read
     */
    private void scan(
            MessageLog log,
            TransferLimits limits,
            long from,
            long end,
            LongUnaryOperator skip,
            Consumer<Stored> visitor,
            Runnable then) {
        long first = skip.applyAsLong(from);
        if (isAnswered) {
            return;
        } else if (first >= end) {
            then.run();
            return;
        }
        log.read(first, (int) Math.min(limits.readMessages(), end - first), limits.readBytes(), loaded -> {
            loaded.messages().forEach(visitor);
            loaded.unreadable().forEach(damaged -> unreadable.add(damaged.position()));
            long reached = loaded.last().orElse(-1);
            scan(log, limits, reached < 0 ? end : reached + 1, end, skip, visitor, then);
        });
    }

    /** Whether a claimed message has left the queue, or is a dead letter now. */
    boolean isGone(long position) {
        Stored stored = claimed.get(position);
        return stored == null ? !unreadable.contains(position) : stored.death() != null;
    }

    /** Whether reading the log has finished, and the origin still waits for its answer. */
    boolean isReady() {
        return isRead && !isAnswered;
    }

    /** Sends the answer, unless one was sent. */
    void answer(QueueReply<Resumed> reply) {
        if (!isAnswered) {
            isAnswered = true;
            loop.send(from, answer, reply);
        }
    }
}
