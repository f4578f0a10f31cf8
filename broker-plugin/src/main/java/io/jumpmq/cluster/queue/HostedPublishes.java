package io.jumpmq.cluster.queue;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.metrics.DropReason;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Passes a remote origin's publishes to this node's leaders, and reports their outcomes in batches. A batch is sent at
 * the {@linkplain Loop#atRoundEnd end of a round}: when the event loop has no more input, or has polled its sockets a
 * few times.
 */
final class HostedPublishes {

    private final Broker broker;
    private final String node;
    private final Loop loop;
    private final Outbox outbox;
    private final MessageReader reader;
    private final RouteCheck routes;
    private final Signal.Watch alarmWatch;

    /**
     * The outcomes to report for each queue at which the origin has resumed, by the id under which this node's store
     * keeps the queue.
     */
    private final LongObjectMap<OutcomeRun> outcomes = new LongObjectHashMap<>();

    private final List<OutcomeRun> unflushed = new ArrayList<>();

    private long receivedNumber;
    private long receivedBytes;
    private long reportedBytes;
    private String reportedAlarm = "";

    HostedPublishes(Broker broker, String node, Loop loop, Outbox outbox, List<MessageFormat> formats) {
        this.broker = broker;
        this.node = node;
        this.loop = loop;
        this.outbox = outbox;
        this.alarmWatch = broker.backpressure().alarmChanges().watch(loop, outbox::wake);
        this.reader = new MessageReader(formats);
        this.routes = new RouteCheck(broker);
    }

    void attach(long id) {
        outcomes.put(id, new OutcomeRun(id, outbox, unflushed));
    }

    void detach(long id) {
        OutcomeRun run = outcomes.remove(id);
        if (run != null) {
            run.close();
        }
    }

    /**
     * Reads a publish and passes it to the leader.
     *
     * @param origin the id of the origin that has resumed over this lane
     */
    void enqueue(long id, LeaderPort leader, long origin, ByteBuf in) {
        OutcomeRun answers = Objects.requireNonNull(outcomes.get(id), "a publish without a resumption");
        int start = in.readerIndex();
        NumberedPublish publish = PublishCodec.read(in, origin, reader, loop, answers);
        receivedNumber++;
        receivedBytes += in.readerIndex() - start;
        outbox.wake();
        // A publish that a router routed by outdated bindings is not refused here, but only marked as stale. The leader
        // decides, because only it knows whether it already has the message from an earlier attempt. In that case a
        // refusal would make the router send a duplicate to another queue.
        leader.publish(loop, routes.refuses(id, leader, publish.publication()) ? publish.asStale() : publish);
    }

    /** Delivers a direct reply to its consumer. */
    void reply(ByteBuf in) {
        if (!broker.replies().deliverHere(loop, read(in))) {
            broker.counters().drops().count(DropReason.REPLY_UNDELIVERABLE, "node " + node, 1);
        }
        outbox.wake();
    }

    /**
     * Reads a message that is not a publish: a direct reply, a relayed delivery, or the annotations that a consumer
     * adds to a delivery.
     */
    Message read(ByteBuf in) {
        int start = in.readerIndex();
        Message message = reader.read(in);
        receivedBytes += in.readerIndex() - start;
        return message;
    }

    /** Answers whether a direct reply address has a consumer. */
    void isAwaited(ByteBuf in) {
        String address = Wire.readString(in);
        boolean isAwaited = broker.replies().isOpen(address);
        outbox.answer(in.readLong(), new QueueReply.Answered<>(isAwaited), ByteBuf::writeBoolean);
    }

    /**
     * Writes the pending outcomes, the count of received publishes and any change of alarm. It is called just before
     * each batch is sent.
     */
    void writeAnswers() {
        unflushed.forEach(OutcomeRun::flush);
        unflushed.clear();
        Congestion congestion = broker.backpressure().congestion();
        if (receivedBytes != reportedBytes) {
            reportedBytes = receivedBytes;
            outbox.extend(Numbers.RECEIVED, Unpooled.copyLong(receivedNumber, receivedBytes));
        }
        reportAlarm(congestion.isAlarm() ? congestion.reason() + " on node " + node : "");
    }

    /** Starts to watch this node's alarms, once the lane has opened. */
    void start() {
        alarmWatch.start();
    }

    void close() {
        alarmWatch.stop();
    }

    private void reportAlarm(String alarm) {
        if (!alarm.equals(reportedAlarm)) {
            reportedAlarm = alarm;
            Wire.writeString(outbox.begin(Report.CONGESTION, 0), alarm);
            outbox.end();
        }
    }
}
