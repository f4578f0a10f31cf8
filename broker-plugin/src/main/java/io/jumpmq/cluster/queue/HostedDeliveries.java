package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueReply.Answered;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves one remote origin's consumers and gets, and passes its settlements to this node's leaders. */
final class HostedDeliveries {

    private final Loop loop;
    private final Outbox outbox;
    private final DropCounters drops;
    /**
     * Stands in for the message in the deliveries that are passed with a settlement. A leader reads only their
     * positions and attempt numbers.
     */
    private final Message stub;

    private final MessageWriter writer = new MessageWriter();

    /** The consumers, by their numbers at the origin. */
    private final LongObjectMap<HostedConsumer> consumers = new LongObjectHashMap<>();

    /** The {@link Numbers#CONCURRENCY} of each consumer that is not registered yet, by its number at the origin. */
    private final Map<Long, Integer> concurrencies = new HashMap<>();

    /** The same for their workers. */
    private final Map<Long, Long> workers = new HashMap<>();

    /** The origin's attachments, by the id under which this node's store keeps each queue. */
    private final LongObjectMap<HostedAttachment> attachments = new LongObjectHashMap<>();

    /** The leaders to which a delivery was returned because it arrived here after its consumer had left. */
    private final Set<LeaderPort> late = new HashSet<>();

    /** The leaders that have not answered a resumption yet, by the id of its request. */
    private final Map<Long, LeaderPort> resuming = new LinkedHashMap<>();

    private boolean isOver;
    private boolean isStandbyCheckScheduled;

    HostedDeliveries(Loop loop, Outbox outbox, DropCounters drops, List<MessageFormat> formats) {
        this.stub = formats.get(0).message("", new byte[0], MessageProperties.NONE, new byte[0]);
        this.drops = drops;
        this.loop = loop;
        this.outbox = outbox;
    }

    // Attachments.

    HostedAttachment attach(long id, LeaderPort leader) {
        HostedAttachment attachment = new HostedAttachment(leader);
        attachments.put(id, attachment);
        return attachment;
    }

    void detach(long id) {
        HostedAttachment attachment = attachments.remove(id);
        if (attachment != null) {
            attachment.isDetached = true;
            release(attachment);
        }
    }

    /**
     * Closes a detached origin's resumed consumers and requeues its deliveries. The origin must not settle them any
     * more, because a later leader on this node may give their attempt numbers to other deliveries.
     */
    private void release(HostedAttachment attachment) {
        Map<LeaderPort, Parting> partings = new HashMap<>();
        for (HostedConsumer consumer : attachment.resumed) {
            if (consumers.remove(consumer.number()) != null) {
                add(partings, consumer);
            }
        }
        attachment.takeBack(partings);
        partings.values().forEach(parting -> parting.release(loop));
    }

    // Consumers.

    /** Keeps a consumer's concurrency for the subscription or resumption that follows. */
    void expectConsumer(long number, int concurrency) {
        concurrencies.put(number, concurrency);
    }

    /** Keeps a consumer's worker for the subscription or resumption that follows. */
    void expectWorker(long number, long worker) {
        workers.put(number, worker);
    }

    /** Adds the concurrency and the worker that the origin has sent ahead of a consumer's other terms, and forgets them. */
    private Subscription completeTerms(long number, Subscription terms) {
        Integer concurrency = concurrencies.remove(number);
        Long worker = workers.remove(number);
        return new Subscription(
                terms.tag(),
                terms.noAck(),
                terms.exclusive(),
                terms.prefetch(),
                terms.needsCredit(),
                terms.priority(),
                concurrency == null ? terms.member() : terms.member().withConcurrency(concurrency),
                worker == null ? Subscription.NO_WORKER : worker);
    }

    void subscribe(long id, LeaderPort queue, ByteBuf in) {
        long number = in.readLong();
        Subscription terms = completeTerms(number, ResumptionCodec.readTerms(in));
        HostedConsumer consumer = new HostedConsumer(this, outbox, queue, attachments.get(id), number, terms);
        consumer.register(queue.subscribe(loop, terms, consumer));
        host(consumer);
    }

