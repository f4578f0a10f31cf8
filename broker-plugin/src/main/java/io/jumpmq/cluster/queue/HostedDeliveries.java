package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.ConsumerExit;
import io.jumpmq.broker.queue.Delivery;
import io.jumpmq.broker.queue.Fetched;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.broker.queue.QueueReply;
import io.jumpmq.broker.queue.QueueReply.Answered;
import io.jumpmq.broker.queue.Settlement;
import io.jumpmq.broker.queue.Subscription;
import io.jumpmq.broker.queue.UnackedDeliveries;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Who consumes from queues that run here on a loop of another node, and what that has got and not settled. */
final class HostedDeliveries {
    private record Held(QueuePort queue, Delivery delivery) {}

    /** Who leaves a queue, and what goes back to it. */
    private record Parting(List<Long> consumers, List<Delivery> deliveries) {
        Parting() {
            this(new ArrayList<>(), new ArrayList<>());
        }
    }

    private final Loop loop;
    private final Outbox outbox;
    private final DropCounters drops;
    private final MessageWriter writer = new MessageWriter();

    /** By the numbers that they have on the other node. */
    private final LongObjectMap<HostedConsumer> consumers = new LongObjectHashMap<>();

    private final UnackedDeliveries<Held> held = new UnackedDeliveries<>();

    /** Queues that got something back that was on its way to a consumer when it left. */
    private final Set<QueuePort> late = new HashSet<>();

    private boolean isOver;

    HostedDeliveries(Loop loop, Outbox outbox, DropCounters drops) {
        this.drops = drops;
        this.loop = loop;
        this.outbox = outbox;
    }

    // Consumers.

    void subscribe(QueuePort queue, ByteBuf in) {
        long number = in.readLong();
        Subscription terms = new Subscription(
                Wire.readString(in), in.readBoolean(), in.readBoolean(), in.readInt(), in.readBoolean(), in.readInt());
        consumers.put(number, new HostedConsumer(this, outbox, loop, queue, number, terms));
    }

    void forget(long consumer) {
        consumers.remove(consumer);
    }

    void credit(ByteBuf in) {
        HostedConsumer consumer = consumers.get(in.readLong());
        int count = in.readInt();
        boolean drain = in.readBoolean();
        if (consumer != null) {
            consumer.queue().credit(loop, consumer.queuesNumber(), count, drain);
        }
    }

    void requireCredit(ByteBuf in) {
        HostedConsumer consumer = consumers.get(in.readLong());
        boolean required = in.readBoolean();
        if (consumer != null) {
            consumer.queue().requireCredit(loop, consumer.queuesNumber(), required);
        }
    }

    void written(ByteBuf in) {
        HostedConsumer consumer = consumers.get(in.readLong());
        int bytes = in.readInt();
        if (consumer != null) {
            consumer.queue().written(loop, consumer.queuesNumber(), bytes);
        }
    }

    void unsubscribe(ByteBuf in) {
        long number = in.readLong();
        long question = in.readLong();
        HostedConsumer consumer = consumers.get(number);
        if (consumer == null) {
            outbox.answer(question);
            return;
        }
        consumer.queue().unsubscribe(loop, consumer.queuesNumber(), ended -> {
            forget(number);
            outbox.answer(question);
        });
    }

    /** Some leave, and what the other node has not settled comes back, in one step. */
    void close(QueuePort queue, ConsumerExit exit, ByteBuf in) {
        Parting parting = new Parting();
        for (int left = in.readInt(); left > 0; left--) {
            HostedConsumer consumer = consumers.remove(in.readLong());
            if (consumer != null) {
                consumer.leave();
                parting.consumers.add(consumer.queuesNumber());
            }
        }
        TagRuns.read(in, tag -> {
            Held delivery = held.take(tag);
            if (delivery != null) {
                parting.deliveries.add(delivery.delivery);
            }
        });
        long question = in.readLong();
        queue.close(loop, parting.consumers, parting.deliveries, exit, closed -> answerClosed(queue, question));
    }

    /** What had been on its way is back, too, when the queue answers once more. */
    private void answerClosed(QueuePort queue, long question) {
        if (late.remove(queue)) {
            queue.close(loop, List.of(), List.of(), ConsumerExit.LEFT, closed -> answerClosed(queue, question));
        } else {
            outbox.answer(question);
        }
    }

    /** A delivery arrives after its consumer has left. */
    void returnLate(QueuePort queue, Delivery delivery, boolean noAck) {
        if (noAck) {
            drops.count(DropReason.CONSUMER_GONE, queue, 1);
        } else {
            queue.settle(loop, Settlement.RELEASE, delivery);
            late.add(queue);
        }
    }

    // Deliveries.

    void get(QueuePort queue, ByteBuf in) {
        boolean noAck = in.readBoolean();
        long question = in.readLong();
        queue.get(loop, noAck, reply -> onFetched(queue, noAck, question, reply));
    }

    private void onFetched(QueuePort queue, boolean noAck, long question, QueueReply<Fetched> reply) {
        if (isOver) {
            if (reply instanceof Answered<Fetched> answered && answered.value().delivery() != null) {
                returnLate(queue, answered.value().delivery(), noAck);
            }
            return;
        }
        outbox.answer(question, reply, (out, fetched) -> {
            out.writeInt(fetched.left());
            out.writeBoolean(fetched.delivery() != null);
            if (fetched.delivery() != null) {
                write(out, queue, fetched.delivery(), noAck);
            }
        });
    }

    /** Writes a message that is handed out, and keeps it until it is settled. */
    void write(ByteBuf out, QueuePort queue, Delivery delivery, boolean noAck) {
        if (!noAck) {
            held.add(new Held(queue, delivery));
        }
        out.writeLong(delivery.position());
        out.writeByte(Math.min(delivery.acquiredCount(), Byte.MAX_VALUE));
        out.writeInt(delivery.deliveryCount());
        writer.write(out, delivery.message());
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
        Map<QueuePort, List<Delivery>> returns = new LinkedHashMap<>();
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

    /** The other node cannot be reached any more: its consumers leave, and what they had is delivered again. */
    void takeBack() {
        isOver = true;
        Map<QueuePort, Parting> partings = new LinkedHashMap<>();
        for (HostedConsumer consumer : consumers.values()) {
            consumer.leave();
            partings.computeIfAbsent(consumer.queue(), unused -> new Parting())
                    .consumers
                    .add(consumer.queuesNumber());
        }
        held.takeUpTo(
                held.nextTag() - 1,
                (tag, delivery) -> partings.computeIfAbsent(delivery.queue, unused -> new Parting())
                        .deliveries
                        .add(delivery.delivery));
        consumers.clear();
        partings.forEach((queue, parting) ->
                queue.close(loop, parting.consumers, parting.deliveries, ConsumerExit.INTERRUPTED, closed -> {}));
    }
}
