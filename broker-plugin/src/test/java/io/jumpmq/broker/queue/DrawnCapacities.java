package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Capacities;
import java.util.SplittableRandom;

/** Draws an elastic queue's internal limits for a story, so that the code beyond each limit runs in some of its seeds. */
final class DrawnCapacities {
    private DrawnCapacities() {}

    static Capacities from(SplittableRandom random) {
        Capacities usual = Capacities.DEFAULT;
        return new Capacities(
                oneOf(random, 2, 3, 8, usual.lines()),
                oneOf(random, 2, 4, usual.tenantNumbers()),
                oneOf(random, 2, 4, usual.rememberedTenants()),
                oneOf(random, 2, 4, usual.parkedKeys()),
                oneOf(random, 2, 3, usual.keysInFlight()),
                oneOf(random, 2, 16, usual.loadMessages()));
    }

    private static int oneOf(SplittableRandom random, int... values) {
        return values[random.nextInt(values.length)];
    }
}
