package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.broker.runtime.RingLookup;

/**
 * Recognises a queue that needs no consumer: it has a length limit or a TTL, its leader has never had a consumer, and a ring's fanout
 * exchange gives its messages to a served queue too. Such a queue keeps a copy of the latest messages, or lets them wait until they
 * are dead-lettered.
 */
final class CopyQueues {
    private CopyQueues() {}

    /** Any thread may call it. */
    static boolean isCopy(LocalQueue leader, RingLookup rings, QueueRegistry queues) {
        return leader.record().settings().isBounded()
                && leader.subscriptions() == 0
                && rings.queuesBeside(leader.record()).anyMatch(other -> countsAsServed(other, queues));
    }

    /** A queue without bounds has its own row if it lacks a consumer. The consumers of another node's queue are not known here. */
    private static boolean countsAsServed(QueueRecord queue, QueueRegistry queues) {
        return !queue.settings().isBounded()
                || !(queues.localQueue(queue.site().id()) instanceof LocalQueue leader)
                || leader.subscriptions() > 0;
    }
}
