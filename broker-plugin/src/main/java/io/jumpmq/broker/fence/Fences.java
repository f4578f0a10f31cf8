package io.jumpmq.broker.fence;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/** The fences of one publisher, by the exchange that it publishes to. */
public final class Fences {
    private static final int MAX_IDLE = 16;

    private final Supplier<RouteFence> factory;
    private final Map<String, RouteFence> byExchange = new HashMap<>(2);

    private final RecentRoutes routes = new RecentRoutes();

    /** When there are this many fences, those without messages are dropped. */
    private int sweepAt = MAX_IDLE;

    public Fences(Supplier<RouteFence> factory) {
        this.factory = factory;
    }

    public RecentRoutes routes() {
        return routes;
    }

    /** Whether the fence for this exchange has no unanswered messages, or does not exist. */
    public boolean isIdle(String exchange) {
        RouteFence fence = byExchange.get(exchange);
        return fence == null || fence.isIdle();
    }

    public RouteFence of(String exchange) {
        RouteFence fence = byExchange.get(exchange);
        if (fence == null) {
            if (byExchange.size() >= sweepAt) {
                byExchange.values().removeIf(RouteFence::isIdle);
                sweepAt = MAX_IDLE + 2 * byExchange.size();
            }
            fence = factory.get();
            byExchange.put(exchange, fence);
        }
        return fence;
    }
}
