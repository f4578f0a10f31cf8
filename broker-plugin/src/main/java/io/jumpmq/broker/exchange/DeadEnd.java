package io.jumpmq.broker.exchange;

import io.jumpmq.broker.message.Message;
import io.jumpmq.metrics.EpochCounter;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages that have reached no queue, either behind one destination exchange of a ring, or because the ring was empty.
 * The last one is kept without its body: routing it again shows whether the bindings have been repaired, even if nothing is
 * published. The last one that was dropped, and neither returned nor kept by its sender, is kept too. Thread-safe.
 */
public final class DeadEnd {
    /**
     * The last message no longer matters after this many have reached a queue. Its key may have been a publisher's
     * mistake, which no binding will ever match.
     */
    private static final int RECOVERY_MESSAGES = 1000;

    private static final byte[] NO_BODY = {};

    /** @param routed the destination's count of routed messages at that time */
    private record Last(Message message, long routed) {}

    private final EpochCounter routed;
    private final LongAdder droppedPublishes;
    private final EpochCounter unroutable = new EpochCounter();
    private final AtomicReference<@Nullable Last> lastDropped = new AtomicReference<>();
    private volatile @Nullable Last last;

    /** Creates the dead end of an empty ring, which has no destination whose counters it could share. */
    DeadEnd() {
        this(new EpochCounter(), new LongAdder());
    }

    DeadEnd(EpochCounter routed, LongAdder droppedPublishes) {
        this.routed = routed;
        this.droppedPublishes = droppedPublishes;
    }

    void count(Message message, long epoch) {
        unroutable.count(epoch);
        last = new Last(
                new Message(message.exchange(), message.routingKey(), message.header(), NO_BODY), routed.total());
    }

    /** Notes that the last message was dropped. */
    public void noteDrop() {
        lastDropped.set(last);
    }

    /** As {@link #noteDrop}, for a client's message, which also counts in the ring's metric. */
    public void countDroppedPublish() {
        noteDrop();
        droppedPublishes.increment();
    }

    /**
     * Whether a recent message was dropped, and would be dropped again. Once it would not, it is forgotten, so that only
     * a new drop brings the problem back.
     */
    public boolean isDropping(Predicate<Message> reachesNoQueue) {
        Last known = lastDropped.get();
        if (known != null && isRecent(known) && reachesNoQueue.test(known.message)) {
            return true;
        }
        lastDropped.compareAndSet(known, null);
        return false;
    }

    public EpochCounter unroutable() {
        return unroutable;
    }

    /** The last message that has reached no queue; null if many have reached one since. */
    public @Nullable Message recentMessage() {
        Last known = last;
        return known != null && isRecent(known) ? known.message : null;
    }

    private boolean isRecent(Last known) {
        return routed.total() - known.routed < RECOVERY_MESSAGES;
    }
}
