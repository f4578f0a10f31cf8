package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.QueueReply;
import io.jumpmq.broker.queue.QueueReply.Answered;
import io.jumpmq.cluster.link.Fragments;
import io.jumpmq.cluster.link.Lane;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Records on their way to the other end of a lane. They leave in batches, the last of which ends with the loop's turn. Each batch names its place
 * among all of the lane, and the life of the node that it is meant for. A large one goes in parts.
 */
final class Outbox {
    /** What a batch begins with: its place and the receiver's incarnation. */
    static final int HEADER_BYTES = 2 * Long.BYTES;

    private static final int BATCH_BYTES = 64 << 10;
    private static final int FIRST_BYTES = 1 << 10;

    private final Loop loop;
    private final Runnable last;
    private final Runnable turnEnd = this::onTurnEnd;
    private @Nullable Lane lane;
    private @Nullable ByteBuf batch;
    private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>();

    /** Where the order that is being written begins; -1: none is. */
    private int order = -1;

    /** Records that were begun and not ended. One stays so if there was no memory for it; what follows would be taken for its rest. */
    private int unfinished;

    private boolean isDue;
    private boolean isClosed;
    private long batches;

    /** A batch is much like those before it, and to have it grow copies it. */
    private int expectedBytes;

    /**
     * One whose records wait until there is a {@linkplain #open lane}.
     *
     * @param last writes what gathers during a turn, when that ends
     */
    Outbox(Loop loop, Runnable last) {
        this.loop = loop;
        this.last = last;
    }

    void open(Lane to) {
        lane = to;
        send();
    }

    /**
     * Begins a record for the home of a queue: what belongs to it is to be written to the buffer, and {@link #end} to be called. It tells its
     * length first, so that it can be set aside.
     */
    ByteBuf begin(Order kind, long queue) {
        ByteBuf out = begin();
        order = out.writerIndex();
        out.writeInt(0);
        Numbers.ORDERS.write(out, kind);
        return out.writeLong(queue);
    }

    /** As {@link #begin(Order, long)}, for those who use queues of this node. */
    ByteBuf begin(Report report, long subject) {
        ByteBuf out = begin();
        Numbers.REPORTS.write(out, report);
        return out.writeLong(subject);
    }

    private ByteBuf begin() {
        unfinished++;
        if (isClosed) {
            return Unpooled.buffer(); // Nobody reads it.
        }
        ByteBuf buffer = batch;
        if (buffer == null) {
            buffer = PooledByteBufAllocator.DEFAULT.buffer(expectedBytes + FIRST_BYTES);
            buffer.writeZero(Fragments.HEADER_BYTES + HEADER_BYTES);
            batch = buffer;
        }
        wake();
        return buffer;
    }

    void end() {
        unfinished--;
        if (batch != null) {
            if (order >= 0) {
                batch.setInt(order, batch.writerIndex() - order - Integer.BYTES);
            }
            if (batch.readableBytes() >= BATCH_BYTES) {
                send();
            }
        }
        order = -1;
    }

    /** Answers a question to which there is no more to say. */
    void answer(long question) {
        begin(Report.ANSWER, question).writeBoolean(true);
        end();
    }

    /** Answers a question with what a queue has said, or that it cannot be reached. */
    <R> void answer(long question, QueueReply<R> reply, BiConsumer<ByteBuf, R> writer) {
        ByteBuf out = begin(Report.ANSWER, question);
        out.writeBoolean(reply instanceof Answered<R>);
        if (reply instanceof Answered<R> answered) {
            writer.accept(out, answered.value());
        }
        end();
    }

    /** Sends what {@linkplain Lane#extend not every version knows}, ahead of the records that wait. */
    void extend(int extension, ByteBuf content) {
        if (lane == null) {
            content.release();
        } else {
            lane.extend(extension, content);
        }
    }

    /** Something is to be written when the turn ends. */
    void wake() {
        if (!isDue) {
            isDue = true;
            loop.atTurnEnd(turnEnd);
        }
    }

    private void onTurnEnd() {
        last.run();
        isDue = false;
        send();
    }

    private void send() {
        ByteBuf buffer = batch;
        Lane to = lane;
        if (to != null && unfinished > 0) {
            close();
            loop.atTurnEnd(() -> to.close("out of memory while encoding a message"));
            return;
        }
        if (to == null || buffer == null) {
            return;
        }
        batch = null;
        expectedBytes = Math.min(BATCH_BYTES, Math.max(buffer.readableBytes(), expectedBytes / 2));
        buffer.setLong(Fragments.HEADER_BYTES, ++batches);
        buffer.setLong(Fragments.HEADER_BYTES + Long.BYTES, to.peer().number());
        waiting.add(buffer);
        goOn();
    }

    /** Sends what waits, as far as the lane can take it. */
    void goOn() {
        while (lane != null && !waiting.isEmpty() && lane.isWritable()) {
            if (Fragments.sendNext(lane, waiting.element())) {
                waiting.remove();
            }
        }
    }

    /** Drops what has not left. */
    void close() {
        isClosed = true;
        lane = null;
        waiting.forEach(ByteBuf::release);
        waiting.clear();
        if (batch != null) {
            batch.release();
            batch = null;
        }
    }
}
