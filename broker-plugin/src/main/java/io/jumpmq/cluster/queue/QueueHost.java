package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.request.Receipts;
import io.jumpmq.cluster.link.BatchReader;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.metrics.DropReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's end of an {@link OriginLane}: applies a remote origin's requests ({@link Order}) to this node's queues.
 */
final class QueueHost implements LaneHandler {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /**
     * The longest that a request waits for its queue to appear in this node's catalog. Requests for other queues do not
     * wait.
     */
    private static final int CATALOG_LAG_MILLIS = 2_000;

    /**
     * If a router's consumers or deliveries were suspended when its lane closed, the router still counts as connected
     * for this long, so that leaders keep them for it. By then a router that has not reconnected has disconnected its
     * clients.
     */
    private static final int LINGER_MILLIS = 5_000;

    private record Deferred(long queue, Runnable order, long sinceMillis) {}

    private final Broker broker;
    private final Loop loop;
    private final Outbox outbox;
    private final BatchReader batches;
    private final HostedPublishes publishes;
    private final HostedDeliveries deliveries;
    private final WatchedFigures figures;
    private final VisitingOrigins origins;
    private final Visitors visitors;

    /** The stand-in for a queue that this node does not lead. */
    private final LeaderPort absent;

    /**
     * The leaders at which the origin has resumed, by the id under which this node's store keeps each queue. To reach a
     * later leader of such a queue, the origin must resume again.
     */
    private final LongObjectMap<LeaderPort> attached = new LongObjectHashMap<>();

    /**
     * Those of the {@link #attached} leaders that keep the origin's consumers and deliveries if the lane breaks, until
     * the origin resumes again. Each is mapped to its key in {@link #attached}.
     */
    private final Map<LeaderPort, Long> outlivingLane = new HashMap<>();

    /** The {@link Origin#id} of the other end, once it has resumed. */
    private long origin;

    private boolean hasEnded;

    /** The origin's {@link Numbers#PROTOCOL} version; 0 until it has sent that. */
    private int originProtocol;

    private boolean hasSuspended;

    /**
     * A cache of this node's leaders, by the id under which the store keeps each queue. It is valid for one version of
     * the catalog.
     */
    private final LongObjectMap<LeaderPort> queues = new LongObjectHashMap<>();

    private long version;
    private @Nullable Lane lane;
    private final Deque<Deferred> deferred = new ArrayDeque<>();
    private boolean awaitsCatalog;

    /**
     * The highest queue id for which requests run at once. A higher id may belong to a queue that this node's catalog
     * does not have yet, so such a request waits.
     */
    private long known;

    /** @param node this node's name, for alarm texts */
    QueueHost(
            Broker broker,
            String node,
            Loop loop,
            List<MessageFormat> formats,
            VisitingOrigins origins,
            Visitors visitors) {
        this.origins = origins;
        this.visitors = visitors;
        this.broker = broker;
        this.loop = loop;
        this.outbox = new Outbox(loop, this::endRound);
        this.batches = new BatchReader(broker.incarnation());
        this.publishes = new HostedPublishes(broker, node, loop, outbox, formats);
        this.deliveries = new HostedDeliveries(loop, outbox, broker.counters().drops(), formats);
        this.figures = new WatchedFigures(
                loop, outbox, broker.queues().activity(), id -> current(id).figures());
        this.absent = new UnreachableQueue(
                "a deleted or moved queue",
                () -> broker.counters()
                        .drops()
                        .count(DropReason.QUEUE_DELETED, "a queue that another node still routed to", 1));
    }

    private void endRound() {
        publishes.writeAnswers();
        deliveries.endRound();
    }

    @Override
    public void opened(Lane opened) {
        publishes.start();
        lane = opened;
        visitors.add(opened.peer(), this);
        outbox.open(opened);
        outbox.extend(Numbers.HELLO, Unpooled.copyInt(Numbers.PROTOCOL));
    }

