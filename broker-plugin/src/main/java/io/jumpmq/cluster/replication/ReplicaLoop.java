package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.cluster.link.Links;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the replicas of one loop share: the lanes to followers, the group commit, the requests to the catalog, and the
 * timer for <i>reviews</i>, in which a replica checks its timeouts and its followers.
 */
final class ReplicaLoop {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");
    private static final long LOG_MILLIS = 10_000;
    private static final long REVIEW_MILLIS = 100;
    private static final int REVIEWS_PER_MILLI = 5;

    /** A review that is later than this shows that the loop itself was paused. */
    private static final long LATE_MILLIS = 50;

    private static final long SWEEP_MILLIS = 600_000;

    /** During a disk alarm, a catch-up that does not fit delays other queues' flushes for at most this long. */
    private static final long CATCH_UP_CHECK_MILLIS = 2_000;

    /** The most requests in one catalog command. */
    private static final int MAX_REQUESTS = 2_000;

    final QueueContext node;
    final Loop loop;
    final List<MessageFormat> formats;
    final Links links;
    final ReplicationCounters counters;
    final CatchUpRate catchUpRate;
    final TransferLimits limits;
    final GroupCommit commits;
    final TransferSlots transfers = new TransferSlots(this);

    /** The replicas that have a replica set, by queue id. */
    final Map<Long, LocalReplica> replicas = new HashMap<>();

    final Set<FollowerLane> incoming = new LinkedHashSet<>();

    /** How many loops each follower has, as reported on its newest lane. */
    final Map<NodeId, Integer> loopCounts = new HashMap<>();

    private record Destination(NodeId node, int loop) {}

    private record Proposal(ReplicaRequest request, Receiver<Outcome> answer) {}

    private final Map<Destination, LeaderLane> outgoing = new LinkedHashMap<>();
    private final Map<NodeId, Long> loggedSlowMillis = new HashMap<>();
    private List<Proposal> proposals = new ArrayList<>();
    private List<Runnable> reviews = new ArrayList<>();
    private Set<NodeId> unresponsive = Set.of();
    private long reviewDelayMillis = REVIEW_MILLIS;
    private boolean isSweeping;
    private boolean isDiskFull;
    private boolean isCatchUpCheckDue;
    private long runningMillis;
    private long clockReadMillis;

    ReplicaLoop(
            QueueContext node,
            Loop loop,
            List<MessageFormat> formats,
            Links links,
            ReplicationCounters counters,
            CatchUpRate catchUpRate) {
        this.node = node;
        this.loop = loop;
        this.formats = formats;
        this.links = links;
        this.counters = counters;
        this.catchUpRate = catchUpRate;
        this.limits = node.queues().placement().limits();
        this.commits = new GroupCommit(loop, flushed -> node.store().whenFlushed(loop, flushed));
    }

    /** The lane to the follower's loop with this index. The follower takes the index modulo its number of loops. */
    LeaderLane lane(NodeId follower, int itsLoop) {
        return outgoing.computeIfAbsent(
                new Destination(follower, itsLoop), unused -> new LeaderLane(this, follower, itsLoop));
    }

    boolean isResponsive(NodeId follower) {
        return !unresponsive.contains(follower);
    }

    void setUnresponsive(Set<NodeId> nodes) {
        unresponsive = nodes;
        List.copyOf(outgoing.values()).forEach(LeaderLane::changed);
    }

    int loopCount(NodeId follower) {
        return loopCounts.getOrDefault(follower, 1);
    }

    /** Adds a replica that has a replica set. */
    void add(LocalReplica replica) {
        replicas.put(replica.queue().id(), replica);
        if (!isSweeping) {
            isSweeping = true;
            watchDisk();
            loop.schedule(this::sweep, SWEEP_MILLIS);
        }
    }

    private void watchDisk() {
        node.backpressure().alarmChanges().await(() -> loop.submit(ReplicaLoop::watchDisk, this));
        if (isDiskFull != (node.store().congestion() == Congestion.DISK)) {
            isDiskFull = !isDiskFull;
            incoming.forEach(FollowerLane::reportIfFull);
            List.copyOf(replicas.values()).forEach(LocalReplica::review);
            scheduleCatchUpCheck();
        }
    }

