package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueReply.Answered;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** The consumers and unsettled deliveries that one remote origin has at this node's leaders. */
final class HostedDeliveries {
    private record Held(LeaderPort queue, Delivery delivery) {}

    private final Loop loop;
    private final Outbox outbox;
    private final DropCounters drops;
    /** Stands for the message of a claimed delivery, of which its queue reads only position and attempt. */
    private final Supplier<Message> stub;

    private final MessageWriter writer = new MessageWriter();

    /** By their numbers at the origin. */
    private final LongObjectMap<HostedConsumer> consumers = new LongObjectHashMap<>();

    private final UnackedDeliveries<Held> held = new UnackedDeliveries<>();

    /** Leaders to which a delivery was returned because its consumer had already left. */
    private final Set<LeaderPort> late = new HashSet<>();

    /** The leaders that have not answered a resumption yet. */
    private final List<LeaderPort> resuming = new ArrayList<>();

    private boolean isOver;
    private boolean isStandbyCheckScheduled;

    HostedDeliveries(Loop loop, Outbox outbox, DropCounters drops, List<MessageFormat> formats) {
        this.stub = () -> formats.get(0).message("", new byte[0], MessageProperties.NONE, new byte[0]);
        this.drops = drops;
        this.loop = loop;
        this.outbox = outbox;
    }

    // Consumers.

    void subscribe(LeaderPort queue, ByteBuf in) {
        long number = in.readLong();
        Subscription terms = ResumptionCodec.readTerms(in);
        HostedConsumer consumer = new HostedConsumer(this, outbox, queue, number, terms);
        consumer.register(queue.subscribe(loop, terms, consumer));
        host(consumer);
    }

    private void host(HostedConsumer consumer) {
        consumers.put(consumer.number(), consumer);
        if (consumer.isMember()) {
            watchStandbys();
        }
    }

    private void watchStandbys() {
        if (!isStandbyCheckScheduled) {
            isStandbyCheckScheduled = true;
            loop.schedule(this::reportStandbys, WatchedFigures.INTERVAL_MILLIS);
        }
    }

    /** Only operators see the standby state, so polling is enough. */
    private void reportStandbys() {
        isStandbyCheckScheduled = false;
        for (HostedConsumer consumer : consumers.values()) {
            if (consumer.isMember()) {
                consumer.reportStandby();
                watchStandbys();
            }
        }
    }

    List<LeaderPort> resuming() {
        return resuming;
    }

    /**
     * @param suspended what the origin left at this leader when its last lane broke
     * @param ifClosed receives what the origin has at the leader, if this lane closes before the answer
     */
    void resume(ResumptionCodec.Received received, Parting suspended, long requestId, Receiver<Parting> ifClosed) {
        LeaderPort leader = suspended.leader;
        List<HostedConsumer> hosted = new ArrayList<>();
        List<Resumption.Consumer> resumed = new ArrayList<>();
        for (ResumptionCodec.ReceivedConsumer one : received.consumers()) {
            HostedConsumer consumer = new HostedConsumer(this, outbox, leader, one.number(), one.terms());
            consumer.identity = new Parting.Identity(one.terms(), one.subscribedMillis());
            long replaces = suspended.consumers.getOrDefault(
                    one.replaces(), suspended.resumed.getOrDefault(consumer.identity, 0L));
            hosted.add(consumer);
            resumed.add(new Resumption.Consumer(
                    one.terms(), consumer, one.servedEpoch(), one.subscribedMillis(), replaces));
        }
        Resumption.Replaced replaced =
                new Resumption.Replaced(List.copyOf(suspended.consumers.values()), suspended.deliveries, null);
        Resumption resumption =
                new Resumption(received.origin(), received.resendFrom(), resumed, received.claims(), replaced);
        resuming.add(leader);
        leader.resume(loop, resumption, reply -> {
            resuming.remove(leader);
            if (reply instanceof Answered<Resumed> answered) {
                onResumed(leader, hosted, received.claims(), answered.value());
            } else if (!suspended.consumers.isEmpty() || !suspended.deliveries.isEmpty()) {
                suspended.release(loop);
            }
            if (isOver) {
                ifClosed.receive(takeBack().stream().findAny().orElseGet(() -> new Parting(leader)));
            }
            outbox.answer(requestId, reply, ResumptionCodec::write);
        });
    }

