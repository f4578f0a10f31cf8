package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.DeleteResult;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.PublishLedger;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.broker.request.Receipts;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.cluster.failover.FailoverQueue;
import io.jumpmq.cluster.link.BatchReader;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.PendingRequests;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.metrics.DropReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The origin's end of a lane to a node that leads queues; {@link QueueHost} is the other end. When the lane closes, its
 * pending requests and its consumers fail. A lane never resends; a {@link FailoverQueue} may, over the next one.
 */
final class OriginLane implements LaneHandler {
    private static final class Consumer {
        final Subscriber subscriber;
        final boolean noAck;
        final int concurrency;
        final long worker;
        boolean accepted;

        Consumer(Subscriber subscriber, Subscription terms, boolean accepted) {
            this.accepted = accepted;
            this.subscriber = subscriber;
            this.noAck = terms.noAck();
            this.concurrency = terms.member().concurrency();
            this.worker = terms.worker();
        }
    }

    private final LeaderLink link;

    /** This lane's sequence number, which is higher than those of this loop's earlier lanes to the same node. */
    private final long number;

    private final LeaderNode peer;
    private final Loop loop;
    private final Outbox outbox;
    private final BatchReader batches;
    private final MessageReader reader;
    private final SentPublishes publishes;
    private final LongObjectMap<PublishLedger> ledgers = new LongObjectHashMap<>();
    private final PendingRequests requests = new PendingRequests();
    private final LongObjectMap<Consumer> consumers = new LongObjectHashMap<>();
    private final DeliveryRuns acknowledged = new DeliveryRuns();
    private Set<RemoteQueue> watched = Set.of();
    private long watchedChanges;

    /** Whether there may be unanswered publishes; if not, {@link #lags} need not look for them. */
    private boolean mayLag;

    /** Null until the lane has opened. */
    private @Nullable Lane lane;

    private boolean isGivenUp;

    OriginLane(LeaderLink link, long number) {
        this.number = number;
        this.link = link;
        this.peer = link.peer();
        this.loop = link.loop();
        this.outbox = new Outbox(loop, this::endRound);
        this.batches = new BatchReader(peer.self());
        this.reader = new MessageReader(peer.formats());
        this.publishes = new SentPublishes(loop);
    }

    boolean isOpen() {
        return lane != null;
    }

    boolean isGivenUp() {
        return isGivenUp;
    }

    // Requests to the leader's node.

    private ByteBuf begin(Order order, long queue) {
        writeAcknowledged(); // Earlier acknowledgements are written first, which keeps the order of the calls.
        return outbox.begin(order, queue);
    }

    /** Ends a request by writing the id that its response will carry, and registers the receiver of that response. */
    private <R> void endRequest(ByteBuf order, Receiver<QueueReply<R>> answer, Function<ByteBuf, R> decoder) {
        order.writeLong(requests.<QueueReply<R>>add(
                in -> switch (in.readByte()) {
                    case Numbers.ANSWERED -> new QueueReply.Answered<>(decoder.apply(in));
                    case Numbers.NOT_LEADER -> new QueueReply.NotLeader<>();
                    default -> new QueueReply.Unreachable<>();
                },
                answer::receive,
                reason -> answer.receive(new QueueReply.Unreachable<>())));
        outbox.end();
    }

    void publish(long queue, NumberedPublish publish) {
        mayLag = true;
        publishes.write(begin(Order.ENQUEUE, queue), publish);
        outbox.end();
    }

    void attach(long queue, PublishLedger ledger) {
        mayLag = true;
        ledgers.put(queue, ledger);
    }

    void detach(long queue) {
        ledgers.remove(queue);
        tell(Order.DETACH, queue);
    }

    /**
     * Sends a resumption to a queue's leader.
     *
     * @param outlivesLane whether the leader must keep this origin's consumers and deliveries if this lane breaks, and
     *     wait for another resumption
     */
    void resume(long queue, Resumption resumption, boolean outlivesLane, Receiver<QueueReply<Resumed>> answer) {
        List<Long> numbers = new ArrayList<>();
        for (Resumption.Consumer resumed : resumption.consumers()) {
            long consumer = peer.newConsumer(resumed.terms().tag());
            numbers.add(consumer);
            add(consumer, new Consumer(resumed.subscriber(), resumed.terms(), true));
        }
        ByteBuf out = begin(Order.RESUME_WITH_LOOPS, queue);
        Wire.writeBytes(out, resumption.loops().toByteArray());
        ResumptionCodec.write(out, resumption, number, outlivesLane, numbers);
        int claims = resumption.claims().size();
        endRequest(
                out,
                reply -> {
                    for (int i = 0; i < numbers.size(); i++) {
                        if (!(reply instanceof QueueReply.Answered<Resumed> answered)
                                || answered.value().consumers().get(i) == Resumed.REFUSED) {
                            forget(numbers.get(i));
                        }
                    }
                    answer.receive(reply);
                },
                in -> ResumptionCodec.readResumed(in, numbers, claims, readGrantedAttempts(in)));
    }

