package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.runtime.QueueActivity;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.Set;
import java.util.function.LongFunction;

/**
 * Sends another node the statistics of the queues that it has subscribed to with {@link Order#WATCH}, whenever they
 * have changed.
 */
final class WatchedFigures {
    /**
     * The shortest interval between two checks. With more than 1,000 active queues, the interval is a millisecond per
     * queue.
     */
    static final int INTERVAL_MILLIS = 1_000;

    private final Loop loop;
    private final Outbox outbox;
    private final LongFunction<QueueFigures> figures;
    private final ByteBuf scratch = Unpooled.buffer();

    private final QueueActivity.Reader active;

    /** By queue id: the statistics that were sent last, or an empty buffer once the queue is idle. */
    private final LongObjectMap<ByteBuf> sent = new LongObjectHashMap<>();

    /** The queues that were active at the last check. */
    private Set<Long> checked = Set.of();

    private boolean isScheduled;

    WatchedFigures(Loop loop, Outbox outbox, QueueActivity activity, LongFunction<QueueFigures> figures) {
        this.active = activity.newReader();
        this.loop = loop;
        this.outbox = outbox;
        this.figures = figures;
    }

    void watch(long queue) {
        sent.put(queue, Unpooled.EMPTY_BUFFER);
        sendIfChanged(queue, Unpooled.EMPTY_BUFFER);
        schedule();
    }

    void unwatch(long queue) {
        sent.remove(queue);
    }

    void close() {
        sent.clear();
    }

    private void schedule() {
        if (!isScheduled && !sent.isEmpty()) {
            isScheduled = true;
            loop.schedule(this::check, Math.max(INTERVAL_MILLIS, checked.size()));
        }
    }

    private void check() {
        isScheduled = false;
        Set<Long> due = active.read(sent::keySet);
        due.removeIf(queue -> !sent.containsKey(queue));
        for (long queue : due) {
            sent.put(queue, sendIfChanged(queue, sent.get(queue)));
        }
        for (long queue : checked) {
            if (!due.contains(queue) && sent.containsKey(queue)) {
                sent.put(queue, Unpooled.EMPTY_BUFFER);
            }
        }
        checked = due;
        outbox.wake(); // Waking the outbox also sends any change of this node's resource alarm.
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
