package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueReply.Answered;
import io.jumpmq.cluster.link.BatchWriter;
import io.netty.buffer.ByteBuf;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Writes the records of the protocol between a queue's node and the nodes that use the queue. */
final class Outbox extends BatchWriter {
    /** The buffer of the request that is being written, or null. */
    private @Nullable ByteBuf order;

    private int orderStart;

    /**
     * Creates an outbox.
     *
     * @param last runs just before the waiting records are sent, so that the caller can add any that it has held back
     */
    Outbox(Loop loop, Runnable last) {
        super(loop, last);
    }

    /**
     * Begins a request to a leader's node. The request starts with its length, so that the receiver can set it aside
     * without decoding it.
     */
    ByteBuf begin(Order kind, long queue) {
        ByteBuf out = begin();
        order = out;
        orderStart = out.writerIndex();
        out.writeInt(0);
        Numbers.ORDERS.write(out, kind);
        return out.writeLong(queue);
    }

    /** Begins a report to an origin. */
    ByteBuf begin(Report report, long subject) {
        ByteBuf out = begin();
        Numbers.REPORTS.write(out, report);
        return out.writeLong(subject);
    }

    @Override
    public void end() {
        if (order != null) {
            order.setInt(orderStart, order.writerIndex() - orderStart - Integer.BYTES);
            order = null;
        }
        super.end();
    }

    /** Answers a request that has no result. */
    void answer(long request) {
        begin(Report.ANSWER, request).writeByte(Numbers.ANSWERED);
        end();
    }

    /**
     * Answers a request with the queue's result, or says that the queue is unreachable or that this node does not lead
     * it.
     */
    <R> void answer(long request, QueueReply<R> reply, BiConsumer<ByteBuf, R> writer) {
        ByteBuf out = begin(Report.ANSWER, request);
        if (reply instanceof Answered<R> answered) {
            writer.accept(out.writeByte(Numbers.ANSWERED), answered.value());
        } else {
            out.writeByte(reply instanceof QueueReply.NotLeader<R> ? Numbers.NOT_LEADER : Numbers.UNREACHABLE);
        }
        end();
    }
}
