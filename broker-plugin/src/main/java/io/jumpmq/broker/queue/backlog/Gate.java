package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.settings.QueueSettings;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of a queue's messages wait because a ring has changed, and prevents the queue's TTL and length limits from
 * dropping messages because of that wait.
 *
 * <p>A message waits if a {@link KeyWait} has its key. The queue asks when the message is about to leave, and the backlog
 * then sets it aside, so no index of keys is needed. The gate holds back <i>all</i> messages from some position on only
 * while this node does not know a change yet, or an elastic queue has no memory to set more keys aside.
 *
 * <ul>
 * <li>A held message does not expire. Its TTL starts when the gate releases it, and a {@link TtlExtension} gives the
 *     consumers time to catch up.
 * <li>Held messages do not count towards a length limit. After their release, the backlog may exceed the limit by that
 *     amount until consumers have worked it off. When held messages alone exceed a limit, the gate {@linkplain #isFull
 *     is full}.
 * </ul>
 *
 * <p>It also prevents drops because of a retirement. A {@code drop-head} queue refuses a moved message that does not fit,
 * and exempts one that does, since the move would otherwise leave no room for the queue's publishers.
 *
 * <p>The log records that such a queue has exempt messages, so that its next leader does not drop them.
 */
public final class Gate {
    /**
     * The most {@link Release} records that are kept. Beyond that, the two oldest are merged, which can only lengthen a
     * TTL.
     */
    private static final int MAX_RELEASES = 100;

    private static final byte[] PRESENT = {1};

    /** The gate released the messages of these keys, at the positions from {@code first} to below {@code end}, at this time. */
    private record Release(long first, long end, long atMillis, Predicate<Message> keys) {
        /** A release of all keys. */
        Release(long first, long end, long atMillis) {
            this(first, end, atMillis, message -> true);
        }

        boolean covers(long position) {
            return first <= position && position < end;
        }
    }

    private final QueueStorage storage;
    private final TtlExtension ttlExtension;

    /** The releases whose messages may still be in the queue, the oldest first. */
    private final ArrayDeque<Release> releases = new ArrayDeque<>(0);

    private Backlog ready;
    private QueueLimits limits;
    private KeyWait.Finder waits = KeyWait.Finder.NONE;

    /** The lowest of the next three positions. */
    private long position = Backlog.NO_GATE;

    // The barriers of the oldest wait, of the oldest change that this node does not know, and of the oldest wait
    // for whose keys there was no memory.
    private long waitsFrom = Backlog.NO_GATE;
    private long unknownFrom = Backlog.NO_GATE;
    private long overflowFrom = Backlog.NO_GATE;

    /** An earlier leader may have held back the messages before this position. */
    private long inheritedEnd;

    // The part of the backlog that the length limits ignore. It grows with each exempt message, and never exceeds the
    // backlog.
    private long exemptCount;
    private long exemptBytes;

    private boolean isExemptionStored;

    public Gate(QueueSettings settings, Backlog ready, QueueStorage storage) {
        this.limits = new QueueLimits(settings);
        this.ready = ready;
        this.storage = storage;
        this.ttlExtension = new TtlExtension(storage.states());
        storage.afterLoad(this::restartTtl);
    }

    public void adopt(QueueSettings settings) {
        limits = new QueueLimits(settings);
    }

    /** Holds back the same messages in a backlog that has replaced the earlier one. */
    public void attach(Backlog successor) {
        ready = successor;
        ready.setGate(allFrom());
    }

    /** The first position at which the gate may hold back a message; {@link Backlog#NO_GATE} while it is open. */
    public long position() {
        return position;
    }

    public boolean isClosed() {
        return position != Backlog.NO_GATE;
    }

    private long allFrom() {
        return Math.min(unknownFrom, overflowFrom);
    }

    /** Whether the gate holds back the message at this position, whatever its key. */
    public boolean holds(long messagePosition) {
        return messagePosition >= allFrom();
    }

    /** Whether the gate holds back this message. */
    public boolean holds(QueueEntry entry) {
        return entry.position() >= position && (holds(entry.position()) || waitOf(entry) != null);
    }

    /** The wait for which the backlog must set a message aside; null if there is none. */
    public @Nullable KeyWait waitOf(QueueEntry entry) {
        KeyWait wait = entry.position() < waitsFrom ? null : waits.find(entry.message(), entry.position());
        if (wait != null) {
            wait.held(entry);
        }
        return wait;
    }

    // Changing what it holds. These calls deliver nothing, so MessageQueue.tick must follow a release.

