package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.index.IdHeap;
import io.jumpmq.broker.queue.elastic.turns.FairClock;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The tenants' turns at gets. They share the gets as they share a member's time, and a get takes the oldest message that it
 * may of the tenant whose turn it is. A tenant without one is set aside until that can have changed.
 */
public final class FetchTurns {
    private final LineTable table;
    private final FairClock clock = new FairClock();

    /** The tenants by their starts on the clock. */
    private final IdHeap turns;

    /** The tenants that are set aside until a certain time, by that time. */
    private final IdHeap postponed;

    private boolean wasRetiring;

    FetchTurns(LineTable table) {
        IdHeap.Slots slots = new IdHeap.Slots();
        this.table = table;
        this.turns = new IdHeap(slots);
        this.postponed = new IdHeap(slots);
    }

    /** Notes a change of the lines or the restraint of a tenant that has shared lines. */
    void changed(TenantBacklog tenant) {
        if (tenant.byAge().isEmpty()) {
            turns.remove(tenant.id());
            postponed.remove(tenant.id());
        } else if (!turns.contains(tenant.id())) {
            postponed.remove(tenant.id());
            turns.put(tenant.id(), clock.enter(0));
        }
    }

    /**
     * The tenant whose turn it is; null if there is none.
     *
     * @param isRetiring whether the queue fetches its messages itself, regardless of the tenants' limits
     */
    public @Nullable TenantBacklog next(boolean isRetiring, long nowMillis) {
        while (!postponed.isEmpty() && (postponed.firstKey() <= nowMillis || isRetiring != wasRetiring)) {
            changed(table.tenant(postponed.first()));
        }
        wasRetiring = isRetiring;
        return turns.isEmpty() ? null : table.tenant(turns.first());
    }

    /** The tenant's line with the oldest message among those that pass a test; null if there is none. */
    public @Nullable SharedLine oldestOf(TenantBacklog tenant, Predicate<SharedLine> test) {
        int id = tenant.byAge().first(line -> test.test(table.line(line)));
        return id == IdHeap.NONE ? null : table.line(id);
    }

    /** Sets a tenant aside until a time, or until it has {@link #changed}. */
    public void postpone(TenantBacklog tenant, long untilMillis) {
        turns.remove(tenant.id());
        postponed.put(tenant.id(), Math.min(untilMillis, IdHeap.NO_KEY - 1));
    }

    /** Ends the turn of the tenant that {@link #next} has returned. */
    public void served(TenantBacklog tenant) {
        turns.put(tenant.id(), clock.serve(turns.firstKey(), turns.firstKey(), tenant));
    }

    /** Visits the lines from which about this many gets will take their messages, each with its number of them. */
    public void visitNext(int messages, ObjIntConsumer<SharedLine> visitor) {
        table.visitOldest(turns, messages, visitor);
    }
}