    /**
     * Updates this lane's subscriptions to queue statistics, so that they cover exactly the queues that the other node
     * leads.
     */
    void watchQueues() {
        long changes = peer.queueChanges();
        if (changes == watchedChanges) {
            return;
        }
        watchedChanges = changes;
        Set<RemoteQueue> before = watched;
        watched = new LinkedHashSet<>(peer.queues());
        before.stream().filter(queue -> !watched.contains(queue)).forEach(queue -> tell(Order.UNWATCH, queue.id()));
        watched.stream().filter(queue -> !before.contains(queue)).forEach(queue -> tell(Order.WATCH, queue.id()));
    }

    /** Sends a direct reply, which is not confirmed. */
    void reply(Message message) {
        if (publishes.isOverrun()) {
            peer.countDropped(DropReason.REPLY_UNDELIVERABLE, peer, 1);
            return;
        }
        publishes.write(begin(Order.REPLY, 0), message);
        outbox.end();
    }

    /** Asks whether a direct reply address has a consumer. */
    void askForReplies(String address, Receiver<QueueReply<Boolean>> answer) {
        ByteBuf out = begin(Order.IS_AWAITED, 0);
        Wire.writeString(out, address);
        endRequest(out, answer, ByteBuf::readBoolean);
    }

    /** Sends a request by its receipt.  */
    void request(Receipts.Request request, Receiver<RequestResult> done) {
        if (isGivenUp) {
            done.receive(RequestResult.NODE_UNREACHABLE);
        } else {
            ByteBuf out = begin(Order.RECEIPT, 0);
            ReceiptCodec.write(out, request);
            endRequest(
                    out,
                    reply -> done.receive(
                            reply instanceof QueueReply.Answered<RequestResult> answered
                                    ? answered.value()
                                    : RequestResult.NODE_UNREACHABLE),
                    Numbers.REQUEST_RESULTS::read);
        }
    }

    /** Sends a request that has no arguments. */
    <R> void ask(Order order, long queue, Receiver<QueueReply<R>> answer, Function<ByteBuf, R> decoder) {
        endRequest(begin(order, queue), answer, decoder);
    }

    <R> void get(long queue, boolean noAck, Receiver<QueueReply<R>> answer, Function<ByteBuf, R> decoder) {
        ByteBuf out = begin(Order.GET, queue);
        out.writeBoolean(noAck);
        endRequest(out, answer, decoder);
    }

    void delete(long queue, DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer) {
        ByteBuf out = begin(request.isByClient() ? Order.DELETE_FOR_CLIENT : Order.DELETE, queue);
        DeletionCodec.write(out, request);
        endRequest(out, answer, DeletionCodec::readResult);
    }

    /** The queue's id is in the request's body, so that the leader's node reads the message in the lane's order. */
    void relay(
            long queue,
            Delivery delivery,
            boolean isSuspect,
            long availability,
            Receiver<QueueReply<Optional<Settlement>>> answer) {
        ByteBuf out = begin(Order.RELAY, 0);
        out.writeLong(queue).writeLong(availability).writeBoolean(isSuspect);
        out.writeInt(delivery.acquiredCount()).writeInt(delivery.deliveryCount());
        publishes.write(out, delivery.message());
        endRequest(out, answer, in -> in.readBoolean() ? Optional.of(Numbers.SETTLEMENTS.read(in)) : Optional.empty());
    }

    void tell(Order order, long queue) {
        begin(order, queue);
        outbox.end();
    }

    void subscribe(long queue, long number, Subscription terms, Subscriber subscriber) {
        add(number, new Consumer(subscriber, terms, false));
        ByteBuf out = begin(Order.SUBSCRIBE, queue);
        out.writeLong(number);
        ResumptionCodec.write(out, terms);
        outbox.end();
    }

    void credit(long queue, long consumer, int count, boolean drain) {
        ByteBuf out = begin(Order.CREDIT, queue);
        out.writeLong(consumer);
        out.writeInt(count);
        out.writeBoolean(drain);
        outbox.end();
    }

    void requireCredit(long queue, long consumer, boolean required) {
        ByteBuf out = begin(Order.REQUIRE_CREDIT, queue);
        out.writeLong(consumer);
        out.writeBoolean(required);
        outbox.end();
    }

