package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.settings.QueueSettings;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;

/**
 * Holds back a queue's newer messages during a ring wait, and prevents the queue's TTL and length limits from dropping
 * messages because of that wait.
 *
 * <ul>
 * <li>A held message does not expire. Its TTL starts when the gate releases it.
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

    /** The gate released the positions from {@code first} to below {@code end} at this time. */
    private record Release(long first, long end, long atMillis) {}

    private final QueueStorage storage;

    /** The releases whose messages may still be in the queue, the oldest first. */
    private final ArrayDeque<Release> releases = new ArrayDeque<>(0);

    private Backlog ready;
    private QueueLimits limits;
    private long position = Backlog.NO_GATE;

    // The part of the backlog that the length limits ignore. It grows with each exempt message, and never exceeds the
    // backlog.
    private long exemptCount;
    private long exemptBytes;

    private boolean isExemptionStored;

    public Gate(QueueSettings settings, Backlog ready, QueueStorage storage) {
        this.limits = new QueueLimits(settings);
        this.ready = ready;
        this.storage = storage;
        storage.afterLoad(this::restartTtl);
    }

    public void adopt(QueueSettings settings) {
        limits = new QueueLimits(settings);
    }

    /** Holds back the same messages in a backlog that has replaced the earlier one. */
    public void attach(Backlog successor) {
        ready = successor;
        ready.setGate(position);
    }

    /** The first position that the gate holds back; {@link Backlog#NO_GATE} while it is open. */
    public long position() {
        return position;
    }

    public boolean isClosed() {
        return position != Backlog.NO_GATE;
    }

    public boolean holds(long messagePosition) {
        return messagePosition >= position;
    }

    /**
     * Holds back the messages from position {@code next} on, and releases the earlier ones. It delivers nothing, so
     * {@code MessageQueue.tick} must be called afterwards.
     *
     * @param oldestPosition a lower bound for the positions of the ready and unsettled messages
     */
    public void moveTo(long next, long oldestPosition, long nowMillis) {
        long first = position;
        long end = Math.min(next, storage.nextPosition());
        position = next;
        ready.setGate(next);
        releases.removeIf(release -> release.end <= oldestPosition);
        if (first < end && ready.count() > 0) {
            add(new Release(first, end, nowMillis));
            ready.forEachHeld(this::restartTtl);
        }
    }

    private void add(Release release) {
        assert release.first < release.end && release.end <= position : release + " passes the gate at " + position;
        if (releases.size() == MAX_RELEASES) {
            Release oldest = releases.remove();
            Release second = releases.remove();
            releases.addFirst(new Release(
                    Math.min(oldest.first, second.first), Math.max(oldest.end, second.end), second.atMillis));
        }
        releases.add(release);
    }

    /**
     * Restarts a released message's TTL from the time of its release. The log stores only the expiry that was computed
     * on arrival. A TTL of 0 counts as 1 ms, so that the message can be delivered right after the release.
     */
    private void restartTtl(QueueEntry entry) {
        if (!releases.isEmpty() && entry.expiresAtMillis() != QueueEntry.NEVER) {
            for (Release release : releases) {
                if (release.first <= entry.position() && entry.position() < release.end) {
                    entry.postponeExpiry(
                            Math.max(release.atMillis + 1, limits.expiry(entry.message(), release.atMillis)));
                }
            }
        }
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
     * drop messages. Call it before the message enters the backlog.
     *
     * @param isMoved whether the message comes from a retiring queue
     */
    public void arriving(QueueEntry entry, boolean isMoved) {
        shrinkExemption();
        if (holds(entry.position()) || (isMoved && limits.mayDrop())) {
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
    public boolean requiresRefusal(long addedCount, long addedBytes, boolean isMoved) {
        shrinkExemption();
        if (isMoved && !isClosed() && limits.requireDrop(ready.count() + addedCount, ready.bytes() + addedBytes)) {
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

    /**
     * Whether the held messages alone exceed the queue's length limit. Publishers must then wait until the gate opens.
     */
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

    private boolean hasReleased() {
        return !releases.isEmpty() && ready.firstPosition() < releases.getLast().end;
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
     * Restores the gate that an earlier leader has stored, once the backlog has recovered. It then moves the gate to
     * {@code next}, the position that the current ring waits require. The log does not say how many messages were exempt
     * from the length limits, so if any may have been, the whole backlog is.
     *
     * @param encoded empty if no leader has stored its gate
     */
    public void restore(byte[] encoded, long next, long nowMillis) {
        ByteBuffer in = ByteBuffer.wrap(encoded);
        position = in.hasRemaining() ? in.getLong() : Backlog.NO_GATE;
        while (in.hasRemaining()) {
            releases.add(new Release(in.getLong(), in.getLong(), in.getLong()));
        }
        if (next != position || isClosed()) {
            moveTo(next, ready.firstPosition(), nowMillis);
        }
        isExemptionStored = storage.states().get(StateSlot.LIMIT_EXEMPTION).length > 0;
        if (isClosed() || hasReleased() || isExemptionStored) {
            exemptCount = ready.count();
            exemptBytes = ready.bytes();
        }
    }
}
