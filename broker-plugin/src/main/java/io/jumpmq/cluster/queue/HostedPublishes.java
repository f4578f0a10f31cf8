package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.queue.port.ConfirmWindow;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.metrics.DropReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * What a loop of another node publishes to queues that run here. It is told when a turn ends how much has been taken over, which is its room for more,
 * and up to where everything is safe. While this node can take no more, or not for long, nothing counts as taken over.
 */
final class HostedPublishes implements ConfirmWindow.Output {
    /** So much later it is looked again whether this node can take more. */
    private static final int CONGESTED_MILLIS = 20;

    private final Broker broker;
    private final String node;
    private final Loop loop;
    private final Outbox outbox;
    private final MessageReader reader;
    private final RouteCheck routes;
    private final ConfirmWindow window = new ConfirmWindow();
    private final Publication.Settlement settlement = this::onSettled;
    /** The outcomes that are not acceptances, until they are sent. */
    private final Map<Long, PublishOutcome> failures = new HashMap<>();

    /** Queues whose publishers were told to pause, by their ids. */
    private final Map<Long, QueuePort> throttled = new HashMap<>();

    private long receivedNumber;
    private long receivedBytes;
    private long toldReceivedBytes;
    private long takenBytes;
    private long toldTakenBytes;
    private long toldSafe;
    private String toldAlarm = "";
    private boolean looksAgain;

    HostedPublishes(Broker broker, String node, Loop loop, Outbox outbox, List<MessageFormat> formats) {
        this.broker = broker;
        this.node = node;
        this.loop = loop;
        this.outbox = outbox;
        this.reader = new MessageReader(formats);
        this.routes = new RouteCheck(broker);
    }

    RouteCheck routes() {
        return routes;
    }

    void publish(long id, QueuePort queue, ByteBuf in) {
        int start = in.readerIndex();
        int awaited = in.readUnsignedByte();
        publish(id, queue, reader.read(in), awaited, nextNumber(), in.readerIndex() - start);
    }

    /** Reads a message that has to wait for its queue. What this answers publishes it; until then, it takes room. */
    Runnable defer(long id, Supplier<QueuePort> queue, ByteBuf in) {
        int start = in.readerIndex();
        int awaited = in.readUnsignedByte();
        Message message = reader.read(in);
        long number = nextNumber();
        int bytes = in.readerIndex() - start;
        return () -> publish(id, queue.get(), message, awaited, number, bytes);
    }

    /** @param origin the one that has resumed over this lane */
    void publishNumbered(long id, LeaderPort leader, long origin, ByteBuf in) {
        int start = in.readerIndex();
        long number = in.readLong();
        boolean resent = in.readBoolean();
        int awaited = in.readUnsignedByte();
        Publication publication = publication(reader.read(in), nextNumber(), awaited);
        count(id, leader, in.readerIndex() - start);
        // Only the leader knows whether an earlier attempt arrived; if so, a refusal would put a copy in another queue.
        boolean isStale = routes.refuses(id, leader, publication.message());
        leader.publish(loop, new NumberedPublish(origin, number, resent, isStale, publication));
        outbox.wake();
    }

    private Publication publication(Message message, long number, int awaited) {
        boolean retriesRefusal = awaited == Awaited.RETRIES_REFUSAL;
        return new Publication(message, number, Awaited.unconfirmed(awaited), retriesRefusal, 1, loop, settlement);
    }

    private void count(long id, QueuePort queue, int bytes) {
        if (queue.isThrottled() && throttled.put(id, queue) == null) {
            tellThrottle(id, true);
        }
        receivedBytes += bytes;
    }

    private void publish(long id, QueuePort queue, Message message, int awaited, long number, int bytes) {
        count(id, queue, bytes);
        if (awaited != Awaited.NOT) {
            Publication publication = publication(message, number, awaited);
            if (routes.refuses(id, queue, message)) {
                onSettled(publication, PublishOutcome.STALE);
            } else {
                queue.publish(loop, publication);
            }
        } else {
            queue.publish(loop, message);
            window.settle(number, true);
        }
        outbox.wake();
    }

