package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.cluster.StatusWorker.Incident;
import io.jumpmq.management.api.status.ListedProblem;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A queue of a {@link RingStatusStory}: its jobs as the clients know them, and the rules for its rows.
 *
 * <ul>
 * <li>If a confirmed job has waited a minute for a handler, the queue has a row. A new leader has 15 s for that.
 * <li>A hang that lasts is critical, also across timeouts, unless a long job has completed before. Nothing else is {@code hanging}.
 * <li>A queue whose jobs leave at once is not {@code behind}, and one row at most explains a wait.
 * <li>{@code behind} names a hot key, and no other.
 * </ul>
 */
final class StatusShard {
    static final String WAITS = "checks of a wait of a minute";

    private static final long MINUTE = 60_000;
    private static final long NEW_LEADER_MILLIS = 15_000;

    /** A minute, and the time for which a worker holds nothing between its timeouts. */
    private static final long HANG_MILLIS = 75_000;

    /** The rows may describe the state of this long ago. */
    private static final long STALE_MILLIS = 5_000;

    private static final Set<String> EXPLANATIONS = Set.of("behind", "hanging", "paused", "abandoned", "no_consumers");

    final String name;
    final List<String> keys = new ArrayList<>();
    Incident incident = Incident.NONE;

    @Nullable StatusWorker worker;

    private final EventCounts counts;

    /** When each unfinished job was confirmed. */
    private final NavigableMap<Long, Long> waiting = new TreeMap<>();

    private final Set<Long> finished = new HashSet<>();
    private @Nullable QueueLeader leader;
    private boolean hasCompletedLongJob;

    // When these things last happened.
    private long newLeaderMillis;
    private long disturbedMillis;
    private long hangMillis = -MINUTE;
    private long backlogMillis;

    StatusShard(String name, EventCounts counts) {
        this.name = name;
        this.counts = counts;
    }

    void confirmed(long job, long nowMillis) {
        if (!finished.contains(job)) {
            waiting.put(job, nowMillis);
        }
    }

    void finished(long job) {
        waiting.remove(job);
        finished.add(job);
        hasCompletedLongJob |= incident == Incident.LONG_JOBS;
        counts.add("jobs finished during " + incident);
    }

    /** Notes a new incident or a crash, after which a hang begins anew. */
    void disturbed(long nowMillis) {
        disturbedMillis = nowMillis;
    }

    boolean isDrained() {
        return waiting.isEmpty();
    }

    void check(QueueLeader current, List<ListedProblem> rows, long nowMillis) {
        if (current != leader) {
            leader = current;
            newLeaderMillis = nowMillis;
            disturbedMillis = nowMillis;
        }
        long running = worker == null ? -1 : worker.running();
        long waitedMillis = waiting.entrySet().stream()
                .filter(job -> job.getKey() != running)
                .findFirst()
                .map(Map.Entry::getValue)
                .map(millis -> nowMillis - millis)
                .orElse(0L);
        hangMillis = incident.hangs() ? nowMillis : hangMillis;
        backlogMillis = waitedMillis > STALE_MILLIS ? nowMillis : backlogMillis;
        List<String> kinds = rows.stream().map(ListedProblem::kind).toList();
        String state =
                "the rows of " + name + " during " + incident + ", after a wait of " + waitedMillis + " ms: " + rows;
        rows.forEach(row -> counts.add(row.kind() + " " + row.severity() + " during " + incident));

        if (waitedMillis >= MINUTE && nowMillis >= newLeaderMillis + NEW_LEADER_MILLIS) {
            counts.add(WAITS + " during " + incident);
            counts.add(WAITS + " across a new leader", waitedMillis > nowMillis - newLeaderMillis ? 1 : 0);
            assertThat(kinds).as(state).isNotEmpty();
        }
        if (incident.hangs() && !hasCompletedLongJob && nowMillis >= disturbedMillis + HANG_MILLIS) {
            assertThat(rows)
                    .as(state)
                    .anyMatch(row ->
                            row.kind().equals("hanging") && row.severity().equals("critical"));
        } else if (nowMillis > hangMillis + STALE_MILLIS) {
            assertThat(kinds).as(state).doesNotContain("hanging");
        }
        if (nowMillis > Math.max(backlogMillis, disturbedMillis + NEW_LEADER_MILLIS) + STALE_MILLIS) {
            assertThat(kinds).as(state).doesNotContain("behind");
        }
        assertThat(kinds.stream().filter(EXPLANATIONS::contains)).as(state).hasSizeLessThan(2);
        if (kinds.contains("behind") && nowMillis >= disturbedMillis + MINUTE) {
            checkHotKey(rows.get(kinds.indexOf("behind")).cause(), state);
        }
    }

    private void checkHotKey(String cause, String state) {
        if (incident == Incident.HOT_KEY) {
            counts.add("hot keys named");
            assertThat(cause).as(state).contains("The key '" + keys.get(0) + "' is hot");
        } else {
            assertThat(cause).as(state).doesNotContain("is hot");
        }
    }
}
