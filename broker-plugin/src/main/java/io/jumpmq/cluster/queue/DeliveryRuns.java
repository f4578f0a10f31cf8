package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/**
 * A run-length encoded list of deliveries. Each is identified by its queue, its position and the {@linkplain
 * Delivery#attempt attempt number} that the leader gave it.
 */
final class DeliveryRuns {
    interface Visitor {
        void visit(long queue, long position, int attempt);
    }

    /** Consecutive deliveries from one queue, whose positions and attempt numbers both rise by one. */
    private static final class Run {
        final long queue;
        final long position;
        final int attempt;
        int count;

        Run(long queue, long position, int attempt, int count) {
            this.queue = queue;
            this.position = position;
            this.attempt = attempt;
            this.count = count;
        }

        void forEach(Visitor visitor) {
            for (int i = 0; i < count; i++) {
                visitor.visit(queue, position + i, attempt + i);
            }
        }
    }

    private final List<Run> runs = new ArrayList<>();

    boolean isEmpty() {
        return runs.isEmpty();
    }

    void add(long queue, Delivery delivery) {
        Run last = runs.isEmpty() ? null : runs.get(runs.size() - 1);
        if (last != null
                && last.queue == queue
                && last.position + last.count == delivery.position()
                && last.attempt + last.count == delivery.attempt()) {
            last.count++;
        } else {
            runs.add(new Run(queue, delivery.position(), delivery.attempt(), 1));
        }
    }

    void forEach(Visitor visitor) {
        runs.forEach(run -> run.forEach(visitor));
    }

    void clear() {
        runs.clear();
    }

    void write(ByteBuf out) {
        Wire.writeList(
                out,
                runs,
                (to, run) -> to.writeLong(run.queue)
                        .writeLong(run.position)
                        .writeInt(run.attempt)
                        .writeInt(run.count));
    }

    static void read(ByteBuf in, Visitor visitor) {
        for (int left = Wire.readCount(in); left > 0; left--) {
            new Run(in.readLong(), in.readLong(), in.readInt(), in.readInt()).forEach(visitor);
        }
    }
}
