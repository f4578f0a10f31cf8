package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingTopology;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.management.api.status.ProblemScan;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node's contribution to {@link RingProblems}. It is the node's part of the list of problems, asked for with the parameter
 * {@link #RINGS}.
 *
 * <p>If the request's path names a ring, the part has all rows of that ring. Otherwise it has the most serious row of each ring.
 */
public final class RingProblemsPart {
    public static final String NAME = "problems";

    /** The query parameter, and the field that lists the rings with a backlog or a dead end on this node. */
    public static final String RINGS = "rings";

    static final String ROWS = "problems";
    static final String MESSAGES = "messages";
    static final String DEAD_END = "dead_end";

    private final Node node;
    private final Call call;
    private final RingQueues queues;
    private final ProblemScan scan;
    private final Set<Map<String, @Nullable Object>> rows = new LinkedHashSet<>();
    private final List<Map<String, Object>> rings = new ArrayList<>();

    private RingProblemsPart(Node node, Call call) {
        this.node = node;
        this.call = call;
        this.queues = new RingQueues(node);
        this.scan = new ProblemScan(node);
    }

    /**
     * Builds this node's part.
     *
     * @param otherRows gives this node's rows about a virtual host that do not follow from a queue's statistics
     */
    public static Answer of(
            Node node, Call call, Function<VirtualHost, Stream<Map<String, @Nullable Object>>> otherRows) {
        RingProblemsPart part = new RingProblemsPart(node, call);
        for (VirtualHost vhost :
                call.path().containsKey("vhost") ? List.of(call.visibleVhost()) : call.visibleVhosts()) {
            RingRows found = new RingRows();
            otherRows.apply(vhost).forEach(found::add);
            part.add(vhost, found);
        }
        return Answer.of(Map.of(ROWS, List.copyOf(part.rows), RINGS, part.rings));
    }

    private void add(VirtualHost vhost, RingRows found) {
        String named = call.path().get("exchange");
        List<ExchangeRecord> asked = named == null
                ? new RingTopology(vhost).rings()
                : Stream.ofNullable(vhost.exchange(named))
                        .filter(ExchangeRecord::hasRing)
                        .toList();
        Set<QueueRecord> scanned = new HashSet<>();
        for (ExchangeRecord ring : asked) {
            Set<QueueRecord> own = queues.of(ring).keySet();
            for (QueueRecord queue : own) {
                if (scanned.add(queue)) {
                    scan.rowsOf(call, vhost, queue).forEach(found::add);
                }
            }
            found.of(ring, own).stream()
                    .limit(named == null ? 1 : Long.MAX_VALUE)
                    .forEach(rows::add);
            long messages = messages(own);
            boolean hasDeadEnd = RingDeadEnds.hasAnyHere(vhost, ring);
            if (messages > 0 || hasDeadEnd) {
                rings.add(Map.of(
                        "vhost", ring.vhost(), "exchange", ring.name(), MESSAGES, messages, DEAD_END, hasDeadEnd));
            }
        }
    }

    /** The backlog of those queues that this node leads. */
    private long messages(Collection<QueueRecord> own) {
        long messages = 0;
        for (QueueRecord queue : own) {
            QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
            if (leader != null) {
                QueueFigures figures = leader.figures();
                messages += (long) figures.ready() + figures.unacknowledged();
            }
        }
        return messages;
    }
}
