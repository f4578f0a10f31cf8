package io.jumpmq.broker.queue.delivery;

import static io.jumpmq.broker.queue.log.QueueEntry.NEVER;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The workers that have subscribed to one queue, and which of them are <i>steady</i>: they have stayed long enough to be worth a
 * hand-over. A worker that restarts is a new worker. So a <i>crash loop</i> shows as a worker that follows another's departure and
 * soon leaves too. After that, a new worker must outlive it to become steady.
 */
final class Workers {
    private record Stay(long sinceMillis, long steadyFromMillis, boolean followsDeparture) {}

    private final SpreadLimits limits;

    /** In ascending order. Each join or leave passes over all workers in every queue of the ring, so they are not boxed. */
    private long[] workers = {};

    /** Each worker's stay, at that worker's index. */
    private Stay[] stays = {};

    private long departureKnownUntilMillis = Long.MIN_VALUE;
    private long crashLoopUntilMillis = Long.MIN_VALUE;

    /** The longest stay in the present crash loop. */
    private long crashStayMillis;

    Workers(SpreadLimits limits) {
        this.limits = limits;
    }

    /** Takes note of the present consumers, and returns whether a worker has joined or left. */
    boolean update(List<QueueConsumer> consumers, long nowMillis) {
        long[] present = workersOf(consumers);
        if (Arrays.equals(present, workers)) {
            return false;
        }
        crashStayMillis = hasCrashLoop(nowMillis) ? crashStayMillis : 0;
        Stay[] presentStays = new Stay[present.length];
        int next = 0;
        for (int i = 0; i < workers.length; i++) {
            while (next < present.length && present[next] < workers[i]) {
                next++;
            }
            if (next < present.length && present[next] == workers[i]) {
                presentStays[next] = stays[i];
            } else {
                left(stays[i], nowMillis);
            }
        }
        Stay begun = new Stay(
                nowMillis, nowMillis + crashStayMillis + limits.steadyMillis(), nowMillis < departureKnownUntilMillis);
        Arrays.setAll(presentStays, i -> presentStays[i] == null ? begun : presentStays[i]);
        workers = present;
        stays = presentStays;
        return true;
    }

    /** Each once, in ascending order. */
    private static long[] workersOf(List<QueueConsumer> consumers) {
        long[] all = new long[consumers.size()];
        Arrays.setAll(all, i -> consumers.get(i).worker());
        Arrays.sort(all);
        int count = 0;
        for (long worker : all) {
            if (count == 0 || worker != all[count - 1]) {
                all[count++] = worker;
            }
        }
        return Arrays.copyOf(all, count);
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
        int index = Arrays.binarySearch(workers, worker);
        return index >= 0 && stays[index].steadyFromMillis > nowMillis;
    }

    /** In ascending order. */
    long[] steady(long nowMillis) {
        return IntStream.range(0, workers.length)
                .filter(i -> stays[i].steadyFromMillis <= nowMillis)
                .mapToLong(i -> workers[i])
                .toArray();
    }

    /** The workers that are likely to stay, in ascending order. It is empty only if there is no worker. */
    long[] likelyToStay(long nowMillis) {
        long[] trusted = steady(hasCrashLoop(nowMillis) ? nowMillis : NEVER);
        return trusted.length > 0 ? trusted : steady(NEVER);
    }

    /** When the next worker becomes steady; {@code NEVER} if all are. */
    long nextSteadyMillis(long nowMillis) {
        return Arrays.stream(stays)
                .mapToLong(Stay::steadyFromMillis)
                .filter(millis -> millis > nowMillis)
                .min()
                .orElse(NEVER);
    }
}
