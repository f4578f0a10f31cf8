package io.jumpmq.management.api.problems;

import static io.jumpmq.management.api.status.ProblemKind.ABANDONED;
import static io.jumpmq.management.api.status.ProblemKind.BEHIND;
import static io.jumpmq.management.api.status.ProblemKind.BUSY_MEMBER;
import static io.jumpmq.management.api.status.ProblemKind.DEAD_LETTERING;
import static io.jumpmq.management.api.status.ProblemKind.DISK_ALARM;
import static io.jumpmq.management.api.status.ProblemKind.DISK_LOW;
import static io.jumpmq.management.api.status.ProblemKind.DROPPING;
import static io.jumpmq.management.api.status.ProblemKind.FAILING_MEMBER;
import static io.jumpmq.management.api.status.ProblemKind.FREQUENT_FAILURES;
import static io.jumpmq.management.api.status.ProblemKind.HANGING;
import static io.jumpmq.management.api.status.ProblemKind.HIGH_PREFETCH;
import static io.jumpmq.management.api.status.ProblemKind.HOT_KEY;
import static io.jumpmq.management.api.status.ProblemKind.NEEDS_CONSUMERS;
import static io.jumpmq.management.api.status.ProblemKind.NODE_ABSENT;
import static io.jumpmq.management.api.status.ProblemKind.NODE_UNANSWERED;
import static io.jumpmq.management.api.status.ProblemKind.NO_CONSUMERS;
import static io.jumpmq.management.api.status.ProblemKind.NO_KEY;
import static io.jumpmq.management.api.status.ProblemKind.NO_PREFETCH_LIMIT;
import static io.jumpmq.management.api.status.ProblemKind.OUTAGE;
import static io.jumpmq.management.api.status.ProblemKind.OUT_OF_SERVICE;
import static io.jumpmq.management.api.status.ProblemKind.QUEUES_DOWN;
import static io.jumpmq.management.api.status.ProblemKind.RECOVERING;
import static io.jumpmq.management.api.status.ProblemKind.RETIREMENT_BLOCKED;
import static io.jumpmq.management.api.status.ProblemKind.SHOVEL_STOPPED;
import static io.jumpmq.management.api.status.ProblemKind.SHOVEL_WAITING;
import static io.jumpmq.management.api.status.ProblemKind.SLOW_MEMBER;
import static io.jumpmq.management.api.status.ProblemKind.STRANDED;
import static io.jumpmq.management.api.status.ProblemKind.STUCK_KEYS;
import static io.jumpmq.management.api.status.ProblemKind.TENANT_FAILING;
import static io.jumpmq.management.api.status.ProblemKind.TENANT_OUTAGE;
import static io.jumpmq.management.api.status.ProblemKind.UNBOUND;
import static io.jumpmq.management.api.status.ProblemKind.UNDER_REPLICATED;
import static io.jumpmq.management.api.status.ProblemKind.WEIGHT_FLAPPING;
import static io.jumpmq.management.api.status.ProblemKind.WEIGHT_UNDONE;

import io.jumpmq.management.api.status.ProblemKind;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Knows which kinds of problem one incident can pass through, as it grows or as the broker learns its cause. */
final class Incidents {
    /** The kinds of one group describe the same symptom. Waits that a user has chosen, such as pauses, are in no group. */
    private static final List<Set<String>> GROUPS = List.of(
            group(NODE_UNANSWERED, NODE_ABSENT, OUT_OF_SERVICE),
            group(DISK_LOW, DISK_ALARM),
            group(UNDER_REPLICATED, QUEUES_DOWN),
            group(SHOVEL_WAITING, SHOVEL_STOPPED),
            group(DEAD_LETTERING, DROPPING),
            group(TENANT_FAILING, TENANT_OUTAGE),
            group(WEIGHT_UNDONE, WEIGHT_FLAPPING),
            // A queue's consumers do not keep up.
            group(
                    BEHIND,
                    HANGING,
                    STUCK_KEYS,
                    FREQUENT_FAILURES,
                    FAILING_MEMBER,
                    OUTAGE,
                    RECOVERING,
                    NEEDS_CONSUMERS,
                    HOT_KEY,
                    NO_KEY,
                    SLOW_MEMBER,
                    BUSY_MEMBER,
                    NO_PREFETCH_LIMIT,
                    HIGH_PREFETCH,
                    NO_CONSUMERS,
                    ABANDONED,
                    STRANDED,
                    UNBOUND,
                    RETIREMENT_BLOCKED));

    private Incidents() {}

    private static Set<String> group(ProblemKind... kinds) {
        return Stream.of(kinds).map(ProblemKind::text).collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Whether a problem continues an incident of the same object that had the earlier kind until now. Stuck keys continue no other
     * kind: a key may stay paused for days, and would keep an outage that has ended out of the history for that long.
     */
    static boolean continues(String earlier, String later) {
        return earlier.equals(later)
                || (!later.equals(STUCK_KEYS.text())
                        && GROUPS.stream().anyMatch(group -> group.contains(earlier) && group.contains(later)));
    }
}
