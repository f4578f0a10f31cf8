package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.runtime.Claimants;
import io.jumpmq.broker.runtime.QueueContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks which origins have resumed with a leader, and waits for the others. The wait has no time limit, because a node
 * that is slow to answer may have consumers that still work on their deliveries. It runs on the queue's loop.
 */
final class ResumptionRoll {
    /**
     * A node may fail during the wait, so the missing origins are checked after this time, and then at doubling
     * intervals.
     */
    private static final long FIRST_CHECK_MILLIS = 20;

    private static final long MAX_CHECK_MILLIS = 320;

    /** A node that does not answer is probably overloaded, so requests follow after a quarter of the time waited, up to this. */
    private static final long MAX_REQUEST_MILLIS = 8_000;

    /** An origin that has resumed, and the loops of its node that must resume with it. */
    private record Entry(Origin origin, BitSet loops) {}

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final Map<NodeId, List<Entry>> resumed = new HashMap<>(0);
    private final List<Runnable> waiting = new ArrayList<>(0);
    private boolean ignoresNamedLoops;

    ResumptionRoll(LeaderContext leader) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
    }

    void ignoreNamedLoops() {
        ignoresNamedLoops = true;
    }

    void resumed(Resumption resumption) {
        Origin origin = resumption.origin();
        remove(origin);
        resumed.computeIfAbsent(origin.node(), node -> new ArrayList<>(1))
                .add(new Entry(origin, ignoresNamedLoops ? origin.allLoops() : resumption.loops()));
        if (!waiting.isEmpty() && hasResumed(origin.node()) && missing().isEmpty()) {
            List.copyOf(waiting).forEach(this::finish);
        }
    }

    /** Forgets an origin's resumption, so that it must resume again. */
    void remove(Origin origin) {
        List<Entry> ofNode = resumed.get(origin.node());
        if (ofNode != null) {
            ofNode.removeIf(entry -> entry.origin.equals(origin));
        }
    }

    /**
     * Runs an action once all {@link Claimants} have resumed. It gives up on a router that has no lane to
     * this node, because that router may never resume.
     */
    void whenComplete(Runnable action) {
        waiting.add(action);
        check(action, loop.nowMillis(), FIRST_CHECK_MILLIS, loop.nowMillis() + Claimants.REQUEST_MILLIS);
    }

    private void check(Runnable action, long sinceMillis, long intervalMillis, long requestAtMillis) {
        if (!waiting.contains(action)) {
            return;
        }
        long now = loop.nowMillis();
        Set<NodeId> missing = missing();
        boolean isRequestDue = now >= requestAtMillis;
        if (isRequestDue) {
            missing.removeIf(node -> !context.queues().placement().requestResumption(node, queue));
        }
        if (missing.isEmpty()) {
            finish(action);
            return;
        }
        long restMillis = Math.max(Claimants.REQUEST_MILLIS, Math.min((now - sinceMillis) / 4, MAX_REQUEST_MILLIS));
        long nextRequestMillis = isRequestDue ? now + restMillis : requestAtMillis;
        Runnable next =
                () -> check(action, sinceMillis, Math.min(2 * intervalMillis, MAX_CHECK_MILLIS), nextRequestMillis);
        // The check waits behind the loop's other messages. Otherwise the timers of thousands of queues could add
        // requests faster than the loop sends them.
        loop.schedule(() -> loop.submit(Runnable::run, next), Math.min(intervalMillis, nextRequestMillis - now));
    }

    private Set<NodeId> missing() {
        Set<NodeId> nodes = Claimants.of(
                context.commands().catalog(), context.queues().placement().visitors());
        nodes.add(context.incarnation().node());
        nodes.removeIf(this::hasResumed);
        return nodes;
    }

    /**
     * Whether all loops that one of a node's resumptions has named have resumed. One is enough, because a loop that
     * begins to use the queue after that resumption has had no earlier leader.
     */
    private boolean hasResumed(NodeId node) {
        List<Entry> entries = resumed.getOrDefault(node, List.of());
        BitSet loops = new BitSet();
        entries.forEach(entry -> loops.set(entry.origin.loop()));
        for (Entry entry : entries) {
            BitSet missing = (BitSet) entry.loops.clone();
            missing.andNot(loops);
            if (missing.isEmpty()) {
                return true;
            }
        }
        return false;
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
