package io.jumpmq.broker;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogLog;
import io.jumpmq.broker.catalog.CatalogObserver;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueMove;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSite;
import io.jumpmq.broker.catalog.VirtualHost;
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
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.QueueFigures;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.broker.queue.WriteBehind;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.metrics.SocketCounters;
import io.jumpmq.metrics.StoreFigures;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.security.User;
import io.jumpmq.security.UserLimits;
import io.jumpmq.value.AmqpException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Queues on their loops and the catalog on its own. Any loop may ask it for changes; the answer comes
 * back to that loop when they are made.
 */
public final class Broker implements CatalogObserver {
    /** Messages between loops beyond which publishers wait. */
    private static final int MAX_WAITING = 100_000;

    /** Their size beyond which they do is a part of what connections may hold, for that is where they come from; at least this. */
    private static final long MIN_WAITING_BYTES = 4 << 20;

    private final Incarnation incarnation;
    private final List<Loop> loops;
    private final Iterable<ExchangeType> types;
    private final CatalogActor catalog;
    private final MemoryBudget memory;
    private final long maxWaitingBytes;
    private final MessageStore store;
    private final QueuePlacement placement;

    /** The queues that run here, by their ids. */
    private final Map<Long, LocalQueue> localQueues = new ConcurrentHashMap<>();

    private volatile long newestQueue;
    private volatile boolean isExpirySuspended;
    private volatile int defaultDeliveryLimit = Integer.MAX_VALUE;
    private volatile ConsumerExit consumerExit = ConsumerExit.LEFT;

