package io.jumpmq.broker.fence;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.queue.port.QueuePort;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A publisher's recent routes to single queues. A ring has few of those, so most of its messages need no new one. */
public final class RecentRoutes {
    /** A power of two. */
    private static final int SLOTS = 64;

    /** A route, and the queues of its targets. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Found(Route route, QueuePort[] queues) {}

    private final @Nullable Found[] slots = new Found[SLOTS];
    private long slotsVersion;

    /** As {@link Route#of}. The caller must not modify the arrays. */
    public Found of(long version, Routing routing) {
        if (routing.queues().size() != 1 || !routing.isOrdered() || routing.hasDeadEnd()) {
            return create(version, routing);
        } else if (version != slotsVersion) {
            slotsVersion = version;
            Arrays.fill(slots, null); // They may refer to deleted queues.
        }
        QueueRecord queue = routing.queues().get(0);
        int slot = (int) queue.id() & SLOTS - 1;
        Found known = slots[slot];
        if (known == null || !leadsTo(known.route.targets()[0], queue, routing)) {
            known = create(version, routing);
            slots[slot] = known;
        }
        return known;
    }

    private static boolean leadsTo(Route.Target target, QueueRecord queue, Routing routing) {
        return target.queue() == queue.port()
                && target.epoch() == routing.epochOf(queue)
                && Objects.equals(target.ring(), routing.orderedRingOf(queue));
    }

    private static Found create(long version, Routing routing) {
        Route route = Route.of(version, routing);
        return new Found(route, Route.queuesOf(route.targets()));
    }
}
