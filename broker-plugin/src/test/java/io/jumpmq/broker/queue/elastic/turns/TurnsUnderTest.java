package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.index.PositionList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/** {@link Turns} with tenants and lines that have no messages, only positions and counts. */
final class TurnsUnderTest {
    final Turns turns = new Turns();
    final TenantRestraints restraints = new TenantRestraints();
    final Owner owner = new Owner(turns);
    final List<RankedLine> lines = new ArrayList<>();

    private final Map<String, TenantShare> tenants = new HashMap<>();

    TenantShare tenant(String name) {
        return tenants.computeIfAbsent(name, unused -> new TenantShare(name) {
            @Override
            public int ready() {
                return lanes().values().stream().mapToInt(Lane::ready).sum();
            }

            @Override
            public long oldestPosition() {
                return PositionList.NONE;
            }

            @Override
            protected void restraintChanged() {
                restraints.changed(this);
            }
        });
    }

    /** Adds a deliverable line whose rank is the position of its first message. */
    RankedLine line(Owner at, String tenant, long head, int ready, boolean isInMemory) {
        RankedLine line = new RankedLine(lines.size());
        lines.add(line);
        turns.assign(line, tenant(tenant), at, ready);
        line.advance(head);
        turns.rank(line, false, 0);
        line.offer(isInMemory, Turns.NOT_DUE, head);
        return line;
    }

    /** Adds lines of one message each to the {@link #owner}, at consecutive positions. */
    void lines(String tenant, long from, int count, boolean isInMemory) {
        LongStream.range(from, from + count).forEach(head -> line(owner, tenant, head, 1, isInMemory));
    }

    /** Gives a line a turn, after which it still competes with the same rank. */
    void serve(RankedLine line) {
        turns.served(line);
        turns.delivered(line.lane().tenant(), line.lane().owner());
        line.lane().update();
    }
}
