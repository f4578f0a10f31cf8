package io.jumpmq.broker.queue.delivery;

import static io.jumpmq.broker.queue.log.QueueEntry.NEVER;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The workers that have subscribed to one queue, and which of them are <i>steady</i>: they have stayed long enough to be worth a
 * hand-over. A worker that restarts is a new worker. So a <i>crash loop</i> shows as a worker that follows another's departure and
 * soon leaves too. After that, a new worker must outlive it to become steady.
 */
final class Workers {
    private record Stay(long sinceMillis, long steadyFromMillis, boolean followsDeparture) {}

    private final SpreadLimits limits;
    private final Map<Long, Stay> stays = new HashMap<>();
    private long departureKnownUntilMillis = Long.MIN_VALUE;
    private long crashLoopUntilMillis = Long.MIN_VALUE;

    /** The longest stay in the present crash loop. */
    private long crashStayMillis;

    Workers(SpreadLimits limits) {
        this.limits = limits;
    }

    /** Takes note of the present consumers, and returns whether a worker has joined or left. */
    boolean update(List<QueueConsumer> consumers, long nowMillis) {
        Set<Long> present = consumers.stream().map(QueueConsumer::worker).collect(Collectors.toSet());
        if (present.equals(stays.keySet())) {
            return false;
        }
        crashStayMillis = hasCrashLoop(nowMillis) ? crashStayMillis : 0;
        stays.forEach((worker, stay) -> {
            if (!present.contains(worker)) {
                left(stay, nowMillis);
            }
        });
        stays.keySet().retainAll(present);
        Stay stay = new Stay(
                nowMillis, nowMillis + crashStayMillis + limits.steadyMillis(), nowMillis < departureKnownUntilMillis);
        present.forEach(worker -> stays.putIfAbsent(worker, stay));
        return true;
    }

    private void left(Stay stay, long nowMillis) {
        departureKnownUntilMillis = nowMillis + limits.memoryMillis();
        if (stay.followsDeparture && nowMillis - stay.sinceMillis < limits.shortStayMillis()) {
            crashLoopUntilMillis = nowMillis + limits.memoryMillis();
            crashStayMillis = Math.max(crashStayMillis, nowMillis - stay.sinceMillis);
        }
    }

    private boolean hasCrashLoop(long nowMillis) {
        return nowMillis < crashLoopUntilMillis;
    }

    /** Whether a worker is present, but not yet steady. */
    boolean isNew(long worker, long nowMillis) {
        Stay stay = stays.get(worker);
        return stay != null && stay.steadyFromMillis > nowMillis;
    }

    /** In ascending order. */
    long[] steady(long nowMillis) {
        return stays.keySet().stream()
                .mapToLong(Long::longValue)
                .filter(worker -> !isNew(worker, nowMillis))
                .sorted()
                .toArray();
    }

    /** The workers that are likely to stay, in ascending order. It is empty only if there is no worker. */
    long[] likelyToStay(long nowMillis) {
        long[] trusted = steady(hasCrashLoop(nowMillis) ? nowMillis : NEVER);
        return trusted.length > 0 ? trusted : steady(NEVER);
    }

    /** When the next worker becomes steady; {@code NEVER} if all are. */
    long nextSteadyMillis(long nowMillis) {
        return stays.values().stream()
                .mapToLong(Stay::steadyFromMillis)
                .filter(millis -> millis > nowMillis)
                .min()
                .orElse(NEVER);
    }
}
