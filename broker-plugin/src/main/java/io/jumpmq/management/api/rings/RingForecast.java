package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.RingKey;
import io.jumpmq.management.api.rings.document.DestinationState;
import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.Forecast.Wait;
import io.jumpmq.management.api.rings.document.HeldKeys;
import io.jumpmq.management.api.rings.document.KeyTraffic;
import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.ring.RingChange;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Estimates what a ring change does to the ring's traffic. It works on parts of the ring's document and not on the broker's objects,
 * so that the command line can use it too, even for queues that do not exist yet.
 *
 * @param <D> how the change identifies a destination
 */
public final class RingForecast<D> {
    private static final int MAX_PAUSED_KEYS = 100;

    private final RingChange<D> change;
    private final Function<D, String> names;
    private final Map<D, DestinationState> states;
    private final Set<D> retiring;

    /**
     * Creates a forecast.
     *
     * @param states of those destinations that exist
     * @param retiring the queues whose backlogs move with their keys
     */
    public RingForecast(
            RingChange<D> change, Function<D, String> names, Map<D, DestinationState> states, Set<D> retiring) {
        this.change = change;
        this.names = names;
        this.states = states;
        this.retiring = retiring;
    }

    /**
     * Computes the forecast. To estimate the share of messages that move, it looks up each hot key's old and new destination. For the
     * other messages it assumes the share of keys that move.
     *
     * @param isReadable whether the user may see the keys of the queue with this name
     */
    public Forecast of(KeyTraffic keys, RingOrder order, HeldKeys held, Predicate<String> isReadable) {
        List<Forecast.HotKey> movedKeys = new ArrayList<>();
        double moved = 0;
        double others = 1;
        boolean isKnown = keys.distinctKeys() > 0;
        for (KeyTraffic.HotKey hot : keys.hotKeys()) {
            OptionalLong hash = parse(hot.hash());
            if (hash.isEmpty()) { // The key is hidden from this user, so its move is unknown.
                isKnown = false;
                continue;
            }
            D from = change.before().destinationOf(hash.getAsLong());
            D to = change.after().destinationOf(hash.getAsLong());
            others -= hot.share();
            if (!Objects.equals(from, to)) {
                moved += hot.share();
                movedKeys.add(new Forecast.HotKey(
                        hot.key(),
                        hot.share(),
                        from == null ? null : names.apply(from),
                        to == null ? null : names.apply(to)));
            }
        }
        moved += Math.max(0, others) * change.movement().total();
        List<Forecast.PausedKey> paused = movedPausedKeys(change, held.pausedKeys(), names, this::plainName);
        List<Forecast.PausedKey> listed = paused.stream()
                .limit(MAX_PAUSED_KEYS)
                .map(key -> isReadable.test(key.queue()) ? key : key.hidden())
                .toList();
        int omitted = paused.size() - listed.size() + held.pausedKeysOmitted();
        RingWarnings<D> warnings = new RingWarnings<>(change, names);
        return new Forecast(
                isKnown ? Double.valueOf(Math.min(1, moved)) : null,
                movedKeys,
                listed,
                omitted,
                warnings.strandedMessages(states, retiring),
                order.ordered() ? longestWait(order.timeoutMillis()) : null,
                keys.unansweredNodes(),
                Stream.concat(
                                RingWarnings.ofPausedKeys(listed, omitted),
                                warnings.ofExchange(states, retiring, order.ordered()).stream())
                        .toList());
    }

    private String plainName(D destination) {
        DestinationState state = states.get(destination);
        return state == null ? names.apply(destination) : state.name().destination();
    }

