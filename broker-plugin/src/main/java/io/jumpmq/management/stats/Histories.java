package io.jumpmq.management.stats;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The last hour of statistics of queues, exchanges, connections and channels, for charts. The last ten minutes keep
 * every sample, and the rest one sample per minute. Only changes are stored, so an idle object need not be sampled and
 * uses no further memory. When the histories reach their memory limit, existing ones get shorter and new objects get
 * none. One thread writes, and any thread may read.
 */
final class Histories {
    private static final long FINE_MILLIS = 5_000;
    private static final long FINE_AGE_MILLIS = 605_000;
    private static final long COARSE_MILLIS = 60_000;
    private static final long COARSE_AGE_MILLIS = 3_600_000;

    private final Map<Object, Changes> all = new ConcurrentHashMap<>();
    private final long maxBytes;
    private long bytes;

    /** The time of the newest sample of any object, at which all histories end. */
    private volatile long lastMillis;

    Histories(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Records an object's numbers. They count as unchanged until the next call for its key. */
    void add(Object key, long atMillis, long... values) {
        lastMillis = atMillis;
        Changes changes = all.get(key);
        if (changes == null) {
            Changes first = new Changes(atMillis, values);
            if (reserve(first.bytes())) {
                all.put(key, first);
            }
        } else if (!changes.endsWith(values)) {
            add(changes, atMillis, values);
        }
    }

    private void add(Changes changes, long atMillis, long... values) {
        synchronized (changes) {
            changes.dropBefore(atMillis - COARSE_AGE_MILLIS - COARSE_MILLIS);
            changes.thin(atMillis - FINE_AGE_MILLIS, COARSE_MILLIS);
            if (changes.isFull() && reserve(changes.bytesToGrow())) {
                changes.grow();
            }
            changes.add(atMillis, values);
        }
    }

    private boolean reserve(int more) {
        boolean fits = bytes + more <= maxBytes;
        bytes += fits ? more : 0;
        return fits;
    }

    long bytes() {
        return bytes;
    }

    void forget(Object key) {
        Changes forgotten = all.remove(key);
        bytes -= forgotten == null ? 0 : forgotten.bytes();
    }

    /**
     * Adds the history of each of an object's numbers to the document's field {@code NAME_details}, if the request asks
     * for samples and there are any.
     *
     * @param names the names of the numbers that were passed to {@link #add}, in the same order
     */
    void describe(Map<String, @Nullable Object> document, Object key, List<String> names, @Nullable SampleRange range) {
        describeSum(document, List.of(key), names, range);
    }

    /** As {@link #describe}, for the sums of several objects' numbers. An object adds nothing before its first sample. */
    void describeSum(
            Map<String, @Nullable Object> document, List<?> keys, List<String> names, @Nullable SampleRange range) {
        if (range == null) {
            return;
        }
        List<Changes> parts =
                keys.stream().map(all::get).filter(Objects::nonNull).toList();
        if (parts.isEmpty()) {
            return;
        }
        long oldest = parts.stream().mapToLong(Histories::firstMillis).min().orElseThrow();
        boolean isFine = range.ageMillis() <= FINE_AGE_MILLIS;
        long step = Math.max(range.stepMillis(), isFine ? FINE_MILLIS : COARSE_MILLIS);
        long newest = lastMillis;
        long last = isFine ? newest : Math.max(oldest, newest - newest % COARSE_MILLIS);
        long first = Math.max(oldest, last - Math.min(range.ageMillis(), COARSE_AGE_MILLIS));
        int count = (int) ((last - first) / step) + 1;
        if (!range.hasRoomFor(count * names.size())) {
            return;
        }
        for (int number = 0; number < names.size(); number++) {
            List<Map<String, Long>> samples = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                long at = last - i * step;
                Map<String, Long> sample = new LinkedHashMap<>();
                sample.put("sample", sumAt(parts, at, number));
                sample.put("timestamp", at);
                samples.add(sample);
            }
            History.describe(document, names.get(number), samples);
        }
    }

    private static long firstMillis(Changes changes) {
        synchronized (changes) {
            return changes.firstMillis();
        }
    }

    private static long sumAt(List<Changes> parts, long atMillis, int number) {
        long sum = 0;
        for (Changes changes : parts) {
            synchronized (changes) {
                sum += atMillis < changes.firstMillis() ? 0 : changes.valueAt(atMillis, number);
            }
        }
        return sum;
    }
}
