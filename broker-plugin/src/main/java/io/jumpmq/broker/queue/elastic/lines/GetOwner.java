package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.elastic.turns.Turns;
import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.stats.Obstacle;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The owner on whose behalf {@code basic.get} takes messages. It shares every line with that line's member, so it needs no
 * ranks of its own: the tenants take turns on its clock, and each offers its lines by age.
 */
public final class GetOwner extends Owner {

    private final LineTable table;

    /** The tenants that have messages of keys which are not parked, by their starts on the clock, unless they are held back. */
    private final IdHeap tenants = new IdHeap(new IdHeap.Slots());

    private Recipient recipient = Recipient.GET;

    GetOwner(Turns turns, LineTable table) {
        super(turns);
        this.table = table;
    }

    /** Follows a change of a tenant's lines or restraints. A tenant that was held back competes again. */
    void changed(TenantBacklog tenant) {
        if (tenant.id() == IdHeap.NONE) {
            return;
        } else if (tenant.byAge().isEmpty()) {
            tenants.remove(tenant.id());
        } else if (!tenants.contains(tenant.id())) {
            tenants.put(tenant.id(), clock().enter(0));
        }
    }

    /** Notes who gets the next message. A tenant that is held back for a client may not be for a relay. */
    public void serve(Recipient next) {
        if (next == Recipient.RELAY && recipient != Recipient.RELAY) {
            table.tenantsWithMessages().forEach(this::changed);
        }
        recipient = next;
    }

    public Recipient recipient() {
        return recipient;
    }

    /** The first line in turn whose first message meets no obstacle; null if there is none. */
    public @Nullable MessageLine next(Function<MessageLine, Obstacle> rule) {
        List<Integer> heldBack = new ArrayList<>(0);
        @Nullable MessageLine[] found = {null};
        tenants.visit(id -> {
            IdHeap lines = table.tenant(id).byAge();
            Obstacle obstacle = rule.apply(table.line(lines.first()).front());
            if (obstacle == Obstacle.TENANT || obstacle == Obstacle.GATE) {
                return heldBack.add(id); // The same stops its later messages.
            }
            int line = obstacle == Obstacle.QUEUE
                    ? IdHeap.NONE
                    : lines.first(one -> mayLeave(table.line(one).front(), rule));
            found[0] = line == IdHeap.NONE ? null : table.line(line).front();
            return found[0] == null && obstacle != Obstacle.QUEUE;
        });
        heldBack.forEach(tenants::remove);
        return found[0];
    }

    private static boolean mayLeave(MessageLine line, Function<MessageLine, Obstacle> rule) {
        return !line.isAtUnreadable() && rule.apply(line) == Obstacle.NONE;
    }

    /** Ends the turn of the tenant whose line {@link #next} has returned. */
    public void served(TenantBacklog tenant) {
        long start = tenants.keyOf(tenant.id());
        tenants.put(tenant.id(), clock().serve(start, start, tenant));
    }

    /** Visits the lines from which about this many gets will take their messages, each with its number of them. */
    public void visitNext(int messages, ObjIntConsumer<SharedLine> visitor) {
        table.visitOldest(tenants, messages, visitor);
    }
}
