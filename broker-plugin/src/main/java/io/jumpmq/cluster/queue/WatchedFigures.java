package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongFunction;

/** Sends another node the statistics of the queues that it watches, whenever they have changed. */
final class WatchedFigures {
    /** The shortest interval between two checks. With more queues than this, each adds a millisecond. */
    static final int INTERVAL_MILLIS = 1_000;

    private final Loop loop;
    private final Outbox outbox;
    private final LongFunction<QueueFigures> figures;
    private final ByteBuf scratch = Unpooled.buffer();

    /** The statistics as they were sent last, by the queue's id. */
    private final Map<Long, ByteBuf> sent = new HashMap<>();

    private boolean isScheduled;

    WatchedFigures(Loop loop, Outbox outbox, LongFunction<QueueFigures> figures) {
        this.loop = loop;
        this.outbox = outbox;
        this.figures = figures;
    }

    void watch(long queue) {
        sent.put(queue, sendIfChanged(queue, Unpooled.EMPTY_BUFFER));
        schedule();
    }

    void unwatch(long queue) {
        sent.remove(queue);
    }

    /** Answers an {@link Order#FIGURES}. */
    void send(long queue) {
        sendIfChanged(queue, Unpooled.EMPTY_BUFFER);
    }

    void close() {
        sent.clear();
    }

    private void schedule() {
        if (!isScheduled && !sent.isEmpty()) {
            isScheduled = true;
            loop.schedule(this::check, Math.max(INTERVAL_MILLIS, sent.size()));
        }
    }

    private void check() {
        isScheduled = false;
        sent.replaceAll(this::sendIfChanged);
        outbox.wake(); // The end of the round reports an alarm that has begun since.
        schedule();
    }

    private ByteBuf sendIfChanged(long queue, ByteBuf last) {
        FiguresCodec.write(scratch.clear(), figures.apply(queue));
        if (scratch.equals(last)) {
            return last;
        }
        byte[] encoded = ByteBufUtil.getBytes(scratch);
        outbox.begin(Report.FIGURES, queue).writeBytes(encoded);
        outbox.end();
        return Unpooled.wrappedBuffer(encoded);
    }
}