    @Override
    public boolean extended(int extension, ByteBuf content) {
        switch (extension) {
            case Numbers.HELLO -> originProtocol = content.readInt();
            case Numbers.CONCURRENCY -> deliveries.expectConsumer(content.readLong(), content.readUnsignedShort());
            case Numbers.PROGRESS -> deliveries.reportProgress(content);
            case Numbers.WORKER -> deliveries.expectWorker(content.readLong(), content.readLong());
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Sends a {@link Numbers#RESUMPTION_REQUEST}. Any thread may call it. */
    void requestResumption(long id) {
        loop.submit(content -> outbox.extend(Numbers.RESUMPTION_REQUEST, content), Unpooled.copyLong(id));
    }

    @Override
    public void writable() {
        outbox.goOn();
    }

    @Override
    public void closed(String reason) {
        release();
        if (lane != null) {
            Incarnation peer = lane.peer();
            loop.schedule(() -> visitors.remove(peer, this), hasSuspended ? LINGER_MILLIS : 0);
        }
    }

    /** Closes the lane from this end. */
    void end(String reason) {
        release();
        if (lane != null) {
            lane.close(reason);
        }
    }

    private void release() {
        hasEnded = true;
        outbox.close();
        deferred.clear();
        figures.close();
        publishes.close();
        deliveries.takeBack().forEach(parting -> suspendOr(parting, () -> parting.release(loop)));
        deliveries.resuming().stream()
                .filter(outlivingLane::containsKey)
                .forEach(leader -> origins.expect(origin, leader));
        for (LeaderPort port : attached.values()) {
            if (port instanceof QueueLeader leader) {
                leader.laneLost(loop, origin);
            }
        }
        attached.clear();
        origins.leave(origin, this);
    }

    private void suspendOr(Parting parting, Runnable otherwise) {
        Long id = outlivingLane.get(parting.leader);
        if (id == null) {
            otherwise.run();
        } else {
            hasSuspended = true;
            NodeId peer = Objects.requireNonNull(lane).peer().node();
            boolean isRouter = broker.catalog().cluster().member(peer) == null;
            origins.suspend(origin, isRouter, parting, () -> remindOrigin(id, parting.leader));
        }
    }

    /**
     * Asks the origin, whose lane has closed, to resume over a new lane. Returns false if waiting is pointless, because
     * the origin has failed or the queue has another leader.
     */
    private boolean remindOrigin(long id, LeaderPort leader) {
        Incarnation peer = Objects.requireNonNull(lane).peer();
        return current(id) == leader
                && visitors.isClaimant(broker.catalog(), peer)
                && visitors.requestResumption(broker.catalog(), peer.node(), id);
    }

    @Override
    public void received(ByteBuf message) {
        ByteBuf in = batches.receive(message);
        followCatalog();
        while (in.isReadable() && !hasEnded) {
            int end = in.readInt() + in.readerIndex();
            Order order = Numbers.ORDERS.read(in);
            long queue = in.readLong();
            // A publish need not wait for the catalog, because the queue has already answered the origin's resumption.
            if (queue <= known || order == Order.ENQUEUE) {
                apply(order, queue, in);
            } else {
                ByteBuf rest = Unpooled.copiedBuffer(in.readSlice(end - in.readerIndex()));
                deferred.add(new Deferred(queue, () -> apply(order, queue, rest), loop.nowMillis()));
                awaitCatalog();
            }
        }
    }

    /** Retries the deferred requests when the catalog has a new queue, or the oldest one has timed out. */
    private void awaitCatalog() {
        if (!awaitsCatalog) {
            awaitsCatalog = true;
            long newest = known;
            long waitedMillis = loop.nowMillis() - deferred.element().sinceMillis;
            broker.commands()
                    .waits()
                    .await(
                            loop,
                            () -> broker.queues().newestQueue() > newest,
                            Math.max(0, CATALOG_LAG_MILLIS - waitedMillis),
                            this::retryDeferred);
        }
    }

    /** As in {@link #received}, a malformed request closes only the lane. */
    private void retryDeferred() {
        awaitsCatalog = false;
        try {
            followCatalog();
        } catch (RuntimeException e) {
            LOG.warn("Closed a lane to another node: cannot process a deferred request from it", e);
            deferred.clear();
            if (lane != null) {
                lane.close("cannot process a message from the peer: " + e);
            }
        }
    }

    /** Runs the deferred requests whose queues the catalog now knows, or whose wait has timed out. */
    private void followCatalog() {
        long now = broker.catalog().routingVersion();
        if (now != version) {
            version = now;
            queues.clear();
        }
        long knownBefore = known;
        known = Math.max(known, broker.queues().newestQueue());
        Deferred first = deferred.peek();
        if (first != null && loop.nowMillis() - first.sinceMillis >= CATALOG_LAG_MILLIS) {
            known = Math.max(known, first.queue);
        }
        for (int left = known > knownBefore ? deferred.size() : 0; left > 0 && !hasEnded; left--) {
            Deferred next = deferred.remove();
            if (next.queue <= known) {
                next.order.run();
            } else {
                deferred.add(next);
            }
        }
        if (!deferred.isEmpty()) {
            awaitCatalog();
        }
    }

    private void apply(Order order, long id, ByteBuf in) {
        switch (order) {
            case RETIRED -> throw new IllegalStateException("the peer has sent a request that no release uses");
            case ANNOTATE -> deliveries.annotate(in, publishes::read);
            case SETTLE -> deliveries.settle(in);
            case REQUEST -> deliveries.request(in);
            case RECEIPT -> request(in);
            case SUBSCRIBE -> deliveries.subscribe(id, queue(id), in);
            case CREDIT -> deliveries.credit(in);
            case REQUIRE_CREDIT -> deliveries.requireCredit(in);
            case SET_PREFETCH -> deliveries.setPrefetch(in);
            case WRITTEN -> deliveries.written(in);
            case UNSUBSCRIBE -> deliveries.unsubscribe(in);
            case CLOSE -> deliveries.close(queue(id), ConsumerExit.LEFT, in);
            case INTERRUPT -> deliveries.close(queue(id), ConsumerExit.INTERRUPTED, in);
            case DELETE -> delete(id, DeletionCodec.readRequest(in), in.readLong());
            case DELETE_FOR_CLIENT -> delete(id, DeletionCodec.readRequest(in).byClient(), in.readLong());
            case GET -> deliveries.get(id, queue(id), in);
            case RELAY -> relay(in);
            case PURGE -> {
                long requestId = in.readLong();
                queue(id).purge(loop, reply -> outbox.answer(requestId, reply, (out, purged) -> out.writeInt(purged)));
            }
            case STAT -> {
                long requestId = in.readLong();
                queue(id)
                        .stat(
                                loop,
                                reply -> outbox.answer(
                                        requestId,
                                        reply,
                                        (out, stat) -> FiguresCodec.write(out, stat, originProtocol)));
            }
            case AWAIT_CAPACITY -> {
                long requestId = in.readLong();
                queue(id)
                        .requestCredit(
                                loop,
                                () -> outbox.answer(requestId, new QueueReply.Answered<>(true), ByteBuf::writeBoolean));
            }
            case REPLY -> publishes.reply(in);
            case IS_AWAITED -> publishes.isAwaited(in);
            case TOUCH -> queue(id).touch(loop);

            case WATCH -> figures.watch(id);
            case UNWATCH -> figures.unwatch(id);
            case RESUME -> resume(id, null, in); // Release 1.1.0 sends it until it has received HELLO.
            case RESUME_WITH_LOOPS -> resume(id, BitSet.valueOf(Wire.readBytes(in)), in);
            case DETACH -> detach(id);
            case ENQUEUE -> publishes.enqueue(id, attached(id), origin, in);
            case CHECKPOINT -> {
                long requestId = in.readLong();
                attached(id).checkpoint(loop, reply -> outbox.answer(requestId, reply, ByteBuf::writeLong));
            }
        }
    }

    private void delete(long id, DeleteRequest request, long requestId) {
        queue(id).delete(loop, request, reply -> outbox.answer(requestId, reply, DeletionCodec::write));
    }

    private void relay(ByteBuf in) {
        LeaderPort leader = current(in.readLong());
        long availability = in.readLong();
        boolean isSuspect = in.readBoolean();
        int acquired = in.readInt();
        int failed = in.readInt();
        Delivery delivery = new Delivery(publishes.read(in), 0, 0, acquired, failed);
        long requestId = in.readLong();
        leader.relay(
                loop,
                delivery,
                isSuspect,
                availability,
                reply -> outbox.answer(requestId, reply, (out, settlement) -> {
                    out.writeBoolean(settlement.isPresent());
                    settlement.ifPresent(how -> Numbers.SETTLEMENTS.write(out, how));
                }));
    }

    private void request(ByteBuf in) {
        Receipts.Request request = ReceiptCodec.read(in, broker.incarnation().node());
        long requestId = in.readLong();
        broker.receipts()
                .sendHere(
                        loop,
                        request,
                        result -> outbox.answer(
                                requestId, new QueueReply.Answered<>(result), Numbers.REQUEST_RESULTS::write));
    }

    /** @param loops null if the origin has not named the loops that resume, so that all do */
    private void resume(long id, @Nullable BitSet loops, ByteBuf in) {
        ResumptionCodec.Received received =
                ResumptionCodec.read(in, Objects.requireNonNull(lane).peer().node());
        long requestId = in.readLong();
        origin = received.origin().id();
        if (!origins.enter(origin, received.lane(), this)) {
            end("the peer has opened a new lane");
            return;
        }
        detach(id);
        LeaderPort leader = current(id);
        attached.put(id, leader);
        HostedAttachment attachment = deliveries.attach(id, leader);
        publishes.attach(id);
        if (received.outlivesLane()) {
            outlivingLane.put(leader, id);
        }
        origins.whenSuspended(origin, leader, () -> {
            if (!hasEnded) {
                deliveries.resume(
                        received,
                        loops == null ? received.origin().allLoops() : loops,
                        attachment,
                        origins.takeSuspended(origin, leader),
                        requestId,
                        parting -> suspendOr(parting, () -> parting.release(loop)));
            }
        });
    }

    private void detach(long id) {
        outlivingLane.remove(attached.remove(id));
        queues.remove(id);
        deliveries.detach(id);
        publishes.detach(id);
    }

    private LeaderPort attached(long id) {
        return Objects.requireNonNullElse(attached.get(id), absent);
    }

    private LeaderPort current(long id) {
        return Objects.requireNonNullElse(broker.queues().localQueue(id), absent);
    }

    private LeaderPort queue(long id) {
        LeaderPort cached = queues.get(id);
        if (cached != null) {
            return cached;
        }
        LeaderPort leader = attached.containsKey(id) ? attached(id) : current(id);
        if (leader != absent) {
            queues.put(id, leader);
        }
        return leader;
    }
}
