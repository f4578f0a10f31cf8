package io.jumpmq.broker;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogLog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueMove;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSite;
import io.jumpmq.broker.catalog.VolatileCatalogLog;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.flow.Throttle;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.ConsumerExit;
import io.jumpmq.broker.queue.HomeCongestion;
import io.jumpmq.broker.queue.LinkFigures;
import io.jumpmq.broker.queue.QueueFigures;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.broker.queue.WriteBehind;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.metrics.SocketCounters;
import io.jumpmq.metrics.StoreFigures;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.security.UserLimits;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the parts of one node's broker and connects them. It does no work of its own: a class that needs one or two parts
 * takes those, not the broker.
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
    private final ClusterLoad clusterLoad;
    private final ReplyAddresses replies;
    private final List<BrokerListener> listeners = new CopyOnWriteArrayList<>();
    private volatile @Nullable MessageFormat traceFormat;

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

    /** One whose queues may run elsewhere. */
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
        this.backpressure = new Backpressure(this.loops, memory, store);
        this.commands = new CatalogActor(catalogLoop, incarnation, types, new Observer(), log);
        this.queues =
                new QueueRegistry(incarnation, this.loops, commands, store, memory, backpressure, counters, placement);
        this.clusterLoad = new ClusterLoad(commands.catalog(), backpressure);
        this.replies = new ReplyAddresses(incarnation.node(), new OtherNodes(), counters.drops());
    }

    /** An idle broker that knows the users of this one, so that they can log in while this one is stopped. Any thread. */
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

    /** The origin of commands that come from no connection. */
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

    /** Changes the catalog. */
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

    /** Whether publishers must wait. */
    public Backpressure backpressure() {
        return backpressure;
    }

    /** What counts against the limits of users and virtual hosts. */
    public ClusterLoad clusterLoad() {
        return clusterLoad;
    }

    /** The direct reply-to addresses. */
    public ReplyAddresses replies() {
        return replies;
    }

    /** The counters behind statistics and metrics. */
    public BrokerCounters counters() {
        return counters;
    }

    /** Adds a listener for catalog changes. */
    public void listen(BrokerListener listener) {
        listeners.add(listener);
    }

    /** Sets the format of the firehose's copies, for not every format can hold their headers. Before clients connect. */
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
            return queues.open(queue, queue.site());
        }

        @Override
        public QueuePort queuePlaced(QueueRecord queue) {
            return queues.placed(queue);
        }

        @Override
        public void queueDeleted(QueueRecord queue) {
            queues.deleted(queue);
        }

        @Override
        public void queueSettingsChanged(QueueRecord queue) {
            queue.port().settingsChanged(commands.loop());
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

    private final class OtherNodes implements ReplyAddresses.Elsewhere {
        @Override
        public boolean isMember(NodeId node) {
            return catalog().cluster().member(node) != null;
        }

        @Override
        public void deliver(Loop from, NodeId node, Message message) {
            queues.placement().reply(from, node, message);
        }

        @Override
        public void ask(Loop from, NodeId node, String address, Receiver<Boolean> answer) {
            queues.placement().askForReplies(from, node, address, answer);
        }
    }

    // Forwarders for callers that do not use the parts yet.

    /** See {@link #commands()}. */
    public void awaitAll(boolean all) {
        commands().awaitAll(all);
    }

    /** See {@link #commands()}. */
    public void spreadQueues(boolean spread) {
        commands().spreadQueues(spread);
    }

    /** See {@link #commands()}. */
    public void recover(List<Change> changes, long highestQueue) {
        commands().recover(changes, highestQueue);
    }

    /** See {@link #commands()}. */
    public void prepare(List<Command> commands) {
        commands().prepare(commands);
    }

    /** See {@link #commands()}. */
    public List<Change> snapshot() {
        return commands().snapshot();
    }

    /** See {@link #commands()}. */
    public CompletableFuture<List<Change>> releaseEarlierIncarnations() {
        return commands().releaseEarlierIncarnations();
    }

    /** See {@link #commands()}. */
    public Loop catalogLoop() {
        return commands().loop();
    }

    /** See {@link #commands()}. */
    public boolean mayBeOutdated() {
        return commands().isCutOff();
    }

    /** See {@link #commands()}. */
    public void submit(Loop from, Command command, String user, boolean awaited, Receiver<CatalogLog.Outcome> answer) {
        commands().submit(from, command, user, awaited, answer);
    }

    /** See {@link #commands()}. */
    public void submitEach(
            Loop from,
            List<Command> commands,
            String user,
            boolean awaited,
            Receiver<List<CatalogLog.Outcome>> answer) {
        commands().submitEach(from, commands, user, awaited, answer);
    }

    /** See {@link #commands()}. */
    public CompletableFuture<List<Change>> administer(List<Command> commands) {
        return commands().administer(commands);
    }

    /** See {@link #commands()}. */
    public CompletableFuture<List<Change>> administer(List<Command> commands, String user) {
        return commands().administer(commands, user);
    }

    /** See {@link #commands()}. */
    public <R> CompletableFuture<R> look(Function<Catalog, R> question) {
        return commands().look(question);
    }

    /** See {@link #commands()}. */
    public <R> void look(Loop from, Function<Catalog, R> question, Receiver<R> answer) {
        commands().look(from, question, answer);
    }

    /** See {@link #commands()}. */
    void step(Loop from, QueueRecord queue, QueueMove.Step step, Receiver<CatalogLog.Outcome> answer) {
        commands().stepMove(from, queue, step, answer);
    }

    /** See {@link #counters()}. */
    public ChannelCounters counters(Loop loop) {
        return counters().channels(loop);
    }

    /** See {@link #counters()}. */
    public SocketCounters socketCounters(Loop loop) {
        return counters().sockets(loop);
    }

    /** See {@link #counters()}. */
    public DeathCounters deaths(Loop loop) {
        return counters().deaths(loop);
    }

    /** See {@link #counters()}. */
    public NodeCounters events() {
        return counters().events();
    }

    /** See {@link #counters()}. */
    public DropCounters drops() {
        return counters().drops();
    }

    /** See {@link #counters()}. */
    public LongAdder deferredSettlements() {
        return counters().deferredSettlements();
    }

    /** See {@link #backpressure()}. */
    public Throttle throttle(Loop loop) {
        return backpressure().throttle(loop);
    }

    /** See {@link #backpressure()}. */
    public Congestion congestion() {
        return backpressure().congestion();
    }

    /** See {@link #backpressure()}. */
    @Nullable HomeCongestion congestionAt(QueuePort queue) {
        return backpressure().congestionAt(queue);
    }

    /** See {@link #backpressure()}. */
    public Set<Congestion> alarms() {
        return backpressure().alarms();
    }

    /** See {@link #clusterLoad()}. */
    public Tally vhostConnections() {
        return clusterLoad().vhostConnections();
    }

    /** See {@link #clusterLoad()}. */
    public Tally userConnections() {
        return clusterLoad().userConnections();
    }

    /** See {@link #clusterLoad()}. */
    public Tally userChannels() {
        return clusterLoad().userChannels();
    }

    /** See {@link #clusterLoad()}. */
    public UserLimits limits(String user) {
        return clusterLoad().limits(user);
    }

    /** See {@link #clusterLoad()}. */
    public Load load() {
        return clusterLoad().local();
    }

    /** See {@link #clusterLoad()}. */
    public void countOthers(Map<NodeId, Load> loads) {
        clusterLoad().countOthers(loads);
    }

    /** See {@link #clusterLoad()}. */
    public Map<NodeId, Load> others() {
        return clusterLoad().others();
    }

    /** See {@link #store()}. */
    public StoreFigures storeFigures() {
        return store().figures();
    }

    /** See {@link #store()}. */
    public long diskLimitBytes() {
        return store().diskLimitBytes();
    }

    /** See {@link #store()}. */
    public void limitDisk(long bytes) {
        store().limitDisk(bytes);
    }

    /** See {@link #store()}. */
    public List<DamagedMessage> damagedMessages() {
        return store().damaged();
    }

    /** See {@link #store()}. */
    public int damagedMessages(long queue) {
        return store().damaged(queue);
    }

    /** See {@link #queues()}. */
    public void disableWriteBehind() {
        queues().disableWriteBehind();
    }

    /** See {@link #queues()}. */
    WriteBehind writeBehind(Loop loop) {
        return queues().writeBehind(loop);
    }

    /** See {@link #queues()}. */
    public @Nullable QueuePort localQueue(long id) {
        return queues().localQueue(id);
    }

    /** See {@link #queues()}. */
    public long newestQueue() {
        return queues().newestQueue();
    }

    /** See {@link #queues()}. */
    public void suspendExpiry() {
        queues().suspendExpiry();
    }

    /** See {@link #queues()}. */
    public void resumeExpiry() {
        queues().resumeExpiry();
    }

    /** See {@link #queues()}. */
    public void interruptClients(boolean interrupts) {
        queues().interruptClients(interrupts);
    }

    /** See {@link #queues()}. */
    public ConsumerExit consumerExit() {
        return queues().consumerExit();
    }

    /** See {@link #queues()}. */
    public void setDefaultDeliveryLimit(int limit) {
        queues().setDefaultDeliveryLimit(limit);
    }

    /** See {@link #queues()}. */
    int defaultDeliveryLimit() {
        return queues().defaultDeliveryLimit();
    }

    /** See {@link #queues()}. */
    boolean isExpirySuspended() {
        return queues().isExpirySuspended();
    }

    /** See {@link #queues()}. */
    public void pageOut() {
        queues().pageOut();
    }

    /** See {@link #queues()}. */
    public Map<Long, CompletableFuture<Long>> noteSeen() {
        return queues().noteSeen();
    }

    /** See {@link #queues()}. */
    QueuePort open(QueueRecord queue, QueueSite site) {
        return queues().open(queue, site);
    }

    /** See {@link #queues()}. */
    public boolean runs(QueueRecord queue) {
        return queues().runs(queue);
    }

    /** See {@link #queues()}. */
    void close(long site, QueuePort port) {
        queues().close(site, port);
    }

    /** See {@link #queues()}. */
    public @Nullable QueueFigures rest(QueueRecord queue) {
        return queues().rest(queue);
    }

    /** See {@link #queues()}. */
    public boolean isClustered() {
        return queues().isClustered();
    }

    /** See {@link #queues()}. */
    public LinkFigures link(NodeId home) {
        return queues().placement().link(home);
    }

    /** See {@link #queues()}. */
    QueuePlacement placement() {
        return queues().placement();
    }
}