    /**
     * Sets the unfinished waits.
     *
     * @param barrier that of the oldest one; {@link Backlog#NO_GATE} if there is none
     */
    public void await(KeyWait.Finder unfinished, long barrier) {
        waits = unfinished;
        waitsFrom = barrier;
        position = Math.min(waitsFrom, allFrom());
    }

    /**
     * Returns the messages of waits that have ended to their places. Other waits may set them aside again.
     *
     * @param keepsTtl whether the messages keep their expiry times, as if they had not waited
     */
    public void release(List<KeyWait> ended, long oldestPosition, boolean keepsTtl, long nowMillis) {
        boolean hasHeld = false;
        for (KeyWait wait : ended) {
            ready.release(wait, nowMillis);
            if (!keepsTtl && (wait.hasHeld() || wait.barrier() < inheritedEnd)) {
                hasHeld |= add(new Release(wait.barrier(), storage.nextPosition(), nowMillis, wait.hasMoved()));
            }
        }
        if (hasHeld) {
            ready.forEachHeld(this::restartTtl);
        }
        holdAll(unknownFrom, Backlog.NO_GATE, oldestPosition, nowMillis);
    }

    /**
     * Holds back all messages from position {@code next} on, because this node does not know which keys have moved. It no
     * longer holds the earlier ones for that reason.
     *
     * @param oldestPosition a lower bound for the positions of the ready and unsettled messages
     */
    public void moveTo(long next, long oldestPosition, long nowMillis) {
        holdAll(next, overflowFrom, oldestPosition, nowMillis);
    }

    /** Holds back all messages behind a wait's barrier until some wait ends, because no more keys can be set aside. */
    public void overflow(KeyWait wait) {
        overflowFrom = Math.min(overflowFrom, wait.barrier());
        ready.setGate(allFrom());
    }

    private void holdAll(long unknown, long overflow, long oldestPosition, long nowMillis) {
        long first = allFrom();
        unknownFrom = unknown;
        overflowFrom = overflow;
        position = Math.min(waitsFrom, allFrom());
        if (first != allFrom()) {
            ready.setGate(allFrom());
        }
        releases.removeIf(release -> release.end <= oldestPosition);
        if (add(new Release(first, Math.min(allFrom(), storage.nextPosition()), nowMillis))) {
            ready.forEachHeld(this::restartTtl);
        }
    }

    /** Returns false, and adds nothing, if the release concerns no message. */
    private boolean add(Release release) {
        if (release.first >= release.end || ready.count() == 0) {
            return false;
        } else if (releases.size() == MAX_RELEASES) {
            Release oldest = releases.remove();
            Release second = releases.remove();
            releases.addFirst(new Release(
                    Math.min(oldest.first, second.first), Math.max(oldest.end, second.end), second.atMillis));
        }
        return releases.add(release);
    }

    /** When the gate last released messages around this position; {@link Long#MIN_VALUE} if it never did. */
    public long releasedAtMillis(long messagePosition) {
        return releases.stream()
                .filter(release -> release.covers(messagePosition))
                .mapToLong(Release::atMillis)
                .reduce(Long.MIN_VALUE, Math::max);
    }

    /**
     * Restarts a released message's TTL from the time of its release. The log stores only the expiry that was computed
     * on arrival. A TTL of 0 counts as 1 ms, so that the message can be delivered right after the release.
     */
    private void restartTtl(QueueEntry entry) {
        if (!releases.isEmpty() && entry.expiresAtMillis() != QueueEntry.NEVER) {
            for (Release release : releases) {
                if (release.covers(entry.position()) && release.keys.test(entry.message())) {
                    entry.postponeExpiry(
                            Math.max(release.atMillis + 1, limits.expiry(entry.message(), release.atMillis)));
                }
            }
        }
    }

    public TtlExtension ttlExtension() {
        return ttlExtension;
    }

    /**
     * For assertions: whether a ready message in memory has a position below {@code end}. It scans all messages, so
     * that it does not depend on an index.
     */
    public boolean hasReadyBefore(long end) {
        boolean[] isFound = {false};
        ready.forEachHeld(entry -> isFound[0] |= entry.position() < end);
        return isFound[0];
    }

    // Length limits.

