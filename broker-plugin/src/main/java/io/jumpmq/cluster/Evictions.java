package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the exclusive and temporary queues of a node that stays unreachable (an <i>eviction</i>), so that their names
 * and their share of each ring become free. When that node returns, its {@link LocalOwners} closes the affected
 * connections. This class runs on the catalog's loop.
 *
 * <p>Every node measures how long each member has been unreachable, so a new leader continues the count; only the
 * leader evicts. Time counts only while this node runs and reaches a majority: its own stall or partition says nothing
 * about the others.
 */
final class Evictions {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /**
     * A longer gap between two updates means that this process has stalled. Only this much of the gap counts as time
     * for which a member was unreachable.
     */
    private static final long MAX_STEP_MILLIS = 2_000;

    private static final int MAX_IN_FLIGHT = 1_000;

    private final Loop loop;
    private final ClusterCatalogLog log;
    private final Predicate<NodeId> isReachable;
    private final long timeoutMillis;
    private final Map<NodeId, Long> unreachableMillis = new HashMap<>();
    private long updatedMillis;
    private int inFlight;

    /**
     * Creates the timer of evictions.
     *
     * @param isReachable whether a node is reachable; it must be true for this node
     * @param timeoutMillis how long a node may be unreachable; 0: never evict
     */
    Evictions(Loop loop, ClusterCatalogLog log, Predicate<NodeId> isReachable, long timeoutMillis) {
        this.loop = loop;
        this.log = log;
        this.isReachable = isReachable;
        this.timeoutMillis = timeoutMillis;
    }

    /**
     * Updates how long each member has been unreachable and, on the leader, evicts those that have timed out. Call it
     * with each tick, and when a member's reachability changes.
     */
    void update() {
        Engine engine = log.engine();
        if (timeoutMillis == 0 || engine == null || !engine.isRunning()) {
            return;
        }
        ClusterRecord cluster = log.catalog().cluster();
        List<Member> absent = Voting.isMajority(engine.voters(), isReachable)
                ? cluster.members().stream()
                        .filter(member -> !isReachable.test(member.id()))
                        .toList()
                : List.of();
        count(absent.stream().map(Member::id).toList());
        if (engine.isLeader() && inFlight == 0) {
            absent.stream()
                    .filter(member -> unreachableMillis.getOrDefault(member.id(), 0L) >= timeoutMillis)
                    .forEach(this::evict);
        }
    }

    private void count(List<NodeId> absent) {
        long step = Math.min(loop.nowMillis() - updatedMillis, MAX_STEP_MILLIS);
        updatedMillis = loop.nowMillis();
        unreachableMillis.keySet().retainAll(absent);
        absent.forEach(node -> unreachableMillis.compute(node, (unused, millis) -> millis == null ? 0 : millis + step));
    }

    /**
     * Proposes to delete a member's exclusive and temporary queues. Each command names one connection or queue, so a
     * command that commits late does not delete newer ones.
     */
    private void evict(Member member) {
        Catalog catalog = log.catalog();
        propose(
                member,
                "deleting the exclusive queues of {} of its connections",
                catalog.ownersOn(member.id()).stream().map(Command.EvictConnection::new));
        propose(
                member,
                "deleting {} of its transient queues that are auto-delete or expiring",
                catalog.replicas().temporaryOn(member.id()).stream()
                        .map(queue -> new Command.EvictQueue(queue.vhost(), queue.name(), queue.id(), member.id())));
    }

    private void propose(Member member, String what, Stream<Command> evictions) {
        List<Command> batch = evictions.limit(MAX_IN_FLIGHT).toList();
        if (batch.isEmpty()) {
            return;
        }
        LOG.warn(
                "Node '{}' has been unreachable for {} ms (cluster.exclusive_queue_timeout): " + what,
                member.name(),
                unreachableMillis.get(member.id()),
                batch.size());
        inFlight += batch.size();
        batch.forEach(eviction -> log.propose(eviction, false, outcome -> inFlight--));
    }
}
