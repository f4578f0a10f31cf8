package io.jumpmq.cluster.replication;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.catalog.replica.QueueSite;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.ReplicationStatus;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.Links;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs this node's replicas: opens, updates and drops them as the catalog changes. It runs on the catalog's loop,
 * unless a comment says otherwise.
 */
public final class Replicas implements ReplicationStatus {
    /** The default limit of catch-up traffic, in bytes per second. */
    public static final long DEFAULT_CATCH_UP_RATE = 100_000_000;

    private static final long START_POLL_MILLIS = 20;

    private final QueueContext node;
    private final Loop catalogLoop;
    private final List<ReplicaLoop> loops;
    private final ReplicationCounters counters = new ReplicationCounters();
    private final CatchUpRate catchUpRate = new CatchUpRate();

    /** This node's replicas, by queue id. Any thread may read them. */
    private final Map<Long, LocalReplica> replicas = new ConcurrentHashMap<>();

    /**
     * The actions that wait until the catalog's journal is flushed. A replica begins to lead or follow only when the
     * replica set that says so is on disk.
     */
    private List<Runnable> afterFlush = new ArrayList<>();

    private boolean isAwaitingStart;

    /** Starts to accept lanes from leaders. A replica follows a leader only once the catalog names it. */
    public Replicas(QueueContext node, List<MessageFormat> formats, Links links) {
        this.node = node;
        this.catalogLoop = node.commands().loop();
        this.loops = node.loops().stream()
                .map(loop -> new ReplicaLoop(node, loop, formats, links, counters, catchUpRate))
                .toList();
        links.serve(
                Links.Service.REPLICATION,
                new LaneAcceptor(node.loops(), (peer, loop) -> new FollowerLane(loops.get(loop.index()), peer)));
    }

    /**
     * Limits the rate, in bytes per second, at which followers catch up. The limit does not apply while confirms wait
     * for the follower. Any thread may call it.
     */
    public void limitCatchUp(long bytesPerSecond) {
        catchUpRate.limit(bytesPerSecond);
    }

    /**
     * Sets the nodes that the failure detector finds unresponsive. A leader stops serving while too few of its
     * followers respond.
     */
    public void setUnresponsive(Set<NodeId> nodes) {
        loops.forEach(shared -> catalogLoop.send(shared.loop, shared::setUnresponsive, nodes));
    }

    /**
     * Opens, updates or drops this node's replica of a queue that is new, or whose replicas or leader have changed. A
     * queue that is not replicated is running when this returns.
     */
    public void update(QueueRecord queue) {
        ReplicaSet set = queue.replicas();
        long storeId = storeIdHere(queue);
        LocalReplica known = replicas.get(queue.id());
        if (known != null && set != null) {
            catalogLoop.send(known.loop(), known::learn, set);
        }
        if (known != null && known.storeId() != storeId) {
            replicas.remove(queue.id());
            afterFlush(known, known::drop);
            known = null;
        }
        if (storeId < 0) {
            return;
        }
        LocalReplica replica = known == null ? open(queue, storeId) : known;
        if (set != null) {
            boolean hasStarted = hasStarted();
            afterFlush(replica, () -> replica.adopt(set, hasStarted));
            if (!hasStarted && !isAwaitingStart) {
                isAwaitingStart = true;
                awaitStart();
            }
        }
    }

    /** The id under which this node's store keeps its replica of a queue; negative if it has none. */
    private long storeIdHere(QueueRecord queue) {
        ReplicaSet set = queue.replicas();
        if (set != null) {
            Replica replica = set.replicaOn(node.incarnation().node());
            return replica == null ? -1 : replica.storeId();
        }
        QueueMove move = queue.move();
        QueueSite site = move != null && isHere(queue, move.from()) ? move.from() : queue.site();
        return isHere(queue, site) ? site.id() : -1;
    }

    /**
     * Whether the given location of a queue is on this node. For a queue that does not survive a restart, the location
     * must also name this incarnation.
     */
    private boolean isHere(QueueRecord queue, QueueSite site) {
        return queue.isRecoverable()
                ? site.node().node().equals(node.incarnation().node())
                : site.node().equals(node.incarnation());
    }

    private LocalReplica open(QueueRecord queue, long storeId) {
        LocalReplica replica = new LocalReplica(
                loops.get(node.queues().loopOf(queue).index()), queue, storeId, queue.replicas() == null);
        replicas.put(queue.id(), replica);
        return replica;
    }

    /** Drops this node's replica of a deleted queue. */
    public void deleted(QueueRecord queue) {
        LocalReplica replica = replicas.remove(queue.id());
        if (replica != null) {
            QueueLeader leader = node.queues().localQueue(replica.storeId());
            if (leader != null) {
                node.queues().remove(replica.storeId());
                leader.deleted(catalogLoop);
            }
            catalogLoop.send(replica.loop(), LocalReplica::drop, replica);
        }
    }

    /**
     * Whether the catalog has recorded this incarnation's start. Any loss of data on this node is reported before the
     * start, so until then this node's replicas may be missing messages without the cluster knowing it.
     */
    private boolean hasStarted() {
        return node.incarnation()
                .equals(node.commands().catalog().incarnation(node.incarnation().node()));
    }

    private void awaitStart() {
        if (hasStarted()) {
            isAwaitingStart = false;
            List.copyOf(replicas.values()).forEach(replica -> update(replica.queue()));
        } else {
            catalogLoop.schedule(this::awaitStart, START_POLL_MILLIS);
        }
    }

    /**
     * Runs an action on a replica's loop once the catalog is flushed. Each action is a task of its own, so that a loop
     * serves its links and clients while it starts thousands of replicas.
     */
    private void afterFlush(LocalReplica replica, Runnable action) {
        if (afterFlush.isEmpty()) {
            catalogLoop.send(catalogLoop, Replicas::flushCatalog, this);
        }
        afterFlush.add(() -> replica.loop().submit(Runnable::run, action));
    }

    private void flushCatalog() {
        List<Runnable> actions = afterFlush;
        afterFlush = new ArrayList<>();
        node.store().whenCatalogFlushed(() -> catalogLoop.submit(all -> all.forEach(Runnable::run), actions));
    }

    @Override
    public List<Follower> followers(QueueRecord queue) {
        LocalReplica replica = replicas.get(queue.id());
        return replica == null ? List.of() : replica.followers();
    }

    @Override
    public Batches batches(QueueRecord queue) {
        LocalReplica replica = replicas.get(queue.id());
        return replica == null ? Batches.NONE : replica.batches();
    }

    @Override
    public Totals totals() {
        return counters.totals();
    }
}
