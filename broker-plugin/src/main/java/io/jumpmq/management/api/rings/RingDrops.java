package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.DeadEnd;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.ring.RingState;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rows for rings that drop messages on this node or router. A row has no count and no age, so that the rows of all nodes
 * for one cause are equal, and merge into one.
 */
public final class RingDrops {
    private RingDrops() {}

    /** A row for each {@link DeadEnd} in a virtual host that {@linkplain DeadEnd#isDropping is dropping}. */
    public static Stream<Map<String, @Nullable Object>> problems(VirtualHost vhost) {
        return vhost.exchanges().stream().filter(ExchangeRecord::hasRing).flatMap(ring -> problems(vhost, ring));
    }

    private static Stream<Map<String, @Nullable Object>> problems(VirtualHost vhost, ExchangeRecord ring) {
        ConsistentHashRouter router = (ConsistentHashRouter) ring.router();
        RingState<RingMember> state = router.state();
        if (state.bucketCount() == 0) {
            return isDropping(vhost, ring, router.whileEmpty()) ? Stream.of(ofEmptyRing(ring)) : Stream.empty();
        }
        return state.weights().keySet().stream()
                .filter(member -> member.destination() instanceof ExchangeRecord exchange
                        && isDropping(vhost, exchange, member.deadEnd()))
                .map(member -> ofDestination(ring, member.destination().name()));
    }

    private static boolean isDropping(VirtualHost vhost, ExchangeRecord from, @Nullable DeadEnd deadEnd) {
        return deadEnd != null && deadEnd.isDropping(message -> RingDeadEnds.reachesNoQueue(vhost, from, message));
    }

    private static Map<String, @Nullable Object> ofEmptyRing(ExchangeRecord ring) {
        return row(
                ring,
                "The ring drops messages, because it has no destinations.",
                "Bind a queue to it, or revert the change that has emptied it. If the ring is no longer needed, delete it.",
                "ring history");
    }

    private static Map<String, @Nullable Object> ofDestination(ExchangeRecord ring, String exchange) {
        return row(
                ring,
                "The ring drops messages, because its destination exchange '" + exchange + "' leads them to no queue.",
                "Bind a queue that takes them to that exchange, or unbind the exchange from the ring.",
                "ring show");
    }

    private static Map<String, @Nullable Object> row(ExchangeRecord ring, String cause, String advice, String verb) {
        return new Problem("exchange", ring.vhost(), ring.name())
                .is(ProblemKind.UNROUTABLE, null, cause)
                .next(advice, new NextCommand(verb, ring.vhost(), ring.name()));
    }
}
