package io.jumpmq.broker;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.broker.leader.LocalQueue;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.request.Receipts;
import io.jumpmq.broker.request.RefusedRequests;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.broker.runtime.Backpressure;
import io.jumpmq.broker.runtime.BrokerCounters;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the parts of one node's broker and connects them. It does no work of its own: a class that needs one or two
 * parts takes those, not the broker.
 */
public final class Broker {
    private final Incarnation incarnation;
    private final List<Loop> loops;
    private final Iterable<ExchangeType> types;
    private final MemoryBudget memory;
    private final MessageStore store;
    private final BrokerCounters counters;
    private final Backpressure backpressure;
    private final QueueRegistry queues;
    private final CatalogActor commands;
    private final HeapGuard heap;
    private final ClusterLoad clusterLoad;
    private final ReplyAddresses replies;
    private final Receipts receipts;
    private final RefusedRequests refusedRequests = new RefusedRequests();
    private final List<BrokerListener> listeners = new CopyOnWriteArrayList<>();
    private volatile @Nullable MessageFormat traceFormat;
    private volatile Routers routers = Routers.NONE;
    private volatile ShovelWorkers shovels = ShovelWorkers.NONE;

    /** A broker without virtual hosts and users, all of whose queues run here. */
    public Broker(
            Incarnation incarnation,
            List<Loop> loops,
            Loop catalogLoop,
            Iterable<ExchangeType> types,
            MemoryBudget memory,
            CatalogLog log,
            MessageStore store) {
        this(incarnation, loops, catalogLoop, types, memory, log, store, QueuePlacement.HERE);
    }

    /** Creates a broker whose queues may run on other nodes. */
    public Broker(
            Incarnation incarnation,
            List<Loop> loops,
            Loop catalogLoop,
            Iterable<ExchangeType> types,
            MemoryBudget memory,
            CatalogLog log,
            MessageStore store,
            QueuePlacement placement) {
        this.incarnation = incarnation;
        this.loops = List.copyOf(loops);
        this.memory = memory;
        this.store = store;
        this.types = types;
        this.counters = new BrokerCounters(this.loops, placement.drops());
        this.backpressure = new Backpressure(this.loops, memory, store, () -> routers.congestion());
        this.commands = new CatalogActor(catalogLoop, incarnation, types, new Observer(), log);
        this.queues = new QueueRegistry(
                incarnation, this.loops, commands, store, memory, backpressure, counters, placement, LocalQueue::new);
        this.heap = new HeapGuard(commands.catalog(), incarnation.node(), memory);
        commands.admitThrough(heap);
        this.clusterLoad = new ClusterLoad(commands.catalog(), backpressure, heap);
        OtherNodes otherNodes = new OtherNodes();
        this.replies = new ReplyAddresses(incarnation.node(), this.loops, otherNodes, counters.drops());
        this.receipts = new Receipts(incarnation.node(), otherNodes);
    }

    /**
     * Creates an empty broker that knows only this broker's users, so that they can still log in while this broker is
     * stopped. Any thread may call it.
     */
    public Broker dormant() {
        Broker dormant = new Broker(
                incarnation,
                List.of(),
                commands.loop(),
                types,
                new MemoryBudget(0, 0, () -> {}),
                new VolatileCatalogLog(),
                MessageStore.VOLATILE);
        catalog()
                .users()
                .forEach(
                        user -> dormant.catalog().apply(new Change.UserPut(user.name(), user.password(), user.tags())));
        return dormant;
    }

    /** This node and its current incarnation. */
    public Incarnation incarnation() {
        return incarnation;
    }

    /** The pseudo connection for commands that no client connection has sent. */
    public ConnectionId operator() {
        return incarnation.operator();
    }

    /** The event loops; the catalog's loop is not among them. */
    public List<Loop> loops() {
        return loops;
    }

    /** The catalog, for reading from any thread. */
    public Catalog catalog() {
        return commands.catalog();
    }

    /** The actor that executes commands to change the catalog. */
    public CatalogActor commands() {
        return commands;
    }

    /** The queues that run on this node. */
    public QueueRegistry queues() {
        return queues;
    }

    /** Where messages are stored. */
    public MessageStore store() {
        return store;
    }

    /** The memory that messages may take. */
    public MemoryBudget memory() {
        return memory;
    }

    /** Whether the heap has room for new objects. */
    public HeapGuard heap() {
        return heap;
    }

