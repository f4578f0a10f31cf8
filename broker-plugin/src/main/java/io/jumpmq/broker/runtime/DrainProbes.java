package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueueReply;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Times out the {@linkplain RingWait ring waits} for unreachable queues. While a queue of this node is held by a ring
 * wait, the node checks that every queue of that virtual host which has lost keys still answers. Checking only the
 * awaited queue is not enough: that queue may itself be waiting for any of the others, and cannot check them if it is
 * down or deleted. This class runs on one event loop.
 *
 * <p>Without {@code x-ordered-timeout}, only the time counts in which clients serve the ring. That includes the time before the
 * change, if the cluster has given up the queue's node.
 */
public final class DrainProbes {
    private static final long POLL_MILLIS = 100;
    private static final long MAX_PROBE_MILLIS = 1_000;
    private static final long NEVER = Long.MAX_VALUE;

    /** The probing of one queue. Its times come from {@link RingWaitTimeouts#clock}. */
    private final class Probe {
        final RingService service = new RingService(loop);
        long nextAt;

        /** The part of the silence that counts towards the timeout. */
        long silentMillis;

        /** When the oldest unanswered probe was sent. */
        long silentSince = NEVER;
    }

    private final QueueContext context;
    private final Loop loop;
    private final RingWaitTimeouts timeouts;

    /** This node's queues that are held by a ring wait. A poll is scheduled exactly while this is not empty. */
    private final Set<QueueRecord> waiting = new LinkedHashSet<>();

    private Map<QueueRecord, Probe> probes = new HashMap<>();

    /** Since when each node that is down has been so, as far as this node has seen. */
    private Map<NodeId, Long> downSinceMillis = Map.of();

    DrainProbes(QueueContext context, Loop loop) {
        this.context = context;
        this.loop = loop;
        this.timeouts = new RingWaitTimeouts(context, loop);
    }

    /** Starts probing for a queue that this node leads and that is held by a ring wait. Any loop may call it. */
    public void watch(Loop from, QueueRecord queue) {
        from.send(loop, this::add, queue);
    }

    /** Follows which nodes are down. It runs on the catalog's loop. */
    public void applied(Change change) {
        if (change instanceof Change.AvailabilityChanged changed) {
            context.commands().loop().send(loop, this::noteDown, changed.availability());
        }
    }

    private void noteDown(NodeAvailability availability) {
        Map<NodeId, Long> since = new HashMap<>();
        availability.down().forEach(node -> since.put(node, downSinceMillis.getOrDefault(node, loop.nowMillis())));
        downSinceMillis = since;
    }

    private void add(QueueRecord queue) {
        if (waiting.isEmpty()) {
            timeouts.advance(false);
            loop.schedule(this::poll, POLL_MILLIS);
        }
        waiting.add(queue);
    }

    private void poll() {
        long before = timeouts.clock();
        timeouts.advance(true);
        Set<VirtualHost> vhosts = new LinkedHashSet<>();
        waiting.removeIf(queue -> {
            VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
            if (vhost == null
                    || queue.isDeleted()
                    || !context.queues().runs(queue)
                    || vhost.ringWaits().awaitedBy(queue.id()).isEmpty()) {
                return true;
            }
            vhosts.add(vhost);
            return false;
        });
        Map<QueueRecord, Probe> earlier = probes;
        probes = new HashMap<>();
        for (VirtualHost vhost : vhosts) {
            for (long id : new TreeSet<>(vhost.ringWaits().losingQueues())) {
                QueueRecord losing = vhost.ringWaits().queue(id);
                RingWait first = vhost.ringWaits().firstOf(id);
                if (losing != null && first != null && RingWaitTimeouts.timeoutMillis(vhost, first) > 0) {
                    Probe probe = earlier.computeIfAbsent(losing, unused -> new Probe());
                    probes.put(losing, probe);
                    check(vhost, losing, first, probe, timeouts.clock() - before);
                }
            }
        }
        if (!waiting.isEmpty()) {
            loop.schedule(this::poll, POLL_MILLIS);
        }
    }

    private void check(VirtualHost vhost, QueueRecord losing, RingWait first, Probe probe, long elapsedMillis) {
        long clock = timeouts.clock();
        if (probe.silentSince != NEVER) {
            if (RingWaitTimeouts.orderingOf(vhost, first)
                    .explicitTimeoutMillis()
                    .isPresent()) {
                probe.silentMillis = clock - probe.silentSince;
            } else {
                long servedMillis = probe.service.servedMillis(vhost, first);
                long now = loop.nowMillis();
                long downMillis =
                        now - downSinceMillis.getOrDefault(losing.leaderNode().node(), now);
                probe.silentMillis = Math.max(
                        probe.silentMillis + (servedMillis > 0 ? elapsedMillis : 0),
                        Math.min(downMillis, servedMillis));
            }
            timeouts.check(
                    vhost, losing, first, RingWaitTimeouts.Obstacle.UNREACHABLE, probe.silentMillis, Long.MAX_VALUE);
        }
        if (clock >= probe.nextAt) {
            probe.nextAt = clock + Math.min(1 + RingWaitTimeouts.timeoutMillis(vhost, first) / 4, MAX_PROBE_MILLIS);
            probe.silentSince = Math.min(probe.silentSince, clock);
            losing.port().statNow(loop, reply -> {
                if (reply instanceof QueueReply.Answered) {
                    probe.silentSince = NEVER;
                    probe.silentMillis = 0;
                }
            });
        }
    }
}
