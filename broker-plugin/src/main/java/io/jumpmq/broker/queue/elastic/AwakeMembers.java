package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.RoundRobin;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** The members of an elastic queue that may be able to take a message. To <i>wake</i> a member is to add it here. */
final class AwakeMembers {
    private final ArrayDeque<ElasticMember> awake = new ArrayDeque<>();

    void wake(ElasticMember member) {
        if (!member.isAwake) {
            member.isAwake = true;
            awake.add(member);
        }
    }

    /**
     * The next member that may be able to take a message; null if there is none. It stays the next until {@link
     * #served} is called.
     */
    @Nullable ElasticMember next() {
        return awake.peek();
    }

    /** As {@link #next}, but it first puts the least busy of the next few members in front. */
    @Nullable ElasticMember leastBusy() {
        ElasticMember best = awake.peek();
        Iterator<ElasticMember> others = awake.iterator();
        for (int compared = 0; best != null && others.hasNext() && compared < RoundRobin.MAX_COMPARED; compared++) {
            ElasticMember other = others.next();
            best = other.unsettled() < best.unsettled() ? other : best;
        }
        if (best != null) {
            awake.remove(best);
            awake.addFirst(best);
        }
        return best;
    }

    /** Removes the member that {@link #next} returned, once it has received all that it can take. */
    void served() {
        awake.remove().isAwake = false;
    }
}
