package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.RingQueue;
import io.jumpmq.security.Permission.Operation;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the problems of the queues that a node leads, except those of {@link UnservedProblem}. It serves one request. */
public final class ProblemScan {
    private final Node node;
    private final long nowMillis;
    private final Map<String, Set<QueueRecord>> unservedByVhost = new HashMap<>();

    public ProblemScan(Node node) {
        this.node = node;
        this.nowMillis = node.clock().nowMillis();
    }

    /** Passes on the rows in the virtual hosts that the user sees. */
    public void forEachRow(Call call, Consumer<Map<String, @Nullable Object>> action) {
        forEachRow(
                call.visibleVhosts(),
                (vhost, queue) -> call.authorization(vhost).allows(Operation.READ, queue.name()),
                action);
    }

    public void forEachRow(
            Collection<VirtualHost> vhosts,
            BiPredicate<VirtualHost, QueueRecord> readable,
            Consumer<Map<String, @Nullable Object>> action) {
        for (VirtualHost vhost : vhosts) {
            vhost.ordinaryQueues()
                    .forEach(queue -> rows(
                                    vhost, queue, () -> readable.test(vhost, queue), () -> mayBeUnserved(vhost, queue))
                            .forEach(action));
        }
    }

    /** The rows of one queue, as the request's user may see them. */
    public List<Map<String, @Nullable Object>> rowsOf(Call call, VirtualHost vhost, QueueRecord queue) {
        return rows(
                vhost,
                queue,
                () -> call.authorization(vhost).allows(Operation.READ, queue.name()),
                () -> mayBeUnserved(vhost, queue));
    }

    /** Few queues need to know this, and the first answer reads all rings of the virtual host. */
    private boolean mayBeUnserved(VirtualHost vhost, QueueRecord queue) {
        return unservedByVhost
                .computeIfAbsent(
                        vhost.name(), name -> RingQueue.matching(node, List.of(vhost), RingQueue::mayBeUnserved))
                .contains(queue);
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
