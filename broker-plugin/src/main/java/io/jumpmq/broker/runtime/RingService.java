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
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
            ask(queuesOf(vhost, ringWait));
        }
        return Math.max(answered, answeredBefore);
    }

    private void ask(List<QueueRecord> queues) {
        int count = Math.min(QUEUES_PER_ROUND, queues.size());
        List<QueueRecord> asked = Stream.concat(
                        Stream.ofNullable(longest).filter(queues::contains),
                        IntStream.range(nextQueue, nextQueue + count).mapToObj(i -> queues.get(i % queues.size())))
                .distinct()
                .toList();
        nextQueue = count == 0 ? 0 : (nextQueue + count) % queues.size();
        asked.forEach(queue -> queue.port().statNow(loop, reply -> {
            if (reply instanceof QueueReply.Answered<QueueStat> stat
                    && stat.value().servedMillis() > answered) {
                answered = stat.value().servedMillis();
                longest = queue;
            }
        }));
    }

    /** The waiting queues, which may have left the ring since, and then the ring's other queues. */
    private static List<QueueRecord> queuesOf(VirtualHost vhost, RingWait ringWait) {
        ExchangeRecord exchange = vhost.exchange(ringWait.exchange());
        Set<QueueRecord> waiting = ringWait.gaining().stream()
                .flatMap(id -> Stream.ofNullable(vhost.ringWaits().queue(id)))
                .collect(Collectors.toCollection(LinkedHashSet::new));
        List<QueueRecord> queues = new ArrayList<>(waiting);
        if (exchange != null && exchange.router() instanceof ConsistentHashRouter ring) {
            for (RingMember member : ring.weights().keySet()) {
                if (member.destination() instanceof QueueRecord queue && !waiting.contains(queue)) {
                    queues.add(queue);
                }
            }
        }
        return queues;
    }
}