    private void host(HostedConsumer consumer) {
        consumers.put(consumer.number(), consumer);
        if (consumer.mayStandBy()) {
            watchStandbys();
        }
    }

    private void watchStandbys() {
        if (!isStandbyCheckScheduled) {
            isStandbyCheckScheduled = true;
            loop.schedule(this::reportStandbys, WatchedFigures.INTERVAL_MILLIS);
        }
    }

    /** Reports which consumers have entered or left standby. Only operators see that state, so polling is enough. */
    private void reportStandbys() {
        isStandbyCheckScheduled = false;
        for (HostedConsumer consumer : consumers.values()) {
            if (consumer.mayStandBy()) {
                consumer.reportStandby();
                watchStandbys();
            }
        }
    }

    Collection<LeaderPort> resuming() {
        return resuming.values();
    }

    /**
     * Passes an origin's resumption to the leader, and sends back the answer.
     *
     * @param loops see {@link Resumption#loops}
     * @param suspended the consumers and deliveries that the origin left at this leader when its last lane broke
     * @param ifClosed receives the origin's consumers and deliveries, if this lane closes before the answer
     */
    void resume(
            ResumptionCodec.Received received,
            BitSet loops,
            HostedAttachment attachment,
            Parting suspended,
            long requestId,
            Receiver<Parting> ifClosed) {
        LeaderPort leader = suspended.leader;
        List<HostedConsumer> hosted = new ArrayList<>();
        List<Resumption.Consumer> resumed = new ArrayList<>();
        for (ResumptionCodec.ReceivedConsumer one : received.consumers()) {
            Subscription terms = completeTerms(one.number(), one.terms());
            HostedConsumer consumer = new HostedConsumer(this, outbox, leader, attachment, one.number(), terms);
            consumer.identity = new Parting.Identity(terms, one.subscribedMillis());
            long replaces = suspended.consumers.getOrDefault(
                    one.replaces(), suspended.resumed.getOrDefault(consumer.identity, 0L));
            hosted.add(consumer);
            resumed.add(new Resumption.Consumer(terms, consumer, one.servedEpoch(), one.subscribedMillis(), replaces));
        }
        Resumption.Replaced replaced = new Resumption.Replaced(
                List.copyOf(suspended.consumers.values()), suspended.deliveries, suspended.holder);
        Resumption resumption =
                new Resumption(received.origin(), loops, received.resendFrom(), resumed, received.claims(), replaced);
        resuming.put(requestId, leader);
        leader.resume(loop, resumption, reply -> {
            resuming.remove(requestId);
            if (reply instanceof Answered<Resumed> answered) {
                onResumed(attachment, hosted, received.claims(), answered.value());
            } else if (!suspended.isEmpty()) {
                suspended.release(loop);
            }
            if (isOver) {
                ifClosed.receive(takeBack().stream().findAny().orElseGet(() -> new Parting(leader)));
            }
            outbox.answer(requestId, reply, this::write);
        });
    }

    private void write(ByteBuf out, Resumed answer) {
        Wire.writeList(
                out, answer.attempts().stream().filter(Resumed::isGranted).toList(), ByteBuf::writeInt);
        ResumptionCodec.write(out, answer);
    }

    private void onResumed(
            HostedAttachment attachment, List<HostedConsumer> hosted, List<Resumption.Claim> claims, Resumed answer) {
        for (int i = 0; i < hosted.size(); i++) {
            HostedConsumer consumer = hosted.get(i);
            consumer.register(answer.consumers().get(i));
            if (consumer.numberAtLeader() != Resumed.REFUSED) {
                host(consumer);
            }
        }
        List<Delivery> granted = new ArrayList<>();
        for (int i = 0; i < claims.size(); i++) {
            int attempt = answer.attempts().get(i);
            if (Resumed.isGranted(attempt)) {
                granted.add(new Delivery(stub, claims.get(i).position(), attempt, 0, 0));
            }
        }
        attachment.resumed.addAll(hosted);
        attachment.assign(loop, granted);
        if (attachment.isDetached) {
            release(attachment);
        }
    }

