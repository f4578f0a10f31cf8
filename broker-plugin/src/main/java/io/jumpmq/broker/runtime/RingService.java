package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.plugin.Destination;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds out for how long clients have consumed or polled the ring of a {@link RingWait}. Once a second, it asks the queue that
 * was served the longest, and the next few others. It runs on the loop of its owner.
 */
public final class RingService {
    private static final long ROUND_MILLIS = 1_000;
    private static final int QUEUES_PER_ROUND = 16;

    private final Loop loop;
    private long nextRoundMillis;
    private int nextQueue;

    /** The queue with the highest answer in this round. */
    private @Nullable QueueRecord longest;

    // The highest answers in this round and in the one before.
    private long answered;
    private long answeredBefore;

    public RingService(Loop loop) {
        this.loop = loop;
    }

    /**
     * For how long some queue of the ring has been served without a break, as far as the queues have answered; 0 if none is
     * served now. Call it several times a second for as long as the answer matters.
     */
    public long servedMillis(VirtualHost vhost, RingWait ringWait) {
        long now = loop.nowMillis();
        if (now >= nextRoundMillis) {
            answeredBefore = now < nextRoundMillis + ROUND_MILLIS ? answered : 0;
            answered = 0;
            nextRoundMillis = now + ROUND_MILLIS;
            ask(nextQueues(vhost, ringWait));
        }
        return Math.max(answered, answeredBefore);
    }

    private void ask(List<QueueRecord> asked) {
        asked.forEach(queue -> queue.port().statNow(loop, reply -> {
            if (reply instanceof QueueReply.Answered<QueueStat> stat
                    && stat.value().servedMillis() > answered) {
                answered = stat.value().servedMillis();
                longest = queue;
            }
        }));
    }

    /**
     * Takes turns through the waiting queues, which may have left the ring since, and then through the ring's queues. Every
     * queue of a large ring may be doing this, so it reads only those that it returns.
     */
    private List<QueueRecord> nextQueues(VirtualHost vhost, RingWait ringWait) {
        ExchangeRecord exchange = vhost.exchange(ringWait.exchange());
        ConsistentHashRouter ring =
                exchange != null && exchange.router() instanceof ConsistentHashRouter own ? own : null;
        List<Long> waiting = ringWait.gaining();
        List<RingMember> members = ring == null ? List.of() : ring.members();
        Set<QueueRecord> next = new LinkedHashSet<>();
        if (longest != null
                && ((ring != null && ring.weights().containsKey(new RingMember(longest)))
                        || waiting.contains(longest.id()))) {
            next.add(longest);
        }
        int size = waiting.size() + members.size();
        for (int i = 0; i < Math.min(QUEUES_PER_ROUND, size); i++) {
            int index = nextQueue % size;
            nextQueue = index + 1;
            Destination found = index < waiting.size()
                    ? vhost.ringWaits().queue(waiting.get(index))
                    : members.get(index - waiting.size()).destination();
            if (found instanceof QueueRecord queue) {
                next.add(queue);
            }
        }
        return List.copyOf(next);
    }
}