    /** Publishes a message that a node of an earlier version moves here. It gets a new position and expiry. */
    void take(QueuePort queue, ByteBuf in) {
        int start = in.readerIndex();
        in.skipBytes(3 * Long.BYTES + 2 * Integer.BYTES);
        Message message = reader.read(in);
        receivedBytes += in.readerIndex() - start;
        queue.publish(loop, new Publication(message, nextNumber(), 1, loop, settlement));
        outbox.wake();
    }

    /** Somebody here waits for it, or did. */
    void reply(ByteBuf in) {
        if (!broker.replies().deliverHere(loop, read(in))) {
            broker.counters().drops().count(DropReason.REPLY_UNDELIVERABLE, "node " + node, 1);
        }
        outbox.wake();
    }

    /** Reads a message that is not published. */
    Message read(ByteBuf in) {
        int start = in.readerIndex();
        Message message = reader.read(in);
        receivedBytes += in.readerIndex() - start;
        return message;
    }

    /** Whether somebody here waits for replies at an address. */
    void isAwaited(ByteBuf in) {
        String address = Wire.readString(in);
        boolean isAwaited = broker.replies().isOpen(address);
        outbox.answer(in.readLong(), new QueueReply.Answered<>(isAwaited), ByteBuf::writeBoolean);
    }

    private long nextNumber() {
        receivedNumber = window.open();
        return receivedNumber;
    }

    private void tellHave() {
        if (takenBytes != toldTakenBytes || window.oldest() - 1 != toldSafe) {
            toldTakenBytes = takenBytes;
            toldSafe = window.oldest() - 1;
            outbox.begin(Report.HAVE, toldSafe).writeLong(takenBytes);
            outbox.end();
        }
        if (receivedBytes != toldReceivedBytes) {
            toldReceivedBytes = receivedBytes;
            outbox.extend(Numbers.RECEIVED, Unpooled.copyLong(receivedNumber, receivedBytes));
        }
    }

    private void onSettled(Publication publication, PublishOutcome outcome) {
        long number = publication.sequenceNumber();
        if (outcome != PublishOutcome.ACCEPTED) { // The sender's catalog tells whether a queue was deleted.
            failures.put(number, outcome == PublishOutcome.DELETED ? PublishOutcome.UNREACHABLE : outcome);
        }
        window.settle(number, outcome == PublishOutcome.ACCEPTED);
        outbox.wake();
    }

    /** When a turn ends. */
    void writeAnswers() {
        window.flush(this);
        Congestion congestion = broker.backpressure().congestion();
        if (congestion == Congestion.NONE) {
            takenBytes = receivedBytes;
        }
        tellHave();
        tell(congestion.isAlarm() ? congestion.reason() + " on node " + node : "");
        throttled.entrySet().removeIf(queue -> {
            boolean isOver = !queue.getValue().isThrottled();
            if (isOver) {
                tellThrottle(queue.getKey(), false);
            }
            return isOver;
        });
        if (!looksAgain && (takenBytes != receivedBytes || !toldAlarm.isEmpty() || !throttled.isEmpty())) {
            looksAgain = true;
            loop.schedule(this::lookAgain, CONGESTED_MILLIS);
        }
    }

    private void tellThrottle(long queue, boolean on) {
        outbox.begin(Report.THROTTLE, queue).writeBoolean(on);
        outbox.end();
    }

    private void lookAgain() {
        looksAgain = false;
        outbox.wake();
    }

    private void tell(String alarm) {
        if (!alarm.equals(toldAlarm)) {
            toldAlarm = alarm;
            Wire.writeString(outbox.begin(Report.CONGESTION, 0), alarm);
            outbox.end();
        }
    }

    /** Those before the oldest that is open are told together. */
    @Override
    public void ack(long number, boolean multiple) {
        if (number > window.oldest()) {
            tell(number, PublishOutcome.ACCEPTED);
        }
    }

    @Override
    public void nack(long number) {
        tell(number, Objects.requireNonNull(failures.remove(number)));
    }

    private void tell(long number, PublishOutcome outcome) {
        Numbers.PUBLISH_OUTCOMES.write(outbox.begin(Report.OUTCOME, number), outcome);
        outbox.end();
    }
}
