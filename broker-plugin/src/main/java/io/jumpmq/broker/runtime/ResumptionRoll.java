package io.jumpmq.broker.runtime;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.Origin;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Tracks which loops have resumed with a leader, and waits for the others. On the queue's loop. */
final class ResumptionRoll {
    static final long MAX_WAIT_MILLIS = 1_000;

    /** A node may disconnect during the wait, so the roll is checked after this time, and at doubling intervals. */
    private static final long FIRST_CHECK_MILLIS = 20;

    private final Loop loop;
    private final NodeId self;
    private final Supplier<Set<NodeId>> awaited;

    /** For each node that has begun to resume, the loops that have not. */
    private final Map<NodeId, BitSet> missing = new HashMap<>(0);

    private final List<Runnable> waiting = new ArrayList<>(0);

    /** @param awaited the nodes to wait for */
    ResumptionRoll(Loop loop, NodeId self, Supplier<Set<NodeId>> awaited) {
        this.loop = loop;
        this.self = self;
        this.awaited = awaited;
    }

    void resumed(Origin origin) {
        missing.computeIfAbsent(origin.node(), node -> allOf(origin.loops())).clear(origin.loop());
        if (!waiting.isEmpty() && isComplete()) {
            List.copyOf(waiting).forEach(this::finish);
        }
    }

    private static BitSet allOf(int loops) {
        BitSet all = new BitSet(loops);
        all.set(0, loops);
        return all;
    }

    /** Runs an action once all loops of this node and the awaited ones have resumed, or after {@value #MAX_WAIT_MILLIS} ms. */
    void whenComplete(Runnable action) {
        waiting.add(action);
        check(action, FIRST_CHECK_MILLIS, loop.nowMillis() + MAX_WAIT_MILLIS);
    }

    private void check(Runnable action, long intervalMillis, long deadlineMillis) {
        long leftMillis = deadlineMillis - loop.nowMillis();
        if (leftMillis <= 0 || isComplete()) {
            finish(action);
        } else if (waiting.contains(action)) {
            loop.schedule(
                    () -> check(action, 2 * intervalMillis, deadlineMillis), Math.min(intervalMillis, leftMillis));
        }
    }

    private boolean isComplete() {
        return hasResumed(self) && awaited.get().stream().allMatch(this::hasResumed);
    }

    private boolean hasResumed(NodeId node) {
        BitSet loops = missing.get(node);
        return loops != null && loops.isEmpty();
    }

    private void finish(Runnable action) {
        if (waiting.remove(action)) {
            action.run();
        }
    }

    /** Drops the waiting actions. */
    void cancel() {
        waiting.clear();
    }
}