    private final Tally vhostConnections = new Tally();
    private final Tally userConnections = new Tally();
    private final Tally userChannels = new Tally();
    private volatile Map<NodeId, Load> others = Map.of();
    private final List<BrokerListener> listeners = new CopyOnWriteArrayList<>();
    private final ReplyAddresses replies;
    private final NodeCounters events = new NodeCounters();
    private final DropCounters drops;
    private final LongAdder deferredSettlements = new LongAdder();
    private final List<ChannelCounters> counters;
    private final List<SocketCounters> sockets;
    private final List<DeathCounters> deaths;
    private final List<Throttle> throttles;
    private final List<WriteBehind> writeBehinds;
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
        this.maxWaitingBytes = Math.max(MIN_WAITING_BYTES, memory.connections().limitBytes() / 2);
        this.store = store;
        this.types = types;
        this.placement = placement;
        this.drops = placement.drops();
        this.replies = new ReplyAddresses(incarnation.node(), new OtherNodes(), drops);
        this.catalog = new CatalogActor(catalogLoop, incarnation, types, this, log);
        this.counters =
                this.loops.stream().map(loop -> ChannelCounters.ofLoop()).toList();
        this.sockets = this.loops.stream().map(loop -> SocketCounters.ofLoop()).toList();
        this.deaths = this.loops.stream().map(loop -> new DeathCounters()).toList();
        this.throttles = this.loops.stream().map(loop -> new Throttle()).toList();
        this.writeBehinds = this.loops.stream().map(WriteBehind::new).toList();
    }

    /** One that does nothing, and knows the users of this one: they may log in while it is stopped. Any thread. */
    public Broker dormant() {
        Broker dormant = new Broker(
                incarnation,
                List.of(),
                catalogLoop(),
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

    /**
     * Has all that users change answered when all live nodes of the cluster have made them, unless their argument {@code
     * x-await} says otherwise. Any thread.
     */
    public void awaitAll(boolean all) {
        catalog.awaitAll(all);
    }

    /**
     * Has queues that are declared here at home on the node that is home to the fewest, unless their arguments or a policy say otherwise.
     * Any thread.
     */
    public void spreadQueues(boolean spread) {
        catalog.spreadQueues(spread);
    }

    /**
     * Has what the firehose tells encoded like this, whichever protocol it tells of: not every format can say all of it. Before
     * there are connections.
     */
    public void traceIn(MessageFormat format) {
        traceFormat = format;
    }

    /** In which format to tell of a message. */
    MessageFormat traceFormat(Message about) {
        MessageFormat format = traceFormat;
        return format == null ? about.header().format() : format;
    }

    /** Adds somebody who wants to know. */
    public void listen(BrokerListener listener) {
        listeners.add(listener);
    }

    /**
     * Makes the catalog again from what was recorded. On the catalog's loop, before anything else.
     *
     * @throws RecoveryException when a change makes no sense
     */
    public void recover(List<Change> changes, long highestQueue) {
        catalog.recover(changes, highestQueue);
    }

    /**
     * Carries out commands before anything is recorded. On the catalog's loop, at the start.
     *
     * @throws AmqpException when one is refused
     */
    public void prepare(List<Command> commands) {
        catalog.prepare(commands);
    }

    /** The changes that lead to what the catalog is. On its loop. */
    public List<Change> snapshot() {
        return catalog.snapshot();
    }

    /**
     * Has what earlier lives of this node left go, now that this one has begun.
     *
     * @return completed when that is durable
     */
    public CompletableFuture<List<Change>> releaseEarlierIncarnations() {
        return administer(List.of(new Command.ReleaseNode(incarnation)));
    }

    /** This node, and its incarnation that has begun with this broker. */
    public Incarnation incarnation() {
        return incarnation;
    }

    /** Who asks for what no connection asks for. */
    public ConnectionId operator() {
        return incarnation.operator();
    }

    /** All loops. */
    public List<Loop> loops() {
        return loops;
    }

    /** What all channels of a loop have done. */
    public ChannelCounters counters(Loop loop) {
        return counters.get(loop.index());
    }

    /** What went through all sockets of a loop. */
    public SocketCounters socketCounters(Loop loop) {
        return sockets.get(loop.index());
    }

    /** What became of messages that nobody acknowledged, in all queues of a loop. */
    public DeathCounters deaths(Loop loop) {
        return deaths.get(loop.index());
    }

    /** What the publishers of a loop share while their queues are throttled. */
    public Throttle throttle(Loop loop) {
        return throttles.get(loop.index());
    }

    /** Has every persistent message written at once, without waiting for a quick acknowledgement. Before clients connect. */
    public void disableWriteBehind() {
        writeBehinds.forEach(WriteBehind::disable);
    }

    WriteBehind writeBehind(Loop loop) {
        return writeBehinds.get(loop.index());
    }

    /** What comes and goes. */
    public NodeCounters events() {
        return events;
    }

    /** The messages that this node has dropped. */
    public DropCounters drops() {
        return drops;
    }

    /** How many acknowledgements of this node's clients wait for earlier publishes. */
    public LongAdder deferredSettlements() {
        return deferredSettlements;
    }

    /** The loop that changes the catalog, and does nothing else. */
    public Loop catalogLoop() {
        return catalog.loop();
    }

    /** How many connections there are to each virtual host. */
    public Tally vhostConnections() {
        return vhostConnections;
    }

    /** How many connections each user has. */
    public Tally userConnections() {
        return userConnections;
    }

    /** How many channels each user has, in all connections. */
    public Tally userChannels() {
        return userChannels;
    }

    /** A user's limits of this moment. */
    public UserLimits limits(String user) {
        User now = catalog().user(user);
        return now == null ? UserLimits.NONE : now.limits();
    }

    /** What the other nodes of the cluster are to know of this one. Any thread. */
    public Load load() {
        return new Load(
                alarms(),
                vhostConnections.counts(name -> {
                    VirtualHost vhost = catalog().vhost(name);
                    return vhost != null && vhost.limits().maxConnections().isPresent();
                }),
                userConnections.counts(name -> limits(name).maxConnections().isPresent()),
                userChannels.counts(name -> limits(name).maxChannels().isPresent()));
    }

    /** Has what the other nodes have count here, too. */
    public void countOthers(Map<NodeId, Load> loads) {
        others = Map.copyOf(loads);
        vhostConnections.countElsewhere(
                loads.values().stream().map(Load::vhostConnections).toList());
        userConnections.countElsewhere(
                loads.values().stream().map(Load::userConnections).toList());
        userChannels.countElsewhere(
                loads.values().stream().map(Load::userChannels).toList());
    }

    /** What the other nodes that can be reached have told of themselves. Any thread. */
    public Map<NodeId, Load> others() {
        return others;
    }

    /** What there is; any thread may read it. */
    public Catalog catalog() {
        return catalog.catalog();
    }

    private final class OtherNodes implements ReplyAddresses.Elsewhere {
        @Override
        public boolean isMember(NodeId node) {
            return catalog().cluster().member(node) != null;
        }

        @Override
        public void deliver(Loop from, NodeId node, Message message) {
            placement.reply(from, node, message);
        }

        @Override
        public void ask(Loop from, NodeId node, String address, Receiver<Boolean> answer) {
            placement.askForReplies(from, node, address, answer);
        }
    }

    /** Who waits for direct replies. */
    public ReplyAddresses replies() {
        return replies;
    }

    /** What messages may take. */
    public MemoryBudget memory() {
        return memory;
    }

    MessageStore store() {
        return store;
    }

    /** How the store of messages stands, for operators. Any thread. */
    public StoreFigures storeFigures() {
        return store.figures();
    }

    /** Publishers wait while the disk has less than this left. Any thread. */
    public long diskLimitBytes() {
        return store.diskLimitBytes();
    }

    /**
     * Has them wait at another limit, until the next start. Any thread.
     *
     * @throws IllegalArgumentException when there is no disk
     */
    public void limitDisk(long bytes) {
        store.limitDisk(bytes);
    }

    /** Messages that the store cannot read any more, the first thousand of them. Any thread. */
    public List<DamagedMessage> damagedMessages() {
        return store.damaged();
    }

    /** How many they are of one queue, by its id. Any thread. */
    public int damagedMessages(long queue) {
        return store.damaged(queue);
    }

    /** Why publishers have to wait, if they have to. Any thread. */
    public Congestion congestion() {
        if (memory.isSpent()) {
            return Congestion.MEMORY;
        }
        Congestion stores = store.congestion();
        if (stores != Congestion.NONE) {
            return stores;
        }
        for (Loop loop : loops) {
            if (loop.backlog() > MAX_WAITING || loop.backlogBytes() > maxWaitingBytes) {
                return Congestion.BUSY;
            }
        }
        return Congestion.NONE;
    }

    /** Why a queue's node, this one or another, can take no more; null: it can. Any thread. */
    @Nullable HomeCongestion congestionAt(QueuePort queue) {
        if (!queue.isHere()) {
            return queue.congestion();
        }
        Congestion here = congestion();
        if (here.isAlarm()) {
            return new HomeCongestion(here.reason());
        }
        return here == Congestion.BUSY ? HomeCongestion.BUSY : null;
    }

    /** All that publishers have to wait for longer for; empty: they need not. Any thread. */
    public Set<Congestion> alarms() {
        Set<Congestion> alarms = EnumSet.noneOf(Congestion.class);
        if (memory.isSpent()) {
            alarms.add(Congestion.MEMORY);
        }
        if (store.congestion().isAlarm()) {
            alarms.add(Congestion.DISK);
        }
        return alarms;
    }

    /** A queue that runs here, by its id; null: none does. Any thread. */
    public @Nullable QueuePort localQueue(long id) {
        return localQueues.get(id);
    }

    /** The highest id of a queue that the catalog of this node has had. Any thread. */
    public long newestQueue() {
        return newestQueue;
    }

    /** No client can come until {@link #resumeExpiry}, so no queue is to expire for want of one. Any thread. */
    public void suspendExpiry() {
        isExpirySuspended = true;
    }

    /** Each queue's {@code x-expires} counts from now. Any thread. */
    public void resumeExpiry() {
        isExpirySuspended = false;
        localQueues.values().forEach(LocalQueue::renewLease);
    }

    /** Sets whether this node is closing its client connections, for a shutdown, a drain or a pause. Any thread. */
    public void interruptClients(boolean interrupts) {
        consumerExit = interrupts ? ConsumerExit.INTERRUPTED : ConsumerExit.LEFT;
    }

    /** Why the consumers of a channel leave that closes now. Any thread. */
    public ConsumerExit consumerExit() {
        return consumerExit;
    }

    /** Whether this node is cut off from its cluster, so that bindings may exist which it does not know. Any thread. */
    public boolean mayBeOutdated() {
        return catalog.isCutOff();
    }

    /** Sets the delivery limit of this node's quorum queues that have none from an argument or a policy; negative: none. Any thread. */
    public void setDefaultDeliveryLimit(int limit) {
        defaultDeliveryLimit = limit < 0 ? Integer.MAX_VALUE : limit;
    }

    int defaultDeliveryLimit() {
        return defaultDeliveryLimit;
    }

    boolean isExpirySuspended() {
        return isExpirySuspended;
    }

    /** Has all queues that run here page out what they can: memory is short. Any thread. */
    public void pageOut() {
        localQueues.values().forEach(LocalQueue::pageOut);
    }

    /** Asks all queues that run here, by their ids, up to where they have delivered: {@link MessageQueue#noteSeen}. Any thread. */
    public Map<Long, CompletableFuture<Long>> noteSeen() {
        Map<Long, CompletableFuture<Long>> seen = new HashMap<>();
        localQueues.forEach((id, queue) -> seen.put(id, queue.noteSeen()));
        return seen;
    }

    /** The ids of all queues that are there. */
    public Set<Long> queueIds() {
        Set<Long> ids = new HashSet<>();
        for (VirtualHost vhost : catalog().vhosts()) {
            vhost.queues().forEach(queue -> ids.add(queue.site().id()));
        }
        return ids;
    }

    /**
     * Has a command decided and its changes made; {@code answer} is then received on {@code from}.
     *
     * @param user who wants it; empty: the broker itself
     * @param awaited whether the answer waits until what has to be durable is; somebody who is not answered need not wait
     */
    public void submit(Loop from, Command command, String user, boolean awaited, Receiver<CatalogLog.Outcome> answer) {
        catalog.submit(from, command, user, awaited, answer);
    }

    /**
     * Has commands carried out one after the other, up to the first that fails; {@code answer} is then received on {@code from}.
     *
     * @param user who wants it; empty: the broker itself
     * @param awaited whether the answer waits until what has to be durable is
     * @param answer what the first of them came to, at least one; of the others nothing has been done. See {@link
     *     CatalogLog#proposeEach}
     */
    public void submitEach(
            Loop from,
            List<Command> commands,
            String user,
            boolean awaited,
            Receiver<List<CatalogLog.Outcome>> answer) {
        catalog.submitEach(from, commands, user, awaited, answer);
    }

    /**
     * Has an operator's commands carried out: all of them, or none. From any thread.
     *
     * @return completed, by any thread, when what they changed is durable; exceptionally with a {@link
     *     io.jumpmq.broker.catalog.RefusedCommandException} when one is refused, with an {@link AmqpException} when they
     *     cannot be recorded
     */
    public CompletableFuture<List<Change>> administer(List<Command> commands) {
        return administer(commands, "");
    }

    /** As {@link #administer(List)}, for a user. */
    public CompletableFuture<List<Change>> administer(List<Command> commands, String user) {
        return catalog.administer(commands, user);
    }

    /** Looks something up that only the catalog's loop may see. From any thread. */
    public <R> CompletableFuture<R> look(Function<Catalog, R> question) {
        return catalog.look(question);
    }

    /** As {@link #look(Function)}, for a loop, on which the answer is received. */
    public <R> void look(Loop from, Function<Catalog, R> question, Receiver<R> answer) {
        catalog.look(from, question, answer);
    }

    /** Queues are dealt out to the loops in turn. */
    @Override
    public QueuePort queueDeclared(QueueRecord queue) {
        listeners.forEach(listener -> listener.queueDeclared(queue));
        return open(queue, queue.site());
    }

    /** What reaches a queue's messages at one of its sites. On the catalog's loop. */
    QueuePort open(QueueRecord queue, QueueSite site) {
        QueuePort port = placement.place(queue, site, () -> runHere(queue, site));
        newestQueue = Math.max(newestQueue, site.id()); // Whoever sees that finds it.
        return port;
    }

    /** Whether a queue runs on this node. Any thread. */
    public boolean runs(QueueRecord queue) {
        return localQueues.containsKey(queue.site().id());
    }

    private QueuePort runHere(QueueRecord queue, QueueSite site) {
        events.count(NodeCounters.Event.QUEUE_CREATED);
        LocalQueue local = new LocalQueue(this, queue, site.id(), loops.get((int) (site.id() % loops.size())));
        localQueues.put(site.id(), local);
        return local;
    }

    @Override
    public QueuePort queuePlaced(QueueRecord queue) {
        MovedQueue moved = queue.port() instanceof MovedQueue known ? known : new MovedQueue(this, queue, queue.port());
        moved.follow();
        return moved;
    }

    @Override
    public void queueDeleted(QueueRecord queue) {
        if (queue.port() instanceof MovedQueue moved) {
            moved.deleted(catalogLoop());
        } else {
            close(queue.site().id(), queue.port());
        }
    }

    /** A queue has nothing at one of its sites any more, or is not to have anything. On the catalog's loop. */
    void close(long site, QueuePort port) {
        if (localQueues.remove(site) != null) {
            events.count(NodeCounters.Event.QUEUE_DELETED);
        }
        port.deleted(catalogLoop());
    }

    /** How much of a queue that moves is still where it was; null: it does not move. Any thread. */
    public @Nullable QueueFigures rest(QueueRecord queue) {
        return queue.port() instanceof MovedQueue moved ? moved.rest() : null;
    }

    /** This node has done its part in a queue's move. */
    void step(Loop from, QueueRecord queue, QueueMove.Step step, Receiver<CatalogLog.Outcome> answer) {
        Command said =
                new Command.StepMove(queue.vhost(), queue.name(), queue.site().id(), step, incarnation);
        submit(from, said, "", true, answer);
    }

    /** Whether queues may run on other nodes. */
    public boolean isClustered() {
        return placement != QueuePlacement.HERE;
    }

    /** How it stands with what is published here to queues of another node. Any thread. */
    public LinkFigures link(NodeId home) {
        return placement.link(home);
    }

    QueuePlacement placement() {
        return placement;
    }

    @Override
    public void queueSettingsChanged(QueueRecord queue) {
        queue.port().settingsChanged(catalogLoop());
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
