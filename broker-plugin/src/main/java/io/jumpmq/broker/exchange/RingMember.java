package io.jumpmq.broker.exchange;

import io.jumpmq.metrics.EpochCounter;
import io.jumpmq.plugin.Destination;
import java.lang.ref.WeakReference;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A destination on a ring, with the number of messages routed to it. Members are equal if their destinations are.
 *
 * <p>A member that has left the ring stays in its history. From then on it refers to its destination only weakly, so
 * that the history keeps no deleted queue or exchange in the heap.
 */
public final class RingMember {
    private record Past(WeakReference<Destination> destination, Gone gone) {}

    private final int hash;
    private final EpochCounter routed = new EpochCounter();

    /** Null once it has left the ring; {@link #past} is set before that. */
    private volatile @Nullable Destination current;

    private @Nullable Past past;

    private volatile @Nullable DeadEnd deadEnd;

    public RingMember(Destination destination) {
        this.hash = destination.hashCode();
        this.current = destination;
    }

    /** Creates a member that has already left the ring, for an earlier state in the ring's history. */
    static RingMember former(Destination destination) {
        RingMember member = new RingMember(destination);
        member.leave();
        return member;
    }

    /** The destination; one that was deleted may be replaced by its name, as {@link Gone}. */
    public Destination destination() {
        Destination destination = current;
        if (destination != null) {
            return destination;
        }
        Past left = Objects.requireNonNull(past);
        return Objects.requireNonNullElse(left.destination.get(), left.gone);
    }

    /**
     * Records that this member has left the ring, and makes its reference to the destination weak. Call it on the
     * catalog's loop.
     */
    void leave() {
        Destination destination = destination();
        past = new Past(new WeakReference<>(destination), new Gone(destination.isQueue(), destination.name()));
        current = null;
        deadEnd = null;
    }

    /** Counts the messages routed to this member, including those of earlier epochs. */
    public EpochCounter routed() {
        return routed;
    }

    /** Its messages that have reached no queue; null if there has been none. */
    public @Nullable DeadEnd deadEnd() {
        return deadEnd;
    }

    synchronized DeadEnd deadEndOrNew(LongAdder droppedPublishes) {
        DeadEnd known = deadEnd;
        if (known == null) {
            known = new DeadEnd(routed, droppedPublishes);
            deadEnd = known;
        }
        return known;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other == this
                || (other instanceof RingMember that
                        && hash == that.hash
                        && destination().equals(that.destination()));
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public String toString() {
        return destination().toString();
    }
}
