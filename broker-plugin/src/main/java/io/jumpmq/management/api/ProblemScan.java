package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.RingQueue;
import io.jumpmq.security.Permission.Operation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the problems of the queues that a node leads, except those of {@link UnservedProblem}. It serves one request. */
final class ProblemScan {
    private final Node node;
    private final long nowMillis;

    ProblemScan(Node node) {
        this.node = node;
        this.nowMillis = node.clock().nowMillis();
    }

    /** The rows in the virtual hosts that the user sees. */
    List<Map<String, @Nullable Object>> rows(Call call) {
        return rows(
                call.visibleVhosts(),
                (vhost, queue) -> call.authorization(vhost).allows(Operation.READ, queue.name()));
    }

    List<Map<String, @Nullable Object>> rows(
            Collection<VirtualHost> vhosts, BiPredicate<VirtualHost, QueueRecord> readable) {
        List<Map<String, @Nullable Object>> rows = new ArrayList<>();
        for (VirtualHost vhost : vhosts) {
            Set<QueueRecord> unserved = RingQueue.matching(node, List.of(vhost), RingQueue::mayBeUnserved);
            vhost.ordinaryQueues()
                    .forEach(queue -> rows.addAll(
                            rows(vhost, queue, () -> readable.test(vhost, queue), unserved.contains(queue))));
        }
        return rows;
    }

    /** Adds the kind and the severity of a queue's most serious problem to its document. */
    void addWorst(Map<String, @Nullable Object> document, QueueRecord queue, boolean isUnserved) {
        Stream.ofNullable(node.broker().catalog().vhost(queue.vhost()))
                .flatMap(vhost -> rows(vhost, queue, () -> false, isUnserved).stream())
                .min(Problem.ORDER)
                .ifPresent(row -> Problem.name(document, row));
    }

    private List<Map<String, @Nullable Object>> rows(
            VirtualHost vhost, QueueRecord queue, BooleanSupplier mayRead, boolean isUnserved) {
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
