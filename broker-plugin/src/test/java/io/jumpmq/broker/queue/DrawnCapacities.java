package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import java.util.SplittableRandom;

/** Draws an elastic queue's internal limits for a story, so that the code beyond each limit runs in some of its seeds. A small load also makes the
 * slice of {@link Capacities#restoredKeys} a single key. */
public final class DrawnCapacities {
    private DrawnCapacities() {}

    public static Capacities from(SplittableRandom random) {
        return from(random, oneOf(random, 2, 4, Capacities.DEFAULT.dueKeys()));
    }

    /** For a story whose model expects each delay to end on time. */
    static Capacities withoutLateRetries(SplittableRandom random) {
        return from(random, Capacities.DEFAULT.dueKeys());
    }

    private static Capacities from(SplittableRandom random, int dueKeys) {
        Capacities usual = Capacities.DEFAULT;
        return new Capacities(
                oneOf(random, 2, 3, 8, usual.lines()),
                oneOf(random, 2, 4, usual.tenantNumbers()),
                oneOf(random, 2, 4, usual.rememberedTenants()),
                oneOf(random, 2, 4, usual.unpackedKeys()),
                dueKeys,
                oneOf(random, 2, 3, usual.keysInFlight()),
                oneOf(random, 2, 16, usual.loadMessages()),
                SpreadLimits.DEFAULT);
    }

    /** For how many parked keys the node has memory. */
    static int parkedKeys(SplittableRandom random) {
        return oneOf(random, 2, 4, Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    private static int oneOf(SplittableRandom random, int... values) {
        return values[random.nextInt(values.length)];
    }
}
