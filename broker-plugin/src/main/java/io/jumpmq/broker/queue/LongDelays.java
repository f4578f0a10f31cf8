package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.elastic.KeyLookup;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.stats.LongDelay;
import io.jumpmq.broker.queue.stats.LongDelay.Scope;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds a queue's {@linkplain KeyOperations#longDelays long delays}. It never reads a packed key. */
final class LongDelays {
    private static final byte[] NO_NAME = {};

    private final QueueParts parts;
    private final long minMillis;
    private final long nowMillis;

    LongDelays(QueueParts parts, long minMillis, long nowMillis) {
        this.parts = parts;
        this.minMillis = minMillis;
        this.nowMillis = nowMillis;
    }

    List<LongDelay> find(int limit) {
        List<LongDelay> found = new ArrayList<>();
        if (parts.ready().count() > 0) {
            long backOffEnd =
                    nowMillis + parts.control().backOffMillis(nowMillis).orElse(0);
            long pauseEnd =
                    parts.pause().period() == null ? nowMillis : parts.pause().untilMillis();
            ifLong(Scope.QUEUE, NO_NAME, Math.max(backOffEnd, pauseEnd)).forEach(found::add);
        }
        // Any other queue lets later messages pass a delayed one anyway.
        if (parts.ready() instanceof BucketBacklog buckets) {
            List<LongDelay> named =
                    Stream.concat(ofTenants(buckets), ofUnpackedKeys()).toList();
            named.stream().limit(limit).forEach(found::add);
            long unlistedEnd = named.stream()
                    .skip(limit)
                    .mapToLong(delay -> QueueLimits.later(nowMillis, delay.millis()))
                    .reduce(parts.retries().latestPackedDueMillis(), Math::max);
            ifLong(Scope.UNLISTED, NO_NAME, unlistedEnd).forEach(found::add);
        }
        return found;
    }

    private Stream<LongDelay> ofTenants(BucketBacklog buckets) {
        return new KeyLookup(buckets)
                .tenants()
                .filter(tenant -> tenant.ready() > 0)
                .flatMap(tenant -> ifLong(Scope.TENANT, tenant.name().getBytes(UTF_8), tenant.stoppedUntilMillis()));
    }

    private Stream<LongDelay> ofUnpackedKeys() {
        return parts.retries().unpacked().flatMap(state -> ifLong(Scope.KEY, state.key(), state.parkedUntilMillis()));
    }

    private Stream<LongDelay> ifLong(Scope scope, byte[] name, long endMillis) {
        return endMillis > QueueLimits.later(nowMillis, minMillis)
                ? Stream.of(LongDelay.until(scope, name, endMillis, nowMillis))
                : Stream.empty();
    }
}
