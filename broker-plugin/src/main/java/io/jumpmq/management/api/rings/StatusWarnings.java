package io.jumpmq.management.api.rings;

import io.jumpmq.management.api.rings.document.DestinationState;
import io.jumpmq.management.api.rings.document.HeldKeys;
import io.jumpmq.management.api.rings.document.OrderLoss;
import io.jumpmq.management.api.rings.document.StatusDocument.Destination;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Words the warnings about the present state of a ring's destinations and keys. The page and the command line print them. */
final class StatusWarnings {

    private StatusWarnings() {}

    /** One warning for each way in which destinations are impaired, the most serious first. */
    static Stream<Warning> ofDestinations(List<Destination> all) {
        Predicate<DestinationState> isDown = hasState(RingReachability.DOWN);
        boolean canMoveKeys = all.stream().anyMatch(one -> one.weight() > 0 && !isDown.test(one.state()));
        return Stream.of(
                        of(
                                all,
                                "keys_down",
                                isDown,
                                down -> share(down) + " of all keys go to destinations that are down: " + listed(down)
                                        + ". Their messages are nacked, or dropped if published without confirms. Start"
                                        + " the nodes"
                                        + (canMoveKeys
                                                ? ", or set these weights to 0 to send the keys elsewhere"
                                                : "")),
                        of(
                                all,
                                "down_behind_exchange",
                                hasState("degraded"),
                                found -> "some queues are down behind " + listed(found)),
                        of(
                                all,
                                "delivery_stopped",
                                hasState("stopped"),
                                found -> "delivery has stopped at a damaged message in " + listed(found)),
                        of(
                                all,
                                "queues_paused",
                                hasState("paused"),
                                found -> "an operator has paused " + listed(found)
                                        + ". A pause does not follow the keys that move to other queues"),
                        of(
                                all,
                                "replicas_missing",
                                StatusWarnings::lacksReplicas,
                                found -> "fewer replicas than requested are in sync for " + listed(found) + ", with "
                                        + share(found) + " of all keys"))
                .flatMap(Function.identity());
    }

    private static Stream<Warning> of(
            List<Destination> all,
            String kind,
            Predicate<DestinationState> isAffected,
            Function<List<Destination>, String> message) {
        List<Destination> found =
                all.stream().filter(one -> isAffected.test(one.state())).toList();
        return found.isEmpty() ? Stream.empty() : Stream.of(new Warning(kind, message.apply(found)));
    }

    private static Predicate<DestinationState> hasState(String state) {
        return destination -> state.equals(destination.state());
    }

    private static boolean lacksReplicas(DestinationState destination) {
        Map<String, @Nullable Object> replication = destination.replication();
        return replication != null
                && Boolean.TRUE.equals(replication.get("under_replicated"))
                && !RingReachability.DOWN.equals(destination.state());
    }

    private static String share(List<Destination> destinations) {
        return Amounts.percent(
                destinations.stream().mapToDouble(Destination::share).sum());
    }

    private static String listed(List<Destination> destinations) {
        return RingWarnings.withNodes(
                destinations.stream().map(Destination::state).toList());
    }

    /** @param losses the newest first */
    static Stream<Warning> ofLostOrder(List<OrderLoss> losses) {
        return losses.stream()
                .limit(1)
                .map(last -> new Warning(
                        "lost_order",
                        "the ring gave up order after " + Amounts.counted(losses.size(), "change")
                                + ", so moved keys may have been processed out of order. Epoch " + last.epoch()
                                + ", at " + Amounts.time(last.at()) + ": " + last.description()
                                + (losses.size() == 1 ? "" : ". The ring's history has the earlier ones")));
    }

    /** The keys that are still paused in a queue to which the ring no longer routes them. */
    static Stream<Warning> ofPauses(HeldKeys held) {
        String keys = RingWarnings.list(held.pausedKeys().stream()
                .filter(HeldKeys.PausedKey::leftBehind)
                .map(key -> RingWarnings.pausedKey(key.key(), key.hex(), key.queue()) + " is now routed to "
                        + (key.destinations().isEmpty()
                                ? "another queue or none"
                                : RingWarnings.list(key.destinations().stream()))));
        return keys.isEmpty()
                ? Stream.empty()
                : Stream.of(
                        new Warning(
                                "pauses_left_behind",
                                keys
                                        + ". A pause does not follow its key: pause it in its new queue, or resume it in the old one"));
    }
}