    private void onResumed(
            LeaderPort leader, List<HostedConsumer> hosted, List<Resumption.Claim> claims, Resumed answer) {
        for (int i = 0; i < hosted.size(); i++) {
            HostedConsumer consumer = hosted.get(i);
            consumer.register(answer.consumers().get(i));
            if (consumer.numberAtLeader() != Resumed.REFUSED) {
                host(consumer);
            }
        }
        Message message = stub.get();
        for (int i = 0; i < claims.size(); i++) {
            int attempt = answer.attempts().get(i);
            if (Resumed.isGranted(attempt)) {
                held.add(new Held(leader, new Delivery(message, claims.get(i).position(), attempt, 0, 0)));
            }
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
        TagRuns.read(in, tag -> {
            Held delivery = held.take(tag);
            if (delivery != null) {
                add(partings, delivery);
            }
        });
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

    private static void add(Map<LeaderPort, Parting> partings, Held delivery) {
        partings.computeIfAbsent(delivery.queue, Parting::new).deliveries.add(delivery.delivery);
    }

    /** Answers only after the leader has also requeued the deliveries that were in flight. */
    private void answerClosed(LeaderPort queue, long requestId) {
        if (late.remove(queue)) {
            queue.close(loop, List.of(), List.of(), ConsumerExit.LEFT, closed -> answerClosed(queue, requestId));
        } else {
            outbox.answer(requestId);
        }
    }

    /** A delivery arrives after its consumer has left. */
    void returnLate(LeaderPort queue, Delivery delivery, boolean noAck) {
        if (noAck) {
            drops.count(DropReason.CONSUMER_GONE, queue, 1);
        } else {
            queue.settle(loop, Settlement.RELEASE, delivery);
            late.add(queue);
        }
    }

    // Deliveries.

    void get(LeaderPort queue, ByteBuf in) {
        boolean noAck = in.readBoolean();
        long requestId = in.readLong();
        queue.get(loop, noAck, reply -> onFetched(queue, noAck, requestId, reply));
    }

    private void onFetched(LeaderPort queue, boolean noAck, long requestId, QueueReply<Fetched> reply) {
        if (isOver) {
            if (reply instanceof Answered<Fetched> answered && answered.value().delivery() != null) {
                returnLate(queue, answered.value().delivery(), noAck);
            }
            return;
        }
        outbox.answer(requestId, reply, (out, fetched) -> {
            out.writeInt(fetched.left());
            out.writeBoolean(fetched.delivery() != null);
            if (fetched.delivery() != null) {
                write(out, queue, fetched.delivery(), noAck);
            }
        });
    }

    /** Writes a delivery, and records it until it is settled. */
    void write(ByteBuf out, LeaderPort queue, Delivery delivery, boolean noAck) {
        if (!noAck) {
            held.add(new Held(queue, delivery));
        }
        DeliveryCodec.write(out, delivery, outbox.speaksVersion3(), writer);
    }

    void endTurn() {
        writer.endTurn();
    }

    void annotate(long tag, MessageHeader header) {
        Held delivery = held.take(tag);
        if (delivery != null) {
            held.putBack(tag, delivery);
            delivery.queue.annotate(loop, delivery.delivery, header);
        }
    }

    void settle(ByteBuf in) {
        Settlement how = Numbers.SETTLEMENTS.read(in);
        if (how == Settlement.ACK) {
            TagRuns.read(in, this::acknowledge);
            return;
        }
        Map<LeaderPort, List<Delivery>> returns = new LinkedHashMap<>();
        TagRuns.read(in, tag -> {
            Held delivery = held.take(tag);
            if (delivery != null) {
                if (how == Settlement.DEFER) {
                    held.putBack(tag, delivery);
                }
                returns.computeIfAbsent(delivery.queue, unused -> new ArrayList<>())
                        .add(delivery.delivery);
            }
        });
        returns.forEach((queue, deliveries) -> queue.settle(loop, how, deliveries));
    }

    private void acknowledge(long tag) {
        Held delivery = held.take(tag);
        if (delivery != null) {
            delivery.queue.settle(loop, Settlement.ACK, delivery.delivery);
        }
    }

    /** The lane has closed. Returns its consumers and unsettled deliveries, by leader. */
    Collection<Parting> takeBack() {
        isOver = true;
        Map<LeaderPort, Parting> partings = new LinkedHashMap<>();
        consumers.values().forEach(consumer -> add(partings, consumer));
        consumers.clear();
        held.takeUpTo(held.nextTag() - 1, (tag, delivery) -> add(partings, delivery));
        return partings.values();
    }
}