    void forget(long consumer) {
        consumers.remove(consumer);
    }

    void credit(ByteBuf in) {
        HostedConsumer consumer = consumers.get(in.readLong());
        int count = in.readInt();
        boolean drain = in.readBoolean();
        if (consumer != null) {
            consumer.queue().credit(loop, consumer.numberAtLeader(), count, drain);
        }
    }

    void requireCredit(ByteBuf in) {
        HostedConsumer consumer = consumers.get(in.readLong());
        boolean required = in.readBoolean();
        if (consumer != null) {
            consumer.queue().requireCredit(loop, consumer.numberAtLeader(), required);
        }
    }

    void setPrefetch(ByteBuf in) {
        HostedConsumer consumer = consumers.get(in.readLong());
        int prefetch = in.readInt();
        if (consumer != null) {
            consumer.queue().setPrefetch(loop, consumer.numberAtLeader(), prefetch);
        }
    }

    void reportProgress(ByteBuf in) {
        HostedConsumer consumer = consumers.get(in.readLong());
        ChannelProgress progress = new ChannelProgress(Numbers.TURNS.read(in), in.readLong());
        if (consumer != null) {
            consumer.queue().reportProgress(loop, consumer.numberAtLeader(), progress);
        }
    }

    void written(ByteBuf in) {
        HostedConsumer consumer = consumers.get(in.readLong());
        int bytes = in.readInt();
        if (consumer != null) {
            consumer.queue().written(loop, consumer.numberAtLeader(), bytes);
        }
    }

    void unsubscribe(ByteBuf in) {
        long number = in.readLong();
        long requestId = in.readLong();
        HostedConsumer consumer = consumers.get(number);
        if (consumer == null) {
            outbox.answer(requestId);
            return;
        }
        consumer.queue().unsubscribe(loop, consumer.numberAtLeader(), ended -> {
            forget(number);
            outbox.answer(requestId);
        });
    }

    /** Closes consumers and requeues their unsettled deliveries, in one step. */
    void close(LeaderPort queue, ConsumerExit exit, ByteBuf in) {
        Parting parting = new Parting(queue);
        Map<LeaderPort, Parting> partings = new LinkedHashMap<>(Map.of(queue, parting));
        for (int left = in.readInt(); left > 0; left--) {
            HostedConsumer consumer = consumers.remove(in.readLong());
            if (consumer != null) {
                add(partings, consumer);
            }
        }
        read(in, addTo(partings));
        long requestId = in.readLong();
        partings.remove(queue);
        partings.values().forEach(atFormerLeader -> atFormerLeader.close(loop, exit, closed -> {}));
        parting.close(loop, exit, closed -> answerClosed(queue, requestId));
    }

    private static void add(Map<LeaderPort, Parting> partings, HostedConsumer consumer) {
        consumer.leave();
        Parting parting = partings.computeIfAbsent(consumer.queue(), Parting::new);
        parting.consumers.put(consumer.number(), consumer.numberAtLeader());
        if (consumer.identity != null) {
            parting.resumed.putIfAbsent(consumer.identity, consumer.numberAtLeader());
        }
    }

    private static BiConsumer<LeaderPort, Delivery> addTo(Map<LeaderPort, Parting> partings) {
        return (queue, delivery) ->
                partings.computeIfAbsent(queue, Parting::new).deliveries.add(delivery);
    }

    /** Answers a request to close consumers, once the leader has also requeued the deliveries that were in flight. */
    private void answerClosed(LeaderPort queue, long requestId) {
        if (late.remove(queue)) {
            queue.close(loop, List.of(), List.of(), ConsumerExit.LEFT, closed -> answerClosed(queue, requestId));
        } else {
            outbox.answer(requestId);
        }
    }

    /** Requeues a delivery that arrives after its consumer has left, or counts it as dropped in auto-ack mode. */
    void returnLate(LeaderPort queue, Delivery delivery, boolean noAck) {
        if (noAck) {
            drops.count(DropReason.CONSUMER_GONE, queue, 1);
        } else {
            queue.settle(loop, Settlement.RELEASE, delivery);
            late.add(queue);
        }
    }

