package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import io.jumpmq.broker.queue.tenant.Tenant;
import io.jumpmq.broker.queue.tenant.Tenants;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A tenant with its ready messages: a shared line in each bucket that has any, and the newer ones that are unsorted. */
final class TenantBacklog extends Tenant {
    /** Orders tenants that are otherwise equal. */
    final long serial;

    final Map<BucketLine, SharedLine> lines = new LinkedHashMap<>();

    /** The number of messages in those lines. */
    int sorted;

    // For {@link TenantTurns}: the lowest rank of its next line at each member, and its messages' relative cost.
    final Map<ElasticMember, Long> nextRanks = new HashMap<>();
    double cost = 1;

    // Its cost and weight when all its lines were last ranked.
    double rankedCost = 1;
    double rankedWeight = 1;

    // For {@link TenantRestraints}.
    final Set<SharedLine> waiting = new LinkedHashSet<>(0);
    boolean isScheduled;
    long scheduledMillis;
    boolean isRestrained;
    boolean prefersNewest;

    @Nullable Hold lastRestraint;

    long lastRestraintMillis;

    private final UnsortedLine own = new UnsortedLine(this);
    private final UnsortedLine common;
    private final TenantRestraints restraints;

    TenantBacklog(String name, long serial, UnsortedLine common, TenantRestraints restraints) {
        super(name);
        this.serial = serial;
        this.common = common;
        this.restraints = restraints;
    }

    UnsortedLine unsorted() {
        return number() == Tenants.NO_NUMBER ? common : own;
    }

    /** All lines that may have its messages. */
    Stream<MessageLine> allLines() {
        return Stream.concat(lines.values().stream().flatMap(line -> line.parts().stream()), Stream.of(unsorted()));
    }

    @Override
    public int ready() {
        return sorted + own.count();
    }

    @Override
    public long oldestPosition() {
        return allLines()
                .filter(line -> line != common)
                .mapToLong(MessageLine::headPosition)
                .min()
                .orElse(PositionLine.NONE);
    }

    @Override
    public @Nullable Hold recentRestraint(long nowMillis) {
        Hold now = restraint(nowMillis);
        if (now == null && hasOutage()) {
            return Hold.OUTAGE; // A probe may leave.
        }
        return now == null && isRestrained ? lastRestraint : now;
    }

    @Override
    public void setPrefersNewest(boolean on) {
        prefersNewest = on;
    }

    @Override
    protected void restraintChanged() {
        if (isScheduled) {
            restraints.schedule(this);
        }
    }
}
