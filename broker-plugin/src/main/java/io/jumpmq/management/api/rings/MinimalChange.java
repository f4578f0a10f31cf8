package io.jumpmq.management.api.rings;

import static java.util.stream.Collectors.joining;

import io.jumpmq.management.api.rings.document.DestinationName;
import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.Scaling;
import io.jumpmq.management.api.rings.document.Warning;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.ScaledWeights;
import io.jumpmq.text.Shell;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A change with the option {@code --minimal}: its {@link ScaledWeights}, the reasons to refuse it, and its part of a
 * preview. The HTTP API and the command line share it.
 *
 * @param <D> how the ring identifies a destination
 */
public final class MinimalChange<D> {
    /** The field of a request that asks for such a change. */
    static final String FIELD = "minimal";

    /** A ring that is too small should be enlarged until its smallest weight is at least this. */
    private static final int RECOMMENDED_WEIGHT = 100;

    private static final String ALL_WOULD_WAIT =
            "the ring is ordered, so with --minimal all queues that gain keys would wait for these queues, ";

    /**
     * How messages and commands name a ring and its destinations.
     *
     * @param ring the arguments that select the ring in a command, quoted for a shell
     */
    public record Names<D>(String ring, Function<D, String> of, Predicate<D> isQueue) {
        public static String ofExchange(String vhost, String exchange) {
            return Shell.quote(exchange) + (vhost.equals("/") ? "" : " -p " + Shell.quote(vhost));
        }
    }

    private final RingState<D> before;
    private final Map<D, Integer> present;
    private final Map<D, Integer> named;
    private final Names<D> names;
    private final ScaledWeights<D> scaled;

    /** Scales the {@code named} weights, together with the present weights of all other destinations. */
    public MinimalChange(RingState<D> before, Map<D, Integer> named, Names<D> names) {
        this.before = before;
        this.present = before.weights();
        this.named = named;
        this.names = names;
        this.scaled = ScaledWeights.of(present, named);
    }

    /** Every destination's scaled weight. */
    public Map<D, Integer> weights() {
        return scaled.weights();
    }

    /** Whether the change gives a destination another weight. */
    public boolean changes(D destination) {
        return !present.getOrDefault(destination, 0).equals(weights().get(destination));
    }

    /** Whether the change leads to exactly the weights that this ring has. */
    public boolean leadsTo(RingState<D> ring) {
        Map<D, Integer> remaining = new LinkedHashMap<>(weights());
        remaining.values().removeIf(weight -> weight == 0);
        return scaled.fit() == ScaledWeights.Fit.FITS && remaining.equals(ring.weights());
    }

    /**
     * Whether the wanted shares depend on the weights of destinations that were not named. The same request then means
     * other shares once those weights have been scaled.
     */
    public boolean isRelative() {
        return !onlyRemoves() && !named.keySet().containsAll(present.keySet());
    }

    private boolean onlyRemoves() {
        return named.values().stream().allMatch(weight -> weight == 0);
    }

    /**
     * Why the ring cannot take the scaled weights, with the alternatives and their costs; empty if it can.
     *
     * @param reserveBuckets called with the size of each ring that is built to compute a cost
     */
    public Optional<String> misfit(LongConsumer reserveBuckets) {
        return switch (scaled.fit()) {
            case FITS -> Optional.empty();
            case RING_TOO_SMALL ->
                Optional.of("the ring is too small for --minimal: its weights add up to " + before.bucketCount()
                        + ", so rounding would change a destination's share by "
                        + RingWarnings.percent(scaled.roundingError()) + " of that share, and the limit is "
                        + RingWarnings.percent(ScaledWeights.MAX_ROUNDING_ERROR) + withoutOption(reserveBuckets)
                        + enlargement(reserveBuckets));
            case WEIGHT_TOO_LARGE ->
                Optional.of("--minimal would exceed the largest weight, " + Ring.MAX_WEIGHT + ", for "
                        + list(weights().keySet().stream()
                                .filter(one -> weights().getOrDefault(one, 0) > Ring.MAX_WEIGHT))
                        + withoutOption(reserveBuckets));
            case RING_TOO_LARGE ->
                Optional.of("the ring is too large for --minimal: it would exceed " + Ring.MAX_BUCKETS
                        + " buckets during the change. Make the change in smaller steps, or omit --minimal");
        };
    }

    private String withoutOption(LongConsumer reserveBuckets) {
        return ". Without --minimal, the change moves " + cost(named, reserveBuckets) + " of all keys";
    }

    /**
     * Advises larger weights; empty if the limits allow none that are large enough. Before a mere removal, the advice
     * enlarges the present weights, because setting a weight to 0 would not replace {@code ring drain}.
     */
    private String enlargement(LongConsumer reserveBuckets) {
        Map<D, Integer> larger = new LinkedHashMap<>(onlyRemoves() ? present : scaled.wanted());
        int factor = factor(larger);
        larger.replaceAll((destination, weight) -> weight * factor);
        if (factor == 1 || (onlyRemoves() && ScaledWeights.of(larger, named).fit() != ScaledWeights.Fit.FITS)) {
            return "";
        }
        String advice = (onlyRemoves()
                        ? ". To use --minimal, first multiply all weights by " + factor
                        : ". To use --minimal for later changes, multiply the wanted weights by " + factor + " now")
                + ". That moves " + cost(larger, reserveBuckets) + " of all keys once, and clients must then bind"
                + " with the new weights, unless you pin them";
        if (!larger.keySet().stream().allMatch(names.isQueue())) {
            return advice; // A command cannot name an exchange as a destination.
        }
        return advice + ": "
                + command(
                        "set",
                        larger.entrySet().stream().map(one -> names.of().apply(one.getKey()) + "=" + one.getValue()));
    }