    // Deliveries.

    void get(long id, LeaderPort queue, ByteBuf in) {
        boolean noAck = in.readBoolean();
        long requestId = in.readLong();
        HostedAttachment attachment = attachments.get(id);
        queue.get(loop, noAck, reply -> onFetched(queue, attachment, noAck, requestId, reply));
    }

    private void onFetched(
            LeaderPort queue,
            @Nullable HostedAttachment attachment,
            boolean noAck,
            long requestId,
            QueueReply<Fetched> reply) {
        if (isOver || (attachment != null && attachment.isDetached)) {
            if (reply instanceof Answered<Fetched> answered && answered.value().delivery() != null) {
                returnLate(queue, answered.value().delivery(), noAck);
            }
            outbox.answer(requestId, new QueueReply.Unreachable<>(), (out, none) -> {});
            return;
        }
        outbox.answer(requestId, reply, (out, fetched) -> {
            out.writeInt(fetched.left());
            out.writeBoolean(fetched.delivery() != null);
            if (fetched.delivery() != null) {
                write(out, attachment, fetched.delivery(), noAck);
                if (attachment != null && !noAck) {
                    attachment.assign(loop, List.of(fetched.delivery()));
                }
            }
        });
    }

    void write(ByteBuf out, @Nullable HostedAttachment attachment, Delivery delivery, boolean noAck) {
        if (!noAck) {
            Objects.requireNonNull(attachment).hasDeliveries = true;
            out.writeInt(delivery.attempt());
        }
        DeliveryCodec.write(out, delivery, writer);
    }

    /** Reads the list of deliveries in a request. */
    private void read(ByteBuf in, BiConsumer<LeaderPort, Delivery> visitor) {
        DeliveryRuns.read(
                in,
                (queue, position, attempt) -> visitor.accept(
                        Objects.requireNonNull(attachments.get(queue), "a settlement without a resumption").leader,
                        new Delivery(stub, position, attempt, 0, 0)));
    }

    void endRound() {
        writer.endRound();
    }

    void annotate(ByteBuf in, Function<ByteBuf, Message> messages) {
        Map<LeaderPort, Delivery> named = new HashMap<>();
        read(in, named::put);
        MessageHeader header = messages.apply(in).header();
        named.forEach((queue, delivery) -> queue.annotate(loop, delivery, header));
    }

    void request(ByteBuf in) {
        Map<LeaderPort, Delivery> named = new HashMap<>();
        read(in, named::put);
        DeliveryRequest request = new DeliveryRequest(Numbers.VERBS.read(in), in.readLong());
        long requestId = in.readLong();
        Receiver<QueueReply<DeliveryRequest.Outcome>> answer =
                reply -> outbox.answer(requestId, reply, Numbers.REQUEST_OUTCOMES::write);
        if (named.isEmpty()) {
            answer.receive(new Answered<>(DeliveryRequest.Outcome.NOT_HELD));
        }
        named.forEach((queue, delivery) -> queue.request(loop, delivery, request, answer));
    }

    void settle(ByteBuf in) {
        Settlement how = Numbers.SETTLEMENTS.read(in);
        if (how == Settlement.ACK) {
            read(in, (queue, delivery) -> queue.settle(loop, how, delivery));
            return;
        }
        Map<LeaderPort, Parting> byLeader = new LinkedHashMap<>();
        read(in, addTo(byLeader));
        byLeader.forEach((queue, settled) -> queue.settle(loop, how, settled.deliveries));
    }

    /** Removes and returns all consumers and unsettled deliveries, grouped by leader, because the lane has closed. */
    Collection<Parting> takeBack() {
        isOver = true;
        Map<LeaderPort, Parting> partings = new LinkedHashMap<>();
        consumers.values().forEach(consumer -> add(partings, consumer));
        consumers.clear();
        attachments.values().forEach(attachment -> attachment.takeBack(partings));
        return partings.values();
    }
}
