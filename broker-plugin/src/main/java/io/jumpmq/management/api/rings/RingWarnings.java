package io.jumpmq.management.api.rings;

import static io.jumpmq.text.Amounts.percent;

import io.jumpmq.management.api.rings.document.DestinationState;
import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.ScaledWeights;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What an operator should know before a ring change. The HTTP API and the command line give the same warnings.
 *
 * @param <D> how the change identifies a destination
 */
public final class RingWarnings<D> {
    private static final int MAX_NAMES = 5;

    /**
     * A change gets a warning if it moves more than this multiple of the smallest share of keys that must move to reach
     * the new weights. Removing one of several equal destinations stays just below it.
     */
    private static final double USUAL_MULTIPLE = 2;

    /** Keeps a change that moves exactly that multiple from getting a warning through a floating-point error. */
    private static final double TOLERANCE = 1e-12;

    private final RingChange<D> change;
    private final Function<D, String> names;

    public RingWarnings(RingChange<D> change, Function<D, String> names) {
        this.change = change;
        this.names = names;
    }

    /** The share of keys that any method must move to reach the new shares: the sum of what the destinations lose. */
    public static double minimum(RingChange<?> change) {
        long before = change.before().bucketCount();
        long after = change.after().bucketCount();
        if (before == 0 || after == 0) {
            return before == after ? 0 : 1;
        }
        long lost = change.weights().values().stream()
                .mapToLong(weight -> Math.max(0, weight.before() * after - weight.after() * before))
                .sum();
        return (double) lost / (before * after);
    }

    /** The destinations that lose keys to another one. Those with the largest flows come first. */
    static <D> List<D> losing(RingChange<D> change) {
        if (change.after().bucketCount() == 0) {
            return List.of();
        }
        Stream<D> first = change.movement().largestFlows(RingDocuments.MAX_FLOWS).stream()
                .flatMap(flow -> Stream.ofNullable(flow.from()));
        return Stream.concat(first, change.movement().losing().stream())
                .distinct()
                .toList();
    }

    /** The warnings that follow from the ring's buckets alone, without a running broker. */
    public List<Warning> ofBuckets() {
        return ofBuckets(minimalOption());
    }

    /** @param remedy ends the warning about needless movement */
    private List<Warning> ofBuckets(String remedy) {
        if (change.before().bucketCount() > 0 && change.after().bucketCount() == 0) {
            return List.of(new Warning(
                    "empty",
                    "the ring will be empty, so it will drop every message that is not mandatory, unless it has an"
                            + " alternate exchange"));
        } else if (change.movement().total() <= USUAL_MULTIPLE * minimum(change) + TOLERANCE) {
            return List.of();
        }
        return List.of(new Warning(
                "excess_movement",
                percent(change.movement().total() - minimum(change))
                        + " of all keys move although the new shares do not require it. Every bucket that is added or"
                        + " removed moves keys, so change few weights, and give new rings large ones, such as 100"
                        + remedy));
    }

    /** Empty if no share changes. The user then wants other weights, which {@code --minimal} would scale back. */
    private String minimalOption() {
        if (minimum(change) == 0) {
            return "";
        }
        Map<D, Integer> wanted = new LinkedHashMap<>();
        change.weights().forEach((destination, weight) -> wanted.put(destination, weight.after()));
        return ScaledWeights.of(change.before().weights(), wanted).fit() == ScaledWeights.Fit.FITS
                ? ". With --minimal, 'ring set' and 'ring drain' move only the keys that must move"
                : ". The option --minimal would avoid that, but these shares do not fit the sum of this ring's weights";
    }

