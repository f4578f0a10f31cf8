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
 * <pre>
 * (new)     -> comparing   the follower has accepted the session, and has listed its messages
 * (new)     -> waiting     the follower was up to date, but the lane has no capacity for a new message
 * comparing -> waiting     the follower lacks messages
 * waiting   -> reading     the lane's CatchUpQueue gives this catch-up a turn
 * reading   -> waiting     the follower may lack further messages
 * reading   -> healing     the leader cannot read a message that the follower lacks
 * healing   -> waiting     a follower has supplied that message, or no replica has it and the catch-up skips it
 * comparing -> over        the follower lacks nothing
 * reading   -> over        the catch-up has passed the highest position that the follower lacked
 * any       -> over        the session ends
 * </pre>
 *
 * <p><b>Threads.</b> A catch-up belongs to the queue's loop, on which the store also answers. Other threads call only
 * {@link #bytesLeft}, and may get a stale value.
 *
 * <p><b>Races.</b> The queue changes its log while the catch-up reads that log:
 *
 * <ul>
 *   <li>A read returns the store's content as of the moment at which it was requested. If a later deletion overtook
 *       the result, the follower would keep a deleted message. So while the catch-up compares or reads, it holds the
 *       queue's new records back, and handles them in their order after the result.
 *   <li>A new message that a later read will find is not sent at once, so it cannot overtake the messages that the
 *       follower still lacks. Between reads, deletions and changes are sent at once. The follower ignores those for a
 *       message that it lacks, and the later read returns the message's current state.
 *   <li>The store may answer after the session has ended. The catch-up then drops the answer, because it {@linkplain
 *       #isOver is over}. The next session begins a new catch-up with a new comparison.
 *   <li>The follower is sent no {@link Safety.Mark} and no progress until it has been sent all that it lacked. So a
 *       flush of half a catch-up counts neither for a confirm nor in an election.
 * </ul>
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
        beginHolding();
        leadership.localLog().inventory(own -> {
            if (follower.isCatchingUpBy(this)) {
                follower.lane().comparisons().ended(follower);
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
        assert !follower.isAwaited() : follower + " stops being sent new messages at position " + position;
        tail = position;
        cursor = position;
        follower.lane().catchUp().add(this);
    }

    private void beginHolding() {
        assert held == null : "two reads are in progress for " + follower;
        assert !isOver() : "a catch-up that is over reads for " + follower;
        held = new ArrayList<>();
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
        beginHolding();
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
            advanceTo(damaged);
            leadership.healing().heal(List.of(damaged), healed -> {
                advanceTo(healed.isEmpty() ? damaged + 1 : damaged);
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

    private void advanceTo(long position) {
        assert position >= cursor : "the catch-up of " + follower + " goes back from " + cursor + " to " + position;
        cursor = position;
    }

    private void proceed(boolean isComplete, List<Runnable> records) {
        assert !isOver() : "a catch-up that is over proceeds for " + follower;
        if (isComplete) {
            follower.caughtUp();
        }
        records.forEach(Runnable::run);
        if (!isComplete) {
            follower.lane().catchUp().add(this);
        }
    }
}