    void setPrefetch(long queue, long consumer, int prefetch) {
        ByteBuf out = begin(Order.SET_PREFETCH, queue);
        out.writeLong(consumer);
        out.writeInt(prefetch);
        outbox.end();
    }

    void reportProgress(long consumer, ChannelProgress progress) {
        if (lane != null) {
            ByteBuf content = Unpooled.buffer().writeLong(consumer);
            Numbers.TURNS.write(content, progress.turn());
            lane.extend(Numbers.PROGRESS, content.writeLong(progress.stalledMillis()));
        }
    }

    void written(long queue, long consumer, int bytes) {
        ByteBuf out = begin(Order.WRITTEN, queue);
        out.writeLong(consumer);
        out.writeInt(bytes);
        outbox.end();
    }

    void unsubscribe(long queue, long consumer, Receiver<Long> ended) {
        ByteBuf out = begin(Order.UNSUBSCRIBE, queue);
        out.writeLong(consumer);
        endRequest(
                out,
                reply -> {
                    forget(consumer);
                    ended.receive(consumer);
                },
                in -> consumer);
    }

    void annotate(long queue, Delivery delivery, MessageHeader header) {
        ByteBuf out = begin(Order.ANNOTATE, 0);
        writeDeliveries(out, queue, List.of(delivery));
        publishes.write(out, new Message("", new byte[0], header, new byte[0]));
        outbox.end();
    }

    void request(
            long queue,
            Delivery delivery,
            DeliveryRequest request,
            Receiver<QueueReply<DeliveryRequest.Outcome>> answer) {
        ByteBuf out = begin(Order.REQUEST, 0);
        writeDeliveries(out, queue, List.of(delivery));
        Numbers.VERBS.write(out, request.verb());
        endRequest(out.writeLong(request.millis()), answer, Numbers.REQUEST_OUTCOMES::read);
    }

    void settle(long queue, Settlement how, Delivery delivery) {
        if (how != Settlement.ACK) {
            settle(queue, how, List.of(delivery));
        } else if (maySettle(queue)) {
            acknowledged.add(queue, delivery);
            outbox.wake();
        }
    }

    void settle(long queue, Settlement how, List<Delivery> settled) {
        ByteBuf out = begin(Order.SETTLE, 0);
        Numbers.SETTLEMENTS.write(out, how);
        writeDeliveries(out, queue, settled);
        outbox.end();
    }

    private void endRound() {
        writeAcknowledged();
        publishes.endRound();
    }

    private void writeAcknowledged() {
        if (!acknowledged.isEmpty()) {
            ByteBuf out = outbox.begin(Order.SETTLE, 0);
            Numbers.SETTLEMENTS.write(out, Settlement.ACK);
            acknowledged.write(out);
            acknowledged.clear();
            outbox.end();
        }
    }

    void close(long queue, List<Long> leaving, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed) {
        ByteBuf out = begin(exit == ConsumerExit.INTERRUPTED ? Order.INTERRUPT : Order.CLOSE, queue);
        out.writeInt(leaving.size());
        leaving.forEach(out::writeLong);
        writeDeliveries(out, queue, unsettled);
        endRequest(
                out,
                reply -> {
                    leaving.forEach(this::forget);
                    closed.receive(unsettled.size());
                },
                in -> 0);
    }

    /** Registers a consumer. Call it before writing the request that names the consumer. */
    private void add(long number, Consumer consumer) {
        consumers.put(number, consumer);
        sendLaterTerms(number, consumer);
    }

    /**
     * Sends the terms that travel as lane extensions. It does nothing while the lane is opening; {@link #opened} then sends those
     * of all consumers.
     */
    private void sendLaterTerms(long number, Consumer consumer) {
        if (lane != null && consumer.concurrency > 0) {
            lane.extend(Numbers.CONCURRENCY, Unpooled.buffer().writeLong(number).writeShort(consumer.concurrency));
        }
        if (lane != null && consumer.worker != Subscription.NO_WORKER) {
            lane.extend(Numbers.WORKER, Unpooled.buffer().writeLong(number).writeLong(consumer.worker));
        }
    }

    private void forget(long consumer) {
        consumers.remove(consumer);
        peer.forget(consumer);
    }

    /**
     * Whether settlements may be sent to a queue. They may not after {@link #detach}, because the leader has then
     * requeued the deliveries.
     */
    private boolean maySettle(long queue) {
        return ledgers.containsKey(queue);
    }

    private void writeDeliveries(ByteBuf out, long queue, List<Delivery> deliveries) {
        DeliveryRuns runs = new DeliveryRuns();
        if (maySettle(queue)) {
            deliveries.forEach(delivery -> runs.add(queue, delivery));
        }
        runs.write(out);
    }

