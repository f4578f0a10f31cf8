package io.jumpmq.stats.tenant;

import io.jumpmq.broker.queue.port.Delivery;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Records the times of every message, and checks each key's order at each delivery. */
final class TenantLedger {
    private static final class Entry {
        final String tenant;
        final @Nullable Entry previousOfKey;
        final double arrivedMillis;
        long deliveredMillis = -1;
        double startedMillis = Double.POSITIVE_INFINITY;
        double processedMillis = Double.POSITIVE_INFINITY;
        boolean isAcknowledged;

        Entry(String tenant, @Nullable Entry previousOfKey, double arrivedMillis) {
            this.tenant = tenant;
            this.previousOfKey = previousOfKey;
            this.arrivedMillis = arrivedMillis;
        }
    }

    private final List<Entry> entries = new ArrayList<>();
    private final Map<String, Entry> newestByKey = new HashMap<>();
    private final Map<String, Integer> remainingByTenant = new HashMap<>();

    /** Returns the body by which the ledger knows the message. */
    byte[] published(String tenant, String key, double millis) {
        Entry entry = new Entry(tenant, newestByKey.get(key), millis);
        entries.add(entry);
        newestByKey.put(key, entry);
        remainingByTenant.merge(tenant, 1, Integer::sum);
        return ByteBuffer.allocate(Integer.BYTES).putInt(entries.size() - 1).array();
    }

    private Entry entryOf(Delivery delivery) {
        return entries.get(ByteBuffer.wrap(delivery.message().body()).getInt());
    }

    void delivered(Delivery delivery, long millis) {
        Entry entry = entryOf(delivery);
        if (entry.deliveredMillis >= 0) {
            throw new AssertionError("message " + delivery.position() + " is delivered twice");
        } else if (entry.previousOfKey != null && !entry.previousOfKey.isAcknowledged) {
            throw new AssertionError("message " + delivery.position() + " is not the oldest of its key");
        }
        entry.deliveredMillis = millis;
    }

    void started(Delivery delivery, double millis, double workMillis) {
        Entry entry = entryOf(delivery);
        entry.startedMillis = millis;
        entry.processedMillis = millis + workMillis;
    }

    void acknowledged(Delivery delivery) {
        Entry entry = entryOf(delivery);
        entry.isAcknowledged = true;
        remainingByTenant.compute(entry.tenant, (tenant, count) -> count == 1 ? null : count - 1);
    }

    String tenantOf(Delivery delivery) {
        return entryOf(delivery).tenant;
    }

    /** The number of a tenant's messages that are not acknowledged. */
    int remaining(String tenant) {
        return remainingByTenant.getOrDefault(tenant, 0);
    }

    boolean isAllAcknowledged() {
        return remainingByTenant.isEmpty();
    }

    private Stream<Entry> of(Predicate<String> tenants) {
        return entries.stream().filter(entry -> tenants.test(entry.tenant));
    }

    /** A percentile of the seconds from arrival to the end of processing, for the messages that arrived in a period. */
    double percentile(int percent, Predicate<String> tenants, double fromSecond, double toSecond) {
        double[] latencies = of(tenants)
                .filter(entry -> entry.arrivedMillis >= 1_000 * fromSecond && entry.arrivedMillis < 1_000 * toSecond)
                .mapToDouble(entry -> entry.processedMillis - entry.arrivedMillis)
                .sorted()
                .toArray();
        return latencies[latencies.length * percent / 100] / 1_000;
    }

    /** The share of the messages of a period that took longer than this from arrival to the end of processing. */
    double shareSlowerThan(double seconds, double fromSecond, double toSecond) {
        return entries.stream()
                .filter(entry -> entry.arrivedMillis >= 1_000 * fromSecond && entry.arrivedMillis < 1_000 * toSecond)
                .mapToInt(entry -> entry.processedMillis - entry.arrivedMillis > 1_000 * seconds ? 1 : 0)
                .average()
                .orElseThrow();
    }

    /** The mean number of handlers that worked for these tenants in a period. */
    double busyHandlers(Predicate<String> tenants, double fromSecond, double toSecond) {
        double seconds = of(tenants)
                .mapToDouble(entry -> Math.min(entry.processedMillis / 1_000, toSecond)
                        - Math.max(entry.startedMillis / 1_000, fromSecond))
                .filter(overlap -> overlap > 0)
                .sum();
        return seconds / (toSecond - fromSecond);
    }

    /** The times of these tenants' deliveries, in ascending order. */
    long[] deliveryMillis(Predicate<String> tenants) {
        return of(tenants)
                .mapToLong(entry -> entry.deliveredMillis)
                .filter(millis -> millis >= 0)
                .sorted()
                .toArray();
    }
}
