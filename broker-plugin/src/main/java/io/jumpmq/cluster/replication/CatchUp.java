package io.jumpmq.cluster.replication;

import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.LogListener.Unreadable;
import io.jumpmq.broker.runtime.TransferLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Brings a follower's replica up to date while the queue keeps serving. It deletes the messages that the leader lacks,
 * and then sends those that the follower lacks from the leader's store, lowest position first.
 *
 * <p>A read returns the store's content as of the moment at which it was requested. So while a read is in progress, the
 * queue's new records are held back, and are sent after the result of the read.
 */
final class CatchUp {

    private final Leadership leadership;
    private final FollowerSession follower;
    private final MissingMessages missing = new MissingMessages();

    /** The follower lacks all positions from this one on. Those that hold a message join {@link #missing}. */
    private long tail;

    /** The follower has been sent all positions below this one. */
    private long cursor;

    private long highest = -1;
    private @Nullable List<Runnable> held;

    private long growthBytes;

    CatchUp(Leadership leadership, FollowerSession follower) {
        this.leadership = leadership;
        this.follower = follower;
    }

    /** Starts a catch-up by comparing the list of the follower's messages with that of the leader's. */
    void compareWith(Inventory theirs) {
        held = new ArrayList<>();
        leadership.localLog().inventory(own -> {
            if (follower.isCatchingUpBy(this)) {
                apply(Difference.of(own, theirs), own);
            }
        });
    }

    private void apply(Difference difference, Inventory own) {
        List<Runnable> records = release();
        difference.surplus().forEach(range -> follower.deleteRange(range.first(), range.last()));
        difference.states().forEach(follower::setState);
        byte[] table = own.table();
        if (table != null) {
            follower.saveTable(table);
        }
        highest = end(difference.missing()) - 1;
        missing.begin(difference.missing(), own.bytes() / Math.max(1, own.live().getLongCardinality()));
        tail = Math.max(end(own.live()), end(own.damaged()));
        proceed(difference.missing().isEmpty(), records);
    }

    private static long end(Roaring64NavigableMap positions) {
        return positions.isEmpty() ? 0 : positions.last() + 1;
    }

    /** Starts a catch-up at a position, for a follower that has been sent everything below it. */
    void resumeAt(long position) {
        tail = position;
        cursor = position;
        follower.lane().catchUp().add(this);
    }

    boolean isHolding() {
        return held != null;
    }

    void hold(Runnable record) {
        Objects.requireNonNull(held).add(record);
    }

    private List<Runnable> release() {
        List<Runnable> records = Objects.requireNonNull(held);
        held = null;
        return records;
    }

    /**
     * Handles a message that the queue has just stored. It is sent now only if no later read of the store will find it.
     */
    void put(Stored message) {
        if (held != null) {
            held.add(() -> follower.put(message));
        } else if (isLacking(message.position())) {
            highest = Math.max(highest, message.position());
            missing.add(message.position(), message.message().bodyBytes());
            growthBytes += message.message().footprint();
        } else {
            follower.send(message);
        }
    }

    /** Notes that the queue has deleted these messages, so that the follower no longer lacks them. */
    void deleted(long first, long last) {
        missing.deleted(first, last);
    }

    private boolean isLacking(long position) {
        return position >= cursor && (position >= tail || missing.contains(position));
    }

    boolean isOver() {
        return !follower.isCatchingUpBy(this);
    }

    /** Whether confirms wait for this follower. */
    boolean isUrgent() {
        return follower.isAwaited() || leadership.needsFollowers();
    }

    /** Whether the queue cannot do without this follower, which lacks no more than may be in flight when an alarm begins. */
    boolean continuesDuringAlarm(TransferLimits limits) {
        return missing.bytes() <= limits.laneBytes() && (follower.isAwaited() || leadership.needsFullFollowers());
    }

    /** An estimate of the bytes left to send. Any thread may call it. */
    long bytesLeft() {
        return missing.bytes();
    }

    /** The size of the new messages that the follower has missed since the last call. */
    long takeGrowthBytes() {
        long bytes = growthBytes;
        growthBytes = 0;
        return bytes;
    }

    /** Reads and sends the next messages, and reports how many bytes it sent. */
    void step(TransferLimits limits, LongConsumer done) {
        long next = missing.next(cursor);
        long from = next >= 0 && next < tail ? next : Math.max(cursor, tail);
        long end = highest;
        held = new ArrayList<>();
        leadership
                .localLog()
                .read(
                        from,
                        limits.readMessages(),
                        limits.readBytes(),
                        loaded -> done.accept(isOver() ? 0 : send(loaded, end)));
    }

    /**
     * Sends the loaded messages that the follower lacks, and returns their size.
     *
     * @param end the highest position at the time of the read
     */
    private long send(Loaded loaded, long end) {
        long damaged = loaded.unreadable().stream()
                .mapToLong(Unreadable::position)
                .filter(this::isLacking)
                .min()
                .orElse(Long.MAX_VALUE);
        long bytes = 0;
        for (Stored message : loaded.messages()) {
            if (message.position() < damaged && isLacking(message.position())) {
                bytes += follower.send(message);
                missing.sent(message.position(), message.message().bodyBytes());
            }
        }
        List<Runnable> records = release();
        if (damaged != Long.MAX_VALUE) {
            cursor = damaged;
            leadership.healing().heal(List.of(damaged), healed -> {
                cursor = healed.isEmpty() ? damaged + 1 : damaged;
                if (healed.isEmpty()) {
                    leadership.lost(damaged);
                }
                follower.lane().catchUp().add(this);
            });
            records.forEach(Runnable::run);
            return bytes;
        }
        loaded.messages().forEach(message -> cursor = Math.max(cursor, message.position() + 1));
        loaded.unreadable().forEach(message -> cursor = Math.max(cursor, message.position() + 1));
        proceed(
                cursor > end
                        || (loaded.messages().isEmpty() && loaded.unreadable().isEmpty()),
                records);
        return bytes;
    }

    private void proceed(boolean isComplete, List<Runnable> records) {
        if (isComplete) {
            follower.caughtUp();
        }
        records.forEach(Runnable::run);
        if (!isComplete) {
            follower.lane().catchUp().add(this);
        }
    }
}
