package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueSums;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Totals of the queues that run on this node, without the holding queues of delayed exchanges. An {@link #update} visits only
 * the queues that {@link QueueActivity} has noted since, so the totals are current at no cost for idle queues, and at none for
 * a message. Any thread may use them.
 */
public final class QueueTotals {
    private record Share(QueueRecord queue, QueueSums sums) {}

    private final QueueRegistry queues;
    private final QueueActivity.Reader active;

    /** What each queue has last contributed, by the id under which the store keeps its messages. */
    private final Map<Long, Share> shares = new HashMap<>();

    private final Map<String, QueueSums> byVhost = new ConcurrentHashMap<>();
    private final Set<QueueRecord> withConsumers = ConcurrentHashMap.newKeySet();
    private final Set<QueueRecord> withBacklog = ConcurrentHashMap.newKeySet();
    private final Set<QueueRecord> mayBeStuck = ConcurrentHashMap.newKeySet();

    /** The queues of an update that has not ended, for example because memory ran out. */
    private Set<Long> unfinished = Set.of();

    QueueTotals(QueueRegistry queues, QueueActivity activity) {
        this.queues = queues;
        this.active = activity.newReader();
    }

    /** Brings the totals up to date, and returns how many queues it has visited. */
    synchronized int update() {
        Set<Long> due = active.read(this::allIds);
        due.addAll(unfinished);
        unfinished = due;
        // A queue that has moved back here has a new id, so its former share must go first.
        due.stream().filter(id -> queues.localQueue(id) == null).forEach(this::forget);
        due.forEach(this::visit);
        unfinished = Set.of();
        return due.size();
    }

    private Set<Long> allIds() {
        Set<Long> all = new HashSet<>(shares.keySet());
        all.addAll(queues.localIds());
        return all;
    }

    private void forget(long id) {
        Share share = shares.get(id);
        if (share != null) {
            count(share.queue, share.sums, QueueSums.NONE);
            shares.remove(id);
            withConsumers.remove(share.queue);
            withBacklog.remove(share.queue);
            mayBeStuck.remove(share.queue);
        }
    }

    private void visit(long id) {
        QueueRecord queue = queues.localRecord(id);
        QueueLeader leader = queues.localQueue(id);
        if (queue == null || leader == null || queue.isHolding()) {
            return;
        }
        QueueSums sums = QueueSums.of(leader.figures());
        Share before = shares.get(id);
        if (before == null || !before.sums.equals(sums)) {
            shares.put(id, new Share(queue, sums));
            count(queue, before == null ? QueueSums.NONE : before.sums, sums);
        }
        keep(withConsumers, queue, sums.consumers() > 0);
        keep(withBacklog, queue, sums.ready() > 0);
        keep(
                mayBeStuck,
                queue,
                sums.unacknowledged() > 0 || leader.keys().figures().stuckKeys() > 0);
    }

    private void count(QueueRecord queue, QueueSums before, QueueSums after) {
        QueueSums sums = in(queue.vhost()).minus(before).plus(after);
        byVhost.compute(queue.vhost(), (vhost, old) -> sums.queues() == 0 ? null : sums);
    }

    private static void keep(Set<QueueRecord> set, QueueRecord queue, boolean belongs) {
        if (belongs) {
            set.add(queue);
        } else {
            set.remove(queue);
        }
    }

    public QueueSums in(String vhost) {
        return byVhost.getOrDefault(vhost, QueueSums.NONE);
    }

    public QueueSums all() {
        return byVhost.values().stream().reduce(QueueSums.NONE, QueueSums::plus);
    }

    public Set<QueueRecord> withConsumers() {
        return Collections.unmodifiableSet(withConsumers);
    }

    /** The queues that have ready messages. */
    public Set<QueueRecord> withBacklog() {
        return Collections.unmodifiableSet(withBacklog);
    }

    /** The queues that have stuck keys, and those with deliveries, which can become overdue while the queue is idle. */
    public Set<QueueRecord> mayHaveStuckKeys() {
        return Collections.unmodifiableSet(mayBeStuck);
    }
}