    Delivery delivery(ByteBuf in, boolean noAck) {
        return DeliveryCodec.read(in, noAck ? 0 : in.readInt(), reader);
    }

    private static IntSupplier readGrantedAttempts(ByteBuf in) {
        return Wire.readList(in, ByteBuf::readInt).iterator()::next;
    }

    // Reports from the leader's node.

    @Override
    public void expected() {
        link.awaitOpening(this);
    }

    @Override
    public void opened(Lane opened) {
        if (link.opened(this)) {
            lane = opened;

            opened.extend(Numbers.HELLO, Unpooled.copyInt(Numbers.PROTOCOL));
            consumers.forEach(this::sendLaterTerms);
            outbox.open(opened);
        } else {
            opened.close("the lane opened after its timeout");
        }
    }

    @Override
    public void writable() {
        outbox.goOn();
    }

    @Override
    public void received(ByteBuf message) {
        ByteBuf in = batches.receive(message);
        while (in.isReadable()) {
            Report report = Numbers.REPORTS.read(in);
            long subject = in.readLong();
            switch (report) {
                case OUTCOMES -> OutcomeRun.read(in, ledgers.get(subject));

                case CONGESTION -> link.onAlarm(Wire.readString(in));
                case ANSWER -> requests.complete(subject, in);
                case FIGURES -> peer.figures(subject, FiguresCodec.read(in));
                default -> toConsumer(report, subject, in);
            }
        }
    }

    @Override
    public boolean extended(int extension, ByteBuf content) {
        switch (extension) {
            case Numbers.RECEIVED -> publishes.received(content.readLong(), content.readLong());
            case Numbers.HELLO -> peer.laneOpened(loop);
            case Numbers.RESUMPTION_REQUEST -> peer.resumptionRequested(loop, content.readLong());
            case Numbers.ACTIVITY -> activityChanged(consumers.get(content.readLong()), content);
            default -> {
                return false;
            }
        }
        return true;
    }

    /** @param consumer null if it has left */
    private static void activityChanged(@Nullable Consumer consumer, ByteBuf in) {
        if (consumer != null) {
            consumer.subscriber.activityChanged(Numbers.ACTIVITIES.read(in));
        }
    }

    private void toConsumer(Report report, long number, ByteBuf in) {
        Consumer consumer = consumers.get(number);
        if (consumer == null) {
            throw new IllegalStateException("unknown consumer " + number);
        }
        Subscriber subscriber = consumer.subscriber;
        switch (report) {
            case SUBSCRIBED -> {
                ConsumeOutcome outcome = Numbers.CONSUME_OUTCOMES.read(in);
                consumer.accepted = outcome == ConsumeOutcome.ACCEPTED;
                if (!consumer.accepted) {
                    forget(number);
                }
                subscriber.subscribed(outcome);
            }
            case DELIVERY -> subscriber.delivered(delivery(in, consumer.noAck));
            case WANTS_CREDIT -> subscriber.wantsCredit();
            case CREDIT_RETURNED -> subscriber.creditReturned(in.readInt());
            case CREDIT_REQUIRED -> subscriber.creditRequired(in.readBoolean());
            case STANDBY -> peer.setStandby(number, in.readBoolean());
            case CANCELLED -> {
                forget(number);
                subscriber.cancelled(Numbers.CANCELLATIONS.read(in));
            }
            default -> throw new IllegalStateException("unexpected report for a consumer: " + report);
        }
    }

    /** Unanswered publishes, by queue. */
    Map<Long, QueueLag> lags() {
        if (!mayLag) {
            return Map.of();
        }
        Map<Long, QueueLag> lags = new HashMap<>();
        ledgers.forEach((queue, ledger) -> lags.put(queue, ledger.lag()));
        lags.values().removeIf(QueueLag.NONE::equals);
        mayLag = !lags.isEmpty();
        return lags;
    }

    QueueLag unreceived() {
        return publishes.unreceived();
    }

    // Closing.

    @Override
    public void closed(String reason) {
        link.lost();
        giveUp();
    }

    /** Fails all pending work as unreachable. */
    void giveUp() {
        isGivenUp = true;
        outbox.close();

        List<Consumer> served = new ArrayList<>(consumers.values());
        consumers.keySet().forEach(peer::forget);
        consumers.clear();
        requests.failAll("the leader's node is unreachable");
        for (Consumer consumer : served) {
            if (consumer.accepted) {
                consumer.subscriber.cancelled(Subscriber.Cancellation.QUEUE_UNREACHABLE);
            } else {
                consumer.subscriber.subscribed(ConsumeOutcome.QUEUE_UNREACHABLE);
            }
        }
    }
}