    private void scheduleCatchUpCheck() {
        if (isDiskFull && !isCatchUpCheckDue) {
            isCatchUpCheckDue = true;
            loop.schedule(this::checkCatchUps, CATCH_UP_CHECK_MILLIS);
        }
    }

    private void checkCatchUps() {
        isCatchUpCheckDue = false;
        replicas.values().forEach(LocalReplica::endStalledCatchUp);
        scheduleCatchUpCheck();
    }

    boolean isDiskFull() {
        return isDiskFull;
    }

    /**
     * Periodically reviews all replicas, and discards the state of nodes that have left the cluster. A queue whose
     * messages all pass straight to consumers writes no records, and is otherwise never reviewed. It would not notice
     * that it is using up its leader epoch's range of positions.
     */
    private void sweep() {
        List.copyOf(replicas.values()).forEach(LocalReplica::review);
        forgetDeparted();
        loop.schedule(this::sweep, SWEEP_MILLIS);
    }

    private void forgetDeparted() {
        Predicate<NodeId> hasLeft = id -> node.commands().catalog().cluster().member(id) == null;
        outgoing.entrySet()
                .removeIf(lane ->
                        hasLeft.test(lane.getKey().node) && !lane.getValue().hasFollowers());
        loopCounts.keySet().removeIf(hasLeft);
        loggedSlowMillis.keySet().removeIf(hasLeft);
    }

    /** Proposes a request to the catalog, in one command with the others of this turn. */
    void propose(ReplicaRequest request, Receiver<Outcome> answer) {
        if (proposals.isEmpty()) {
            loop.atTurnEnd(this::submitProposals);
        }
        proposals.add(new Proposal(request, answer));
    }

    private void submitProposals() {
        List<Proposal> all = proposals;
        proposals = new ArrayList<>();
        for (int from = 0; from < all.size(); from += MAX_REQUESTS) {
            List<Proposal> some = all.subList(from, Math.min(all.size(), from + MAX_REQUESTS));
            Command command = new Command.ChangeReplicas(
                    some.stream().map(Proposal::request).toList());
            node.commands()
                    .submit(loop, command, "", false, outcome -> some.forEach(one -> one.answer.receive(outcome)));
        }
    }

    /**
     * Schedules a review. All queues of the loop share one timer. Its interval grows with the number of reviews, so
     * that they cannot crowd out the queues' other work.
     */
    void reviewSoon(Runnable review) {
        if (reviews.isEmpty()) {
            loop.schedule(this::review, reviewDelayMillis);
        }
        reviews.add(review);
    }

    private void review() {
        List<Runnable> due = reviews;
        reviews = new ArrayList<>();
        reviewDelayMillis = REVIEW_MILLIS + due.size() / REVIEWS_PER_MILLI;
        due.forEach(Runnable::run);
        reviewDelayMillis = reviews.isEmpty() ? REVIEW_MILLIS : reviewDelayMillis;
    }

    /**
     * A clock for judging whether other replicas are slow. It stands still while this loop is paused or starved, since
     * their answers may be waiting unread. It keeps pace with real time only if it is read at least once per review.
     */
    long runningMillis() {
        long now = loop.nowMillis();
        runningMillis += Math.min(now - clockReadMillis, reviewDelayMillis + LATE_MILLIS);
        clockReadMillis = now;
        return runningMillis;
    }

    /**
     * Warns that a follower is slow, at most once per interval: a slow node falls out of sync for thousands of queues
     * at once.
     */
    void logSlow(Leadership queue, NodeId follower) {
        Long last = loggedSlowMillis.get(follower);
        if (last == null || loop.nowMillis() - last >= LOG_MILLIS) {
            loggedSlowMillis.put(follower, loop.nowMillis());
            LOG.warn(
                    "Node {} is too slow for {} and perhaps other queues: its replicas are out of sync until they keep up again",
                    nameOf(follower),
                    queue);
        }
    }

    /** A node's name, for log and alarm messages. */
    String nameOf(NodeId id) {
        Member member = node.commands().catalog().cluster().member(id);
        return member == null ? id.toString() : member.name();
    }
}
