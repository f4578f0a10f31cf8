package io.jumpmq.management.metrics;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.runtime.QueueActivity;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.management.api.status.ProblemScan;
import io.jumpmq.management.node.Node;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Finds the queues that this node leads and that a scrape must look at: the elastic ones, and those with messages or a
 * problem. Any other queue becomes one of those only by its own work, so it is skipped until {@link QueueActivity} notes it.
 */
final class NotableQueues {
    private final Node node;
    private final QueueRegistry queues;
    private final QueueActivity.Reader active;

    /** The ids that the next call visits even if their queues stay idle. */
    private Set<Long> watched = Set.of();

    NotableQueues(Node node) {
        this.node = node;
        this.queues = node.broker().queues();
        this.active = queues.activity().newReader();
    }

    /** The queues in the order of their ids, without the holding queues of delayed exchanges. */
    synchronized List<QueueRecord> find() {
        Set<Long> due = active.read(queues::localIds);
        due.addAll(watched);
        watched = due;
        ProblemScan problems = new ProblemScan(node);
        List<QueueRecord> notable = new ArrayList<>();
        due.removeIf(id -> {
            QueueRecord queue = queues.localRecord(id);
            QueueLeader leader = queues.localQueue(id);
            if (queue == null || leader == null || queue.isHolding()) {
                return true;
            }
            boolean isNotable = queue.isElastic()
                    || hasMessages(leader.figures())
                    || !problems.rowsWithoutKeys(queue).isEmpty();
            if (isNotable) {
                notable.add(queue);
            }
            return !isNotable;
        });
        notable.sort(Comparator.comparingLong(QueueRecord::id));
        return notable;
    }

    private static boolean hasMessages(QueueFigures figures) {
        return figures.ready() > 0 || figures.unacknowledged() > 0 || figures.dead() > 0;
    }
}