    /** All warnings for the ring of a running broker. */
    List<Warning> ofExchange(Map<D, DestinationState> states, Set<D> retiring, boolean isOrdered) {
        List<Warning> all = new ArrayList<>();
        Stream<D> missing = whose(weight -> weight.before() == 0).filter(one -> !states.containsKey(one));
        add(all, "missing", missing, "the broker refuses a destination that does not exist; first declare ");

        Predicate<D> hasNoConsumers = having(states, DestinationState::lacksConsumers);
        Stream<D> gaining = change.movement().gaining().stream();
        add(all, "no_consumers", gaining.filter(hasNoConsumers), "keys move to queues without consumers: ");

        ToLongFunction<D> backlog = one -> backlog(states, one);
        Predicate<D> isDown = having(states, state -> RingReachability.DOWN.equals(state.state()));
        List<DestinationState> down = change.movement().gaining().stream()
                .filter(isDown)
                .flatMap(one -> Stream.ofNullable(states.get(one)))
                .toList();
        if (!down.isEmpty()) {
            double share = change.movement().shareTo(one -> one != null && isDown.test(one));
            all.add(new Warning(
                    "moved_to_down",
                    "this moves " + percent(share) + " of all keys to destinations that are down: " + withNodes(down)));
        }
        long messages = strandedMessages(states, retiring);
        if (messages > 0) {
            all.add(
                    new Warning(
                            "stranded",
                            "this strands " + Amounts.counted(messages, "message")
                                    + ", because these queues leave the ring with a backlog and without consumers: "
                                    + list(stranded(states, retiring).map(names))
                                    + (change.after().bucketCount() == 0
                                            ? ""
                                            : ". To move the messages too, retire the queues with 'jumpmq ring drain --move'")));
        }
        if (!isOrdered) {
            List<D> losing = losing(change).stream()
                    .filter(one -> !retiring.contains(one))
                    .toList();
            String risk =
                    "the ring is not ordered (x-ordered), so a moved key's newer messages may overtake its older ones. ";
            add(
                    all,
                    "reordered",
                    losing.stream().filter(one -> backlog.applyAsLong(one) > 0),
                    risk
                            + String.format(
                                    Locale.ROOT,
                                    "The queues that lose keys have a backlog of %,d: ",
                                    losing.stream().mapToLong(backlog).sum()));
            add(
                    all,
                    "backlog_unknown",
                    losing.stream().filter(having(states, state -> state.messages() == null)),
                    risk + "The backlog of these destinations is unknown: ");
        }
        Stream<D> pinned = whose(RingChange.Weight::changed)
                .filter(one -> !retiring.contains(one))
                .filter(having(states, DestinationState::pinned));
        add(all, "pinned", pinned, "these destinations stay pinned, so a bind will not change their new weights: ");
        all.addAll(retiring.isEmpty() ? ofBuckets() : ofBuckets("")); // A retirement cannot scale the other weights.
        return all;
    }

    /** The messages in the queues that leave the ring without consumers. */
    long strandedMessages(Map<D, DestinationState> states, Set<D> retiring) {
        return stranded(states, retiring).mapToLong(one -> backlog(states, one)).sum();
    }

    private Stream<D> stranded(Map<D, DestinationState> states, Set<D> retiring) {
        return whose(weight -> weight.after() == 0)
                .filter(one -> !retiring.contains(one))
                .filter(having(states, state -> state.lacksConsumers() && state.backlog() > 0));
    }

    private long backlog(Map<D, DestinationState> states, D destination) {
        DestinationState state = states.get(destination);
        return state == null ? 0 : state.backlog();
    }

    /** @param omitted the number of further paused keys, which have not been examined or listed */
    static Stream<Warning> ofPausedKeys(List<Forecast.PausedKey> keys, int omitted) {
        String named = list(keys.stream()
                .map(key -> pausedKey(key.key(), key.hex(), key.queue())
                        + (key.certain()
                                ? " moves to " + Objects.requireNonNullElse(key.to(), "no queue")
                                : " may move")));
        String more = omitted == 0 ? "" : Amounts.counted(omitted, "unlisted paused key") + " may move";
        String all = named + (named.isEmpty() || more.isEmpty() ? "" : ", and ") + more;
        return all.isEmpty()
                ? Stream.empty()
                : Stream.of(new Warning(
                        "paused_keys",
                        all + ". A pause does not follow its key: the new queue delivers the key's later messages"));
    }

    static String pausedKey(@Nullable String key, @Nullable String hex, String queue) {
        return "paused key " + (key != null ? key : "--hex " + hex) + " of " + queue;
    }

    /** Lists the first few of these destinations, and the nodes of all. */
    static String withNodes(List<DestinationState> destinations) {
        String nodes = destinations.stream()
                .flatMap(one -> Stream.ofNullable(one.node()))
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
        return list(destinations.stream()
                        .map(one -> (one.name().isExchange() ? "exchange " : "")
                                + one.name().destination()))
                + (nodes.isEmpty() ? "" : " (on " + nodes + ")");
    }

    private Predicate<D> having(Map<D, DestinationState> states, Predicate<DestinationState> condition) {
        return one -> Optional.ofNullable(states.get(one)).filter(condition).isPresent();
    }

    private Stream<D> whose(Predicate<RingChange.Weight> weight) {
        return change.weights().entrySet().stream()
                .filter(entry -> weight.test(entry.getValue()))
                .map(Map.Entry::getKey);
    }

    private void add(List<Warning> all, String kind, Stream<D> destinations, String text) {
        String named = list(destinations.map(names));
        if (!named.isEmpty()) {
            all.add(new Warning(kind, text + named));
        }
    }

    /** Lists the first few of these names, in alphabetical order. */
    static String list(Stream<String> names) {
        List<String> all = names.sorted().toList();
        String first = String.join(", ", all.subList(0, Math.min(all.size(), MAX_NAMES)));
        return first + (all.size() > MAX_NAMES ? " and " + (all.size() - MAX_NAMES) + " more" : "");
    }
}
