package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.TenantOverride.Rule;
import io.jumpmq.broker.queue.log.StoredTimes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the length of the tenants' pauses that began under this leader. The catalog has their ends by the leader's system
 * clock, so when that clock is set, the leader replaces them there. It runs on the queue's loop.
 */
final class TenantPauses {
    private static final long RETRY_MILLIS = 1_000;

    private final LeaderContext leader;
    private final StoredTimes times;

    /** For the end of each pause that began under this leader, how far the system clock was then ahead of the steady clock. */
    private Map<Long, Long> offsets = Map.of();

    private List<TenantOverride> overrides;
    private long offsetMillis;
    private boolean isCorrecting;

    TenantPauses(LeaderContext leader, StoredTimes times) {
        this.leader = leader;
        this.times = times;
        this.overrides = leader.queue().tenantOverrides();
        this.offsetMillis = times.offsetMillis();
    }

    /** Notes new pauses, and follows a step of the system clock, which is now this far ahead of the steady clock. */
    @SuppressWarnings("ReferenceEquality") // The catalog replaces the list when it changes.
    void update(long newOffsetMillis) {
        List<TenantOverride> current = leader.queue().tenantOverrides();
        if (current != overrides || newOffsetMillis != offsetMillis) {
            offsetMillis = newOffsetMillis;
            adopt(current);
            correct();
        }
    }

    private void adopt(List<TenantOverride> current) {
        Set<Long> known = pauses(overrides).map(TenantPauses::endOf).collect(Collectors.toSet());
        Map<Long, Long> next = new HashMap<>();
        pauses(current)
                .map(TenantPauses::endOf)
                .filter(end -> end != Long.MAX_VALUE && (offsets.containsKey(end) || !known.contains(end)))
                .forEach(end -> next.put(end, offsets.getOrDefault(end, offsetMillis)));
        overrides = current;
        offsets = next;
        times.setCatalogOffsets(next);
    }

    /** Replaces the ends that were set before a step. The queue does not wait for that, because it knows their offsets. */
    private void correct() {
        List<TenantOverride> corrected = pauses(overrides)
                .filter(pause -> stepSince(pause) != 0)
                .map(pause -> new TenantOverride(
                        pause.tenant(), Rule.PAUSE, Long.toString(StoredTimes.shifted(endOf(pause), stepSince(pause)))))
                .toList();
        if (corrected.isEmpty() || isCorrecting || leader.mailbox().isClosed()) {
            return;
        }
        isCorrecting = true;
        QueueRecord queue = leader.queue();
        Command command = new Command.OverrideTenants(queue.vhost(), queue.name(), corrected, 0);
        leader.node()
                .commands()
                .submit(
                        leader.loop(),
                        command,
                        "",
                        true,
                        outcome -> leader.loop().schedule(this::retry, RETRY_MILLIS));
    }

    /** Corrects what is still wrong, because the command has failed or the clock was set again. */
    private void retry() {
        isCorrecting = false;
        adopt(leader.queue().tenantOverrides());
        correct();
    }

    private long stepSince(TenantOverride pause) {
        return offsetMillis - offsets.getOrDefault(endOf(pause), offsetMillis);
    }

    private static Stream<TenantOverride> pauses(List<TenantOverride> all) {
        return all.stream().filter(one -> one.rule() == Rule.PAUSE);
    }

    private static long endOf(TenantOverride pause) {
        return Long.parseLong(pause.value());
    }
}
