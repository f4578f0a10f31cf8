package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.RingQueue;
import io.jumpmq.management.node.RingQueueLookup;
import io.jumpmq.security.Permission.Operation;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the problems of the queues that a node leads, except those of {@link UnservedProblem}. It serves one request. */
public final class ProblemScan {
    private final Node node;
    private final long nowMillis;
    private final RingQueueLookup rings;

    public ProblemScan(Node node) {
        this.node = node;
        this.rings = new RingQueueLookup(node);
        this.nowMillis = node.clock().nowMillis();
    }

    /** Passes on the rows in the virtual hosts that the user sees. */
    public void forEachRow(Call call, Consumer<Map<String, @Nullable Object>> action) {
        for (VirtualHost vhost : call.visibleVhosts()) {
            vhost.ordinaryQueues().forEach(queue -> rowsOf(call, vhost, queue).forEach(action));
        }
    }

    /** The rows of one queue, as a user sees them who may not read it. */
    public List<Map<String, @Nullable Object>> rowsWithoutKeys(QueueRecord queue) {
        VirtualHost vhost = node.broker().catalog().vhost(queue.vhost());
        return vhost == null ? List.of() : rows(vhost, queue, () -> false, () -> mayBeUnserved(queue));
    }

    /** The rows of one queue, as the request's user may see them. */
    public List<Map<String, @Nullable Object>> rowsOf(Call call, VirtualHost vhost, QueueRecord queue) {
        return rows(
                vhost,
                queue,
                () -> call.authorization(vhost).allows(Operation.READ, queue.name()),
                () -> mayBeUnserved(queue));
    }

    private boolean mayBeUnserved(QueueRecord queue) {
        return rings.of(queue).stream().anyMatch(RingQueue::mayBeUnserved);
    }

    /** Whether a queue is on a ring and {@linkplain RingQueue#isUnserved unserved}. */
    public boolean isUnserved(QueueRecord queue) {
        return queue.port().figures().ready() > 0 && rings.of(queue).stream().anyMatch(RingQueue::isUnserved);
    }

    /** Adds the kind and the severity of a queue's most serious problem to its document. */
    public void addWorst(Map<String, @Nullable Object> document, QueueRecord queue, boolean isUnserved) {
        Stream.ofNullable(node.broker().catalog().vhost(queue.vhost()))
                .flatMap(vhost -> rows(vhost, queue, () -> false, () -> isUnserved).stream())
                .min(Problem.ORDER)
                .ifPresent(row -> Problem.name(document, row));
    }

    private List<Map<String, @Nullable Object>> rows(
            VirtualHost vhost, QueueRecord queue, BooleanSupplier mayRead, BooleanSupplier isUnserved) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        return leader == null
                ? List.of()
                : new QueueProblems(
                                vhost,
                                queue,
                                leader,
                                mayRead,
                                nowMillis,
                                node.broker().queues().clockOffsetMillis())
                        .rows(isUnserved);
    }
}