    /**
     * The paused keys that a change moves away from their queues. A key whose hash is unknown is listed as uncertain if its queue
     * loses any keys.
     *
     * @param plainNames gives the names that {@link HeldKeys.PausedKey#destinations} has
     */
    static <D> List<Forecast.PausedKey> movedPausedKeys(
            RingChange<D> change,
            List<HeldKeys.PausedKey> keys,
            Function<D, String> names,
            Function<D, String> plainNames) {
        List<Forecast.PausedKey> moved = new ArrayList<>();
        // Caches whether a paused key with an unknown hash may move. That depends only on which of the ring's
        // destinations lead to the key's queue, and is expensive to compute: it examines every pair of destinations
        // between which keys move.
        Map<List<String>, Boolean> withoutHash = new HashMap<>();
        for (HeldKeys.PausedKey key : keys) {
            OptionalLong hash = parse(key.hash());
            Function<List<String>, Boolean> mayLeave = routes -> {
                Set<String> routeNames = Set.copyOf(routes);
                return RingKey.mayLeave(hash, one -> routeNames.contains(plainNames.apply(one)), change);
            };
            boolean moves = hash.isPresent()
                    ? mayLeave.apply(key.destinations())
                    : withoutHash.computeIfAbsent(key.destinations(), mayLeave);
            if (moves && !key.leftBehind()) {
                D to = hash.isPresent() ? change.after().destinationOf(hash.getAsLong()) : null;
                moved.add(new Forecast.PausedKey(
                        key.key(), key.hex(), key.queue(), hash.isPresent(), to == null ? null : names.apply(to)));
            }
        }
        return moved;
    }

    /** The queues for which an ordered ring would wait. */
    private List<DestinationState> awaited() {
        return RingWarnings.losing(change).stream()
                .filter(one -> !retiring.contains(one))
                .flatMap(one -> Stream.ofNullable(states.get(one)))
                .filter(state -> !state.name().isExchange())
                .toList();
    }

    /** Null if no key moves between queues. */
    private @Nullable Wait longestWait(long timeoutMillis) {
        List<DestinationState> awaited = awaited();
        if (awaited.isEmpty()) {
            return null;
        }
        DestinationState slowest = awaited.stream()
                .max(Comparator.<DestinationState>comparingDouble(RingForecast::secondsToSettle)
                        .thenComparingLong(DestinationState::stuckKeys)
                        .thenComparingLong(DestinationState::backlog))
                .orElseThrow();
        double seconds = secondsToSettle(slowest);
        return new Wait(
                slowest.name().destination(),
                slowest.messages(),
                Double.isFinite(seconds) ? seconds : null,
                timeoutMillis,
                awaited.stream()
                        .filter(one -> one.lacksConsumers() && one.backlog() > 0)
                        .map(one -> one.name().destination())
                        .toList(),
                describeWait(slowest, seconds));
    }

    private static String describeWait(DestinationState slowest, double seconds) {
        Long messages = slowest.messages();
        String wait = "To stay in order, moved keys may wait ";
        String until = "until " + slowest.name().destination() + " has settled "
                + (messages == null ? "its messages" : Amounts.counted(messages, "message")) + ".";
        if (!Double.isFinite(seconds)) {
            return wait + until + " That queue " + obstacle(slowest);
        }
        return wait
                + (seconds < 1
                        ? "for less than a second."
                        : "for about " + Amounts.count(Math.round(seconds)) + " s, " + until);
    }

    private static String obstacle(DestinationState queue) {
        String risk = " If the wait times out, moved keys may be processed out of order.";
        if (queue.messages() == null) {
            return "is down." + risk;
        } else if (queue.stuckKeys() > 0) {
            return "has " + Amounts.counted(queue.stuckKeys(), "stuck key") + "." + risk;
        }
        return "has settled nothing recently." + (queue.lacksConsumers() ? risk : "");
    }

    /**
     * Estimates how long a queue needs to settle its backlog. The result is infinite for a queue that is down, or that
     * has a backlog and settles nothing. The rate of the other keys says nothing about a stuck key, so that makes it infinite too.
     */
    private static double secondsToSettle(DestinationState queue) {
        if (queue.messages() == null) {
            return Double.POSITIVE_INFINITY;
        }
        return queue.backlog() == 0 ? 0 : queue.backlog() / (queue.stuckKeys() > 0 ? 0 : queue.settleRate());
    }

    private static OptionalLong parse(@Nullable String hash) {
        return hash == null ? OptionalLong.empty() : OptionalLong.of(HexFormat.fromHexDigitsToLong(hash));
    }
}