    /** Whether publishers must wait. */
    public Backpressure backpressure() {
        return backpressure;
    }

    /** The connections and channels that count against the limits of users and virtual hosts. */
    public ClusterLoad clusterLoad() {
        return clusterLoad;
    }

    /** The direct reply-to addresses. */
    public ReplyAddresses replies() {
        return replies;
    }

    /** The channels and links to which workers' requests can go. */
    public Receipts receipts() {
        return receipts;
    }

    public RefusedRequests refusedRequests() {
        return refusedRequests;
    }

    /** The counters behind statistics and metrics. */
    public BrokerCounters counters() {
        return counters;
    }

    /** The cluster's routers. */
    public Routers routers() {
        return routers;
    }

    /** Makes this broker a router, or a node that serves routers. Call it before clients connect. */
    public void attach(Routers newRouters) {
        routers = newRouters;
    }

    /** The shovels that run on this node. */
    public ShovelWorkers shovels() {
        return shovels;
    }

    public void attach(ShovelWorkers workers) {
        shovels = workers;
    }

    /** Adds a listener for catalog changes. */
    public void listen(BrokerListener listener) {
        listeners.add(listener);
    }

    /**
     * Admits a consumer of this node to a queue, and tells the listeners; see {@link BrokerListener#consuming}.
     *
     * @throws io.jumpmq.broker.heap.HeapFullException if the queue's node has no room for it
     */
    public void consuming(QueueRecord queue, FieldTable arguments, boolean autoAck) {
        heap.requireRoomAtLeader(queue);
        listeners.forEach(listener -> listener.consuming(queue, arguments, autoAck));
    }

    /**
     * Sets the message format in which the firehose creates its trace messages, since not every format can hold their
     * headers. Call it before clients connect.
     */
    public void traceIn(MessageFormat format) {
        traceFormat = format;
    }

    /** The format of the firehose's copy of a message. */
    MessageFormat traceFormat(Message about) {
        MessageFormat format = traceFormat;
        return format == null ? about.header().format() : format;
    }

    /** Passes catalog changes on to the queues and the listeners. */
    private final class Observer implements CatalogObserver {
        @Override
        public QueuePort queueDeclared(QueueRecord queue) {
            listeners.forEach(listener -> listener.queueDeclared(queue));
            return queues.declared(queue);
        }

        @Override
        public void applied(Change change) {
            listeners.forEach(listener -> listener.applied(change));
            queues.abandoned().applied(change);
            queues.spread().applied(change);
            queues.probes().applied(change);
            heap.applied(change);
            if (change instanceof Change.MemberRemoved) {
                queues.placement().forgetDeparted();
            }
        }

        @Override
        public void queuePlaced(QueueRecord queue) {
            queues.changed(queue);
        }

        @Override
        public void queueDeleted(QueueRecord queue) {
            queues.deleted(queue);
        }

        @Override
        public void queueSettingsChanged(QueueRecord queue) {
            catalog().afterChanges(() -> queue.port().settingsChanged(commands.loop()));
        }

        @Override
        public void queueRingWaitsChanged(QueueRecord queue) {
            queues.ringWaitsChanged(queue);
        }

        @Override
        public void queueEpochRaised(QueueRecord queue) {
            queues.epochRaised(queue);
        }

        @Override
        public void ringChanging(VirtualHost vhost, ExchangeRecord ring) {
            queues.ringChanging(vhost, ring);
        }

        @Override
        public void vhostDeleted(String vhost) {
            listeners.forEach(listener -> listener.vhostDeleted(vhost));
        }

        @Override
        public void userDeleted(String user) {
            listeners.forEach(listener -> listener.userDeleted(user));
        }
    }

    private final class OtherNodes implements ReplyAddresses.Elsewhere, Receipts.Elsewhere {
        @Override
        public boolean isMember(NodeId node) {
            return catalog().cluster().member(node) != null || routers.router(node) != null;
        }

        @Override
        public void deliver(Loop from, NodeId node, Message message) {
            queues.placement().reply(from, node, message);
        }

        @Override
        public void ask(Loop from, NodeId node, String address, Receiver<Boolean> answer) {
            queues.placement().askForReplies(from, node, address, answer);
        }

        @Override
        public void send(Loop from, Receipts.Request request, Receiver<RequestResult> done) {
            if (isMember(request.receipt().node())) {
                queues.placement().request(from, request, done);
            } else {
                done.receive(RequestResult.UNKNOWN_RECEIPT);
            }
        }
    }
}
