package io.jumpmq.broker.queue;

import static java.util.function.Function.identity;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The part of {@link ElasticModel} that knows which tenant may have to let the others go first when consumers return: the
 * one that held most of the deliveries at the last departure.
 */
final class HeadStartModel {
    private static final long HEAD_START_MILLIS = 2_000;

    private final Map<Integer, Long> waitsUntilMillis = new HashMap<>();
    private Map<Integer, Long> lastDeparture = Map.of();

    /** @param tenants the tenant of each delivery that has returned */
    void departed(List<Integer> tenants) {
        if (!tenants.isEmpty()) {
            lastDeparture = tenants.stream().collect(groupingBy(identity(), counting()));
        }
    }

    void firstConsumerAdded(long nowMillis) {
        lastDeparture.forEach((tenant, count) -> {
            if (count.equals(Collections.max(lastDeparture.values()))) {
                waitsUntilMillis.put(tenant, nowMillis + HEAD_START_MILLIS);
            }
        });
        lastDeparture = Map.of();
    }

    boolean mayWait(int tenant, long nowMillis) {
        return nowMillis < waitsUntilMillis.getOrDefault(tenant, Long.MIN_VALUE);
    }

    boolean mayAnyWait(long nowMillis) {
        return waitsUntilMillis.keySet().stream().anyMatch(tenant -> mayWait(tenant, nowMillis));
    }
}
