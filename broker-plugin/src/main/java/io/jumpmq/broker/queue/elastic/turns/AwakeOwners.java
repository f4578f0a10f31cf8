package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.consumer.RoundRobin;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** The owners that may be able to take a message, in the order of their turns. To <i>wake</i> one is to add it here. */
public final class AwakeOwners {
    private final ArrayDeque<Owner> awake = new ArrayDeque<>();

    public void wake(Owner owner) {
        if (owner.firstKey() == Turns.URGENT && (!owner.isAwake() || awake.remove(owner))) {
            awake.addFirst(owner);
        } else if (!owner.isAwake()) {
            awake.add(owner);
        }
        owner.setAwake(true);
    }

    /**
     * Removes the owner whose turn it is; null if there is none. A call of {@link #served} or {@link #keepTurn} must follow.
     *
     * @param prefersIdle whether the one with the fewest buffered deliveries goes first, among the next few
     */
    public @Nullable Owner next(boolean prefersIdle) {
        Owner best = awake.peek();
        if (best == null || !prefersIdle || best.firstKey() == Turns.URGENT) {
            return awake.poll();
        }
        Iterator<Owner> others = awake.iterator();
        for (int compared = 0; others.hasNext() && compared < RoundRobin.MAX_COMPARED; compared++) {
            Owner other = others.next();
            best = other.buffered() < best.buffered() ? other : best;
        }
        awake.remove(best);
        return best;
    }

    /** Ends an owner's turn. If it can take more, it goes behind the others. */
    public void served(Owner owner, boolean canTakeMore) {
        owner.setAwake(false);
        if (canTakeMore) {
            wake(owner);
        }
    }

    /** Lets an owner go first next time, because the queue may deliver nothing now. */
    public void keepTurn(Owner owner) {
        awake.addFirst(owner);
    }
}
