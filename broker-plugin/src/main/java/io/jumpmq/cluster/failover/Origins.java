package io.jumpmq.cluster.failover;

import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.metrics.DropCounters;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * What this node's event loops need as clients of queue leaders, and share across all queues: each loop's {@link
 * Origin} identity, the memory accounting of unanswered publishes, and the detection of {@link Stalls}.
 */
public final class Origins {
    /** A loop reports the size of its unanswered publishes to the memory budget in steps of this size. */
    private static final long REPORT_BYTES = 64 << 10;

    private final List<OriginLoop> loops;
    private final MemoryBudget memory;
    private final DropCounters drops;
    private final TransferLimits limits;
    private final LongAdder resent = new LongAdder();
    private final Stalls stalls = new Stalls();

    final class OriginLoop {
        final Loop loop;
        final Origin origin;
        final Pauses pauses;
        final UsedQueues queues;
        final Map<FailoverQueue, EmptyResumption> emptyResumptions = new HashMap<>();
        private long keptBytes;
        private long reportedBytes;
        private @Nullable Message lastKept;

        private OriginLoop(Loop loop, Origin origin) {
            this.loop = loop;
            this.origin = origin;
            this.pauses = new Pauses(loop);
            this.queues = new UsedQueues(loop);
        }

        /**
         * Charges a publish to the memory budget, and returns the bytes charged. A message that is routed to several
         * queues is charged only for the first.
         */
        int keep(Message message) {
            int bytes = message == lastKept ? 0 : message.footprint();
            lastKept = message;
            charge(bytes);
            return bytes;
        }

        void release(Message message, int chargedBytes) {
            if (message == lastKept) {
                lastKept = null;
            }
            charge(-chargedBytes);
        }

        private void charge(long bytes) {
            keptBytes += bytes;
            long unreported = keptBytes - reportedBytes;
            if (Math.abs(unreported) >= REPORT_BYTES || (keptBytes == 0 && unreported != 0)) {
                reportedBytes = keptBytes;
                memory.add(unreported);
            }
        }
    }

    public Origins(Incarnation self, List<Loop> loops, MemoryBudget memory, DropCounters drops, TransferLimits limits) {
        this.loops = loops.stream()
                .map(loop -> new OriginLoop(loop, new Origin(id(self, loop), self.node(), loop.index(), loops.size())))
                .toList();
        this.memory = memory;
        this.drops = drops;
        this.limits = limits;
    }

    private static long id(Incarnation self, Loop loop) {
        UUID hash = UUID.nameUUIDFromBytes((self + "/" + loop.index()).getBytes(StandardCharsets.UTF_8));
        return hash.getMostSignificantBits() ^ hash.getLeastSignificantBits();
    }

    /** How many publishes were sent again after the loss of a leader or a lane. Any thread may call it. */
    public long resentPublishes() {
        return resent.sum();
    }

    public Stalls stalls() {
        return stalls;
    }

    void countResent() {
        resent.increment();
    }

    List<OriginLoop> loops() {
        return loops;
    }

    DropCounters drops() {
        return drops;
    }

    void alarmChanged() {
        memory.alarmChanges().fire();
    }

    boolean isMemorySpent() {
        return memory.isSpent();
    }

    TransferLimits limits() {
        return limits;
    }
}
