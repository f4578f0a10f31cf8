package io.jumpmq.simulation;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.Replica;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.QueueRegistry;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Runs one queue of a single node under one leader after another, all on the same log. It stands in for replication.
 */
public class SuccessiveLeaders implements QueuePlacement, LogListener {
    private static final Set<String> READING = Set.of("load", "loads", "whenSafe", "hasLaggingFollower", "alarm");

    /** The other nodes that a new leader waits for. */
    public final Set<NodeId> connected = new HashSet<>();

    /**
     * Whether the {@link #connected} nodes understand a leader's request to register their consumers again. The next
     * field lists the nodes that were sent one.
     */
    public boolean takesRequests;

    public final List<NodeId> requested = new ArrayList<>();

    /** The names of the methods that have changed the log, in call order. */
    public final List<String> writes = new ArrayList<>();

    /** The positions that a read reports as unreadable. */
    public final Set<Long> damaged = new HashSet<>();

    private final String name;
    private final MessageStore store;
    private final List<Runnable> unsafe = new ArrayList<>();
    private boolean withholdsSafety;
    private QueueRecord queue;
    private QueueRegistry registry;
    private ReplicaLog log;
    private QueueLeader leader;

    public SuccessiveLeaders(String name, MessageStore store) {
        this.name = name;
        this.store = store;
    }

    @Override
    public QueuePort place(QueueRecord placed, QueueRegistry here) {
        if (!placed.name().equals(name)) {
            return here.run(placed);
        }
        queue = placed;
        registry = here;
        log = store.open(queue.id(), loop(), this);
        lead();
        loop().submit(recovered -> leader.start(recovered, 0), store.recovered(queue.id(), queue.settings()));
        return leader;
    }

    @Override
    public void deleted(QueueRecord deleted, QueueRegistry here) {
        leader.deleted(here.loopOf(deleted));
    }

    @Override
    public Set<NodeId> visitors() {
        return connected;
    }

    @Override
    public boolean requestResumption(NodeId node, QueueRecord which) {
        return takesRequests && requested.add(node);
    }

    public QueueLeader leader() {
        return leader;
    }

    public Loop loop() {
        return registry.loopOf(queue);
    }

    /** Runs an action on the queue's loop, and lets the node finish. */
    public void run(SimulatedNode node, Runnable action) {
        loop().run(action);
        node.settle();
    }

    /**
     * Records in the catalog that this node leads the queue in the given leader epoch.
     *
     * @param restartEpoch the last epoch that began with a restart of the only replica; deliveries from earlier epochs
     *     cannot be claimed
     */
    public void beginEpoch(SimulatedNode node, long epoch, long restartEpoch) {
        Incarnation self = node.broker().incarnation();
        ReplicaSet set = new ReplicaSet(
                List.of(new Replica(self.node(), queue.id(), 1)),
                self,
                epoch,
                List.of(self.node()),
                1,
                1,
                epoch,
                Long.MAX_VALUE,
                restartEpoch,
                null,
                null,
                false,
                List.of(),
                null);
        node.broker().catalog().apply(new Change.ReplicasChanged(queue.vhost(), name, set));
    }

    /**
     * Replaces the leader, by a leader transfer if {@code isPlanned} and otherwise by a failover. The new leader waits
     * for the origins to register their consumers again.
     */
    public void replace(SimulatedNode node, boolean isPlanned, long epoch, long restartEpoch) {
        long[] seen = {Long.MAX_VALUE};
        run(node, () -> {
            if (isPlanned) {
                leader.logEverything(true);
                seen[0] = leader.resign();
            }
            leader.abandon();
        });
        unsafe.clear();
        withholdsSafety = false;
        beginEpoch(node, epoch, restartEpoch);
        run(node, () -> {
            lead();
            log.recover(
                    queue.settings(),
                    found -> leader.start(
                            found.withSeen(seen[0]), queue.replicas().firstPosition()));
        });
    }

    private void lead() {
        MessageLog observed = (MessageLog) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MessageLog.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("whenSafe")) {
                        log.whenSafe(() -> becomesSafe((Runnable) arguments[0]));
                        return null;
                    } else if (method.getName().equals("read")) {
                        arguments[3] = damaging(arguments[3]);
                    } else if (!READING.contains(method.getName())) {
                        writes.add(method.getName());
                    }
                    return method.invoke(log, arguments);
                });
        leader = registry.lead(queue, queue.id(), observed);
    }

    @SuppressWarnings("unchecked")
    private Receiver<Loaded> damaging(Object receiver) {
        return loaded -> ((Receiver<Loaded>) receiver)
                .receive(new Loaded(
                        loaded.ticket(),
                        loaded.messages().stream()
                                .filter(one -> !damaged.contains(one.position()))
                                .toList(),
                        loaded.messages().stream()
                                .filter(one -> damaged.contains(one.position()))
                                .map(one -> new Unreadable(one.position(), 0, false))
                                .toList(),
                        false));
    }

    /** Sets whether writes are kept from becoming safe, as while a follower stalls. Call it on the queue's loop. */
    public void withholdSafety(boolean on) {
        withholdsSafety = on;
        List<Runnable> withheld = List.copyOf(unsafe);
        unsafe.clear();
        withheld.forEach(this::becomesSafe);
    }

    private void becomesSafe(Runnable action) {
        if (withholdsSafety) {
            unsafe.add(action);
        } else {
            action.run();
        }
    }

    @Override
    public void durable(long position) {
        becomesSafe(() -> leader.durable(position));
    }

    @Override
    public void loaded(Loaded loaded) {
        leader.loaded(loaded);
    }
}
