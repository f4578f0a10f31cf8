package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.runtime.Claimants;
import io.jumpmq.cluster.failover.FailoverQueue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The remote origins whose lanes end on one local loop. For each it keeps the current lane, and the consumers and
 * deliveries that were {@linkplain #suspend suspended} when its last lane broke.
 */
final class VisitingOrigins {
    /**
     * An origin is forgotten this long after its last lane has closed. By then any older lane of that origin, which
     * would have to be refused, has long timed out.
     */
    private static final long FORGET_MILLIS = 600_000;

    /**
     * An origin's newest lane.
     *
     * @param host null once the lane has closed
     */
    private record Visit(long lane, @Nullable QueueHost host, Timer expiry) {}

    private record Key(long origin, LeaderPort leader) {}

    private final Loop loop;
    private final Map<Long, Visit> visits = new HashMap<>();
    private final Map<Key, Parting> suspended = new HashMap<>();

    /**
     * The actions that wait until the consumers of an origin's closed lane have been suspended: see {@link #expect}.
     */
    private final Map<Key, List<Runnable>> waiting = new HashMap<>();

    VisitingOrigins(Loop loop) {
        this.loop = loop;
    }

    /**
     * Records the lane over which an origin resumes, and closes its previous lane, whose loss this node may not have
     * noticed.
     *
     * @return false if the origin has already used a later lane
     */
    boolean enter(long origin, long lane, QueueHost host) {
        Visit last = visits.get(origin);
        if (last != null && last.lane >= lane) {
            return last.lane == lane;
        }
        visits.put(origin, new Visit(lane, host, Timer.NONE));
        if (last != null) {
            last.expiry.cancel();
            if (last.host != null) {
                last.host.end("the peer has opened a new lane");
            }
        }
        return true;
    }

    /** Records that a lane has closed. Only its number is kept, to refuse older lanes. */
    void leave(long origin, QueueHost host) {
        Visit visit = visits.get(origin);
        if (visit != null && visit.host == host) {
            visits.put(origin, new Visit(visit.lane, null, loop.schedule(() -> visits.remove(origin), FORGET_MILLIS)));
        }
    }

    /**
     * Suspends an origin's consumers and deliveries: the leader keeps them but delivers nothing, until the origin
     * resumes or has failed.
     *
     * @param isRouter whether the origin is on a router, whose failure the catalog does not record
     * @param remind asks the origin to resume, and returns whether it still can
     */
    void suspend(long origin, boolean isRouter, Parting parting, BooleanSupplier remind) {
        parting.consumers.values().forEach(consumer -> parting.leader.suspend(loop, consumer));
        Key key = new Key(origin, parting.leader);
        Parting earlier = suspended.put(key, parting);
        if (earlier != null) {
            earlier.release(loop);
        }
        awaitResumption(key, isRouter, parting, remind);
        Objects.requireNonNullElse(waiting.remove(key), List.<Runnable>of()).forEach(Runnable::run);
    }

    /**
     * Records that a lane has closed during a resumption, whose consumers and deliveries will be {@linkplain #suspend
     * suspended} when the leader answers.
     */
    void expect(long origin, LeaderPort leader) {
        waiting.putIfAbsent(new Key(origin, leader), new ArrayList<>());
    }

    /** Runs an action once the consumers and deliveries of an origin's earlier lanes are all suspended at a leader. */
    void whenSuspended(long origin, LeaderPort leader, Runnable action) {
        List<Runnable> actions = waiting.get(new Key(origin, leader));
        if (actions == null) {
            action.run();
        } else {
            actions.add(action);
        }
    }

    private void awaitResumption(Key key, boolean isRouter, Parting parting, BooleanSupplier remind) {
        loop.schedule(
                () -> {
                    if (suspended.get(key) != parting) {
                        return;
                    } else if (remind.getAsBoolean()) {
                        awaitResumption(key, isRouter, parting, remind);
                    } else if (isRouter) {
                        releaseAfterCheckpoint(key, parting);
                    } else {
                        release(key, parting);
                    }
                },
                Claimants.REQUEST_MILLIS);
    }

    /**
     * Releases what a lost router holds, once the leader has proved that it still leads, or has stopped. Otherwise the
     * router's clients may still work on those messages, under a successor that this node does not know of. A replaced
     * leader completes no checkpoint, and its node is out of service long before the timeout. So the timeout only ends the
     * wait of a leader that cannot write.
     */
    private void releaseAfterCheckpoint(Key key, Parting parting) {
        Timer timeout = loop.schedule(() -> release(key, parting), FailoverQueue.TIMEOUT_MILLIS);
        parting.leader.checkpoint(loop, reply -> {
            timeout.cancel();
            release(key, parting);
        });
    }

    private void release(Key key, Parting parting) {
        if (suspended.remove(key, parting)) {
            parting.release(loop);
        }
    }

    /** Removes and returns the consumers and deliveries that an origin has suspended at a leader. */
    Parting takeSuspended(long origin, LeaderPort leader) {
        Parting parting = suspended.remove(new Key(origin, leader));
        return parting == null ? new Parting(leader) : parting;
    }
}