    /** The power of ten that brings the smallest weight to the recommended one, as far as a ring's limits allow. */
    private static int factor(Map<?, Integer> weights) {
        IntSummaryStatistics sizes = weights.values().stream()
                .mapToInt(Integer::intValue)
                .filter(weight -> weight > 0)
                .summaryStatistics();
        int factor = 1;
        while (sizes.getMin() * factor < RECOMMENDED_WEIGHT
                && sizes.getMax() * factor * 10 <= Ring.MAX_WEIGHT
                && sizes.getSum() * factor * 10 <= Ring.MAX_BUCKETS) {
            factor *= 10;
        }
        return factor;
    }

    private String cost(Map<D, Integer> weights, LongConsumer reserveBuckets) {
        reserveBuckets.accept(before.bucketCount()
                + weights.values().stream().mapToLong(Integer::longValue).sum());
        return RingWarnings.percent(
                RingPlan.of(before, weights).change().movement().total());
    }

    private String command(String verb, Stream<String> arguments) {
        List<String> all = arguments.toList();
        boolean looksLikeOption = all.stream().anyMatch(argument -> argument.startsWith("-"));
        return "jumpmq ring " + verb + " " + names.ring() + (looksLikeOption ? " -- " : " ")
                + all.stream().map(Shell::quote).collect(joining(" "));
    }

    /**
     * Why the change would stall an ordered ring, with the alternatives; empty if it would not.
     *
     * @param hangs whether the broker reports that a destination's consumer hangs
     */
    public Optional<String> stall(Forecast forecast, Predicate<D> hangs) {
        Forecast.Wait wait = forecast.longestWait();
        return wait == null
                ? Optional.empty()
                : stallWithoutConsumers(wait.withoutConsumers()).or(() -> stallByHangs(hangs));
    }

    /** A retirement is no alternative here, because it waits for the hanging deliveries too. */
    private Optional<String> stallByHangs(Predicate<D> hangs) {
        String queues = list(whoseWeightChanges(-1).filter(names.isQueue()).filter(hangs));
        return queues.isEmpty()
                ? Optional.empty()
                : Optional.of(ALL_WOULD_WAIT + "whose consumers hang: " + queues
                        + ". Repair or stop those consumers' processes, and then try again. This command names them: "
                        + "jumpmq ring check " + names.ring());
    }

    private Optional<String> stallWithoutConsumers(List<String> queues) {
        if (queues.isEmpty()) {
            return Optional.empty();
        }
        String reason = ALL_WOULD_WAIT + "which have a backlog and no consumer: " + RingWarnings.list(queues.stream());
        return Optional.of(
                queues.size() < present.size()
                        ? reason + ". Start their consumers, or retire them: "
                                + command("drain --move", queues.stream())
                        : reason + ". Start their consumers; 'ring drain --move' cannot retire all queues of a ring");
    }

    /**
     * Describes the scaling, for a preview.
     *
     * @param isPinned whether a destination is pinned after the change
     */
    public Scaling document(Forecast forecast, Predicate<D> isPinned, Function<D, String> plainNames) {
        List<Scaling.Weight> all = new ArrayList<>();
        weights()
                .forEach((one, weight) -> all.add(new Scaling.Weight(
                        DestinationName.of(
                                plainNames.apply(one), !names.isQueue().test(one)),
                        present.getOrDefault(one, 0),
                        scaled.wanted().getOrDefault(one, 0),
                        weight)));
        return new Scaling(all, scaled.roundingError(), warnings(forecast, isPinned));
    }

    private List<Warning> warnings(Forecast forecast, Predicate<D> isPinned) {
        List<Warning> all = new ArrayList<>();
        if (forecast.longestWait() != null) {
            all.add(new Warning(
                    "all_wait",
                    "the ring is ordered, so all queues that gain keys (" + list(whoseWeightChanges(1))
                            + ") deliver no new messages until the shrinking queues (" + list(whoseWeightChanges(-1))
                            + ") have settled their older ones"));
        }
        String unpinned = list(weights().keySet().stream().filter(this::changes).filter(isPinned.negate()));
        if (!unpinned.isEmpty()) {
            all.add(new Warning(
                    "unpinned",
                    "clients' binds would undo the new weights of " + unpinned + ". To keep them, add --pin to"
                            + " 'ring set' or 'ring drain', or use 'Set and pin' on the ring's page"));
        }
        return all;
    }

    /** The destinations whose weights rise if the sign is 1, or fall if it is -1. */
    private Stream<D> whoseWeightChanges(int sign) {
        return weights().entrySet().stream()
                .filter(one -> Integer.signum(one.getValue() - present.getOrDefault(one.getKey(), 0)) == sign)
                .map(Map.Entry::getKey);
    }

    private String list(Stream<D> destinations) {
        return RingWarnings.list(destinations.map(names.of()));
    }
}
