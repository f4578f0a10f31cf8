package io.jumpmq.cluster;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Lets callers wait until the reachable members have applied the catalog's Raft log up to an index, so that a change is
 * visible on all of them. It runs on the catalog's loop.
 */
final class AppliedWaits {
    /**
     * The default timeout of {@link #propagation}. It is just under a second, so that a client's change is committed
     * and answered within a second even if a member has stalled.
     */
    static final long PROPAGATION_MILLIS = 900;

    /** The members as this node sees them. */
    interface Members {
        /** This node and the members that it has a lane to. */
        List<Member> reachable();

        /** The last index that a member has reported as applied; -1 before its first report. */
        long appliedIndex(NodeId member);

        /** Asks a member to report as soon as it has applied this index. */
        void requestReport(NodeId member, long index);
    }

    private static final class Wait {
        final long index;
        final boolean skipsLate;
        final CompletableFuture<List<String>> behind = new CompletableFuture<>();
        Timer timeout = Timer.NONE;

        Wait(long index, boolean skipsLate) {
            this.index = index;
            this.skipsLate = skipsLate;
        }
    }

    private final Loop loop;
    private final Members members;
    private final List<Wait> waits = new ArrayList<>();

    /**
     * For each member on which a wait has timed out: the log index that it had not applied. {@link #propagation} skips
     * the member until it reports that index.
     */
    private final Map<NodeId, Long> missed = new HashMap<>();

    AppliedWaits(Loop loop, Members members) {
        this.loop = loop;
        this.members = members;
    }

    /**
     * Waits until all reachable members have applied an index. The result is empty as soon as they have; at the
     * timeout, it lists the sorted names of those that are still behind.
     */
    CompletableFuture<List<String>> all(long index, long timeoutMillis) {
        return begin(new Wait(index, false), timeoutMillis);
    }

    /**
     * Like {@link #all}, but skips each member that timed out in an earlier wait and has not caught up since. A stalled
     * member thus costs one timeout, not one for each change. Callers with the same index share one wait.
     *
     * @param timeoutMillis 0: do not wait
     */
    CompletableFuture<?> propagation(long index, long timeoutMillis) {
        if (timeoutMillis == 0) {
            return CompletableFuture.completedFuture(null);
        }
        Wait last = waits.isEmpty() ? null : waits.get(waits.size() - 1);
        return last != null && last.skipsLate && last.index == index
                ? last.behind
                : begin(new Wait(index, true), timeoutMillis);
    }

    private CompletableFuture<List<String>> begin(Wait wait, long timeoutMillis) {
        if (awaited(wait).isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        waits.add(wait);
        behind(wait.index).forEach(member -> members.requestReport(member.id(), wait.index));
        wait.timeout = loop.schedule(() -> expire(wait), timeoutMillis);
        return wait.behind;
    }

    /**
     * Completes the waits that no member delays any more. Call it when a member's index or reachability has changed.
     */
    void update() {
        missed.entrySet()
                .removeIf(late -> members.appliedIndex(late.getKey()) >= late.getValue() || hasLeft(late.getKey()));
        List<Wait> over = waits.stream().filter(wait -> awaited(wait).isEmpty()).toList();
        waits.removeAll(over);
        over.forEach(wait -> wait.timeout.cancel());
        over.forEach(wait -> wait.behind.complete(List.of()));
    }

    /** Whether a node has left the cluster: it is unreachable, and its status report was dropped. */
    private boolean hasLeft(NodeId node) {
        return members.appliedIndex(node) < 0
                && members.reachable().stream().noneMatch(member -> member.id().equals(node));
    }

    private void expire(Wait wait) {
        if (waits.remove(wait)) {
            List<Member> late = awaited(wait);
            late.forEach(member -> missed.putIfAbsent(member.id(), wait.index));
            wait.behind.complete(late.stream().map(Member::name).sorted().toList());
            update();
        }
    }

    private List<Member> awaited(Wait wait) {
        return behind(wait.index).stream()
                .filter(member -> !wait.skipsLate || !missed.containsKey(member.id()))
                .toList();
    }

    private List<Member> behind(long index) {
        return members.reachable().stream()
                .filter(member -> members.appliedIndex(member.id()) < index)
                .toList();
    }
}
