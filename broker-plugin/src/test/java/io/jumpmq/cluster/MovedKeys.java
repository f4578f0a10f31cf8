package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingHistory;
import java.util.Objects;
import java.util.function.Predicate;

/** Tells a story which keys a queue may hold back. */
final class MovedKeys {
    private MovedKeys() {}

    /** The routing keys that a change for which a queue waits has moved. That is all of them, if the history lacks the change. */
    static Predicate<String> awaitedBy(VirtualHost vhost, QueueRecord queue) {
        return vhost.ringWaits().awaitedBy(queue.id()).stream()
                .map(ringWait -> movedBy(Rings.require(vhost, ringWait.exchange()), ringWait))
                .reduce(key -> false, Predicate::or);
    }

    private static Predicate<String> movedBy(ConsistentHashRouter ring, RingWait ringWait) {
        return ring.history().stream()
                .map(RingHistory.Entry::change)
                .filter(change -> change.after().epoch() == ringWait.ringEpoch())
                .<Predicate<String>>map(change -> key -> {
                    long hash = ring.hash(key.getBytes(UTF_8));
                    return !Objects.equals(
                            change.before().destinationOf(hash), change.after().destinationOf(hash));
                })
                .findAny()
                .orElse(key -> true);
    }
}