    /**
     * Exempts a newly published message from the length limits if the gate holds it, or if it is moved and the limits may
     * drop messages. It also updates the {@link TtlExtension}. Call it before the message enters the backlog.
     *
     * @param isMoved whether the message comes from a retiring queue
     */
    public void arriving(QueueEntry entry, boolean isMoved, long nowMillis) {
        shrinkExemption();
        boolean isHeld = holds(entry);
        if (isHeld) {
            ttlExtension.held(nowMillis);
        }
        if (isHeld || (isMoved && limits.mayDrop())) {
            exemptCount++;
            exemptBytes += entry.bodyBytes();
        }
        storeExemption();
    }

    /** The record precedes every message that the exemption lets the queue take beyond its limit. */
    private void storeExemption() {
        boolean isNeeded = exemptCount > 0 && limits.mayDrop();
        if (isNeeded && !isExemptionStored) {
            storage.states().save(StateSlot.LIMIT_EXEMPTION, PRESENT);
        } else if (!isNeeded && isExemptionStored) {
            storage.states().clear(StateSlot.LIMIT_EXEMPTION);
        }
        isExemptionStored = isNeeded;
    }

    /**
     * Whether the queue must refuse a message that would add this much to its backlog.
     *
     * @param isMoved whether the message comes from a retiring queue, which keeps it until there is room
     */
    public boolean requiresRefusal(Message message, long addedCount, long addedBytes, boolean isMoved) {
        shrinkExemption();
        if (isMoved
                && limits.requireDrop(ready.count() + addedCount, ready.bytes() + addedBytes)
                && !holds(storage.nextPosition())
                && waits.find(message, storage.nextPosition()) == null) {
            return true;
        }
        return limits.requireRefusal(
                ready.count() - exemptCount + addedCount, ready.bytes() - exemptBytes + addedBytes);
    }

    /**
     * Whether the queue must drop its oldest message to meet a length limit. It also ends the exemption from the
     * limits, if the queue overflows while the gate is open and all messages that the gate once held have left.
     */
    public boolean requiresDrop() {
        shrinkExemption();
        if (!limits.requireDrop(ready.count() - exemptCount, ready.bytes() - exemptBytes)) {
            return false;
        } else if (exemptCount > 0 && !isClosed() && !hasReleased()) {
            exemptCount = 0;
            exemptBytes = 0;
            storeExemption();
        }
        return true;
    }

    /** Whether the held messages alone exceed the queue's length limit. */
    public boolean isFull() {
        shrinkExemption();
        return isClosed() && limits.isExceededBy(exemptCount, exemptBytes);
    }

    private void shrinkExemption() {
        if (exemptCount > 0) {
            exemptCount = Math.min(exemptCount, ready.count());
            exemptBytes = Math.min(exemptBytes, ready.bytes());
        }
        assert exemptCount > 0 || exemptBytes == 0 : exemptBytes + " exempt bytes belong to no message";
    }

    /** Whether a ready message may be one that the gate has released, or that it has held under an earlier leader. */
    public boolean hasReleased() {
        return releases.stream().anyMatch(release -> ready.firstPosition() < release.end);
    }

    // The log.

    /**
     * The stored format: the gate's position, then the first position, the end and the time of each release, in 8 bytes
     * each.
     */
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate((1 + 3 * releases.size()) * Long.BYTES);
        out.putLong(position);
        releases.forEach(
                release -> out.putLong(release.first).putLong(release.end).putLong(release.atMillis));
        return out.array();
    }

    /**
     * Restores the gate that an earlier leader has stored, once the backlog has recovered, and after the calls that tell it what
     * to hold now. The log names no keys, so all messages that may have been held get a new TTL. Nor does it say how many
     * messages were exempt from the length limits, so if any may have been, the whole backlog is.
     *
     * @param encoded empty if no leader has stored its gate
     * @param keepsTtl whether the messages that were held keep their expiry times instead
     */
    public void restore(byte[] encoded, boolean keepsTtl, long nowMillis) {
        ByteBuffer in = ByteBuffer.wrap(encoded);
        long heldFrom = in.hasRemaining() ? in.getLong() : Backlog.NO_GATE;
        while (in.hasRemaining()) {
            releases.add(new Release(in.getLong(), in.getLong(), in.getLong()));
        }
        ttlExtension.restore(isClosed(), keepsTtl, nowMillis);
        inheritedEnd = storage.nextPosition();
        if (!keepsTtl) {
            add(new Release(heldFrom, inheritedEnd, nowMillis));
        }
        ready.forEachHeld(this::restartTtl);
        isExemptionStored = storage.states().get(StateSlot.LIMIT_EXEMPTION).length > 0;
        if (isClosed() || hasReleased() || isExemptionStored) {
            exemptCount = ready.count();
            exemptBytes = ready.bytes();
        }
    }
}
