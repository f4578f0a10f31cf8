package io.jumpmq.cli.ring;

import static io.jumpmq.text.Amounts.percent;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.InertWriter;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.Table;
import io.jumpmq.management.api.rings.RingWarnings;
import io.jumpmq.management.api.rings.document.Agreement;
import io.jumpmq.management.api.rings.document.DestinationName;
import io.jumpmq.management.api.rings.document.KeyTraffic;
import io.jumpmq.management.api.rings.document.Load;
import io.jumpmq.management.api.rings.document.StatusDocument;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.ring.Movement;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingCommand;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Rings and their changes, as text for people and as values for JSON. */
public final class RingReport {
    private static final int BAR_WIDTH = 30;
    private static final int WIDEST_MATRIX = 8;
    private static final int LONGEST_LABEL = 40;
    static final String PINNED_AFTERWARDS = "Pinned afterwards";
    static final String NO_DESTINATION = "(none)";
    private static final int MIN_NAME_WIDTH = "destination".length();

    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    private RingReport() {}

    static String show(String title, PinnedRing ring, RingHealth health) {
        RingState<String> state = ring.state();
        StringBuilder text =
                new StringBuilder(head(title, state)).append(health.banner()).append(health.waits());
        Map<String, Integer> weights = state.weights();
        int max = weights.values().stream().mapToInt(Integer::intValue).max().orElse(1);
        Map<Integer, String> formatted = new HashMap<>(); // A large ring has few different weights.
        Function<Integer, String> format =
                weight -> String.format(Locale.ROOT, "%6d  %6s  ", weight, percent(share(weight, state)))
                        + bar((double) weight / max);
        String table = ShortLists.table(
                new Table().add("destination", "weight    share"),
                byImportance(weights.keySet(), name -> health.mark(name).isEmpty() ? 0 : 1),
                name -> List.of(formatted.computeIfAbsent(weights.getOrDefault(name, 0), format) + health.mark(name)));
        text.append(weights.isEmpty() ? "" : "\n" + table);
        return text.append(pins("Pinned", ring.pins())).append(health.table()).toString();
    }

    /** The destinations of a small ring keep their order. */
    private static List<String> byImportance(Set<String> destinations, ToIntFunction<String> importance) {
        if (!ShortLists.isLong(destinations)) {
            return List.copyOf(destinations);
        }
        Map<Integer, List<String>> ranks = new TreeMap<>(Comparator.reverseOrder());
        destinations.forEach(name -> ranks.computeIfAbsent(importance.applyAsInt(name), unused -> new ArrayList<>())
                .add(name));
        return ranks.values().stream().flatMap(List::stream).toList();
    }

    /** A paragraph that lists pinned weights; empty if there are none. */
    static String pins(String heading, Map<String, Integer> pins) {
        List<String> all = pins.entrySet().stream()
                .map(pin -> cell(pin.getKey()) + "=" + pin.getValue())
                .toList();
        return all.isEmpty()
                ? ""
                : "\n" + heading + ": " + (ShortLists.isLong(all) ? ShortLists.names(all) : String.join(", ", all))
                        + "\n";
    }

    /** Pinned weights by their destinations' display names. */
    static Map<String, Integer> json(Map<String, Integer> pins) {
        Map<String, Integer> json = new LinkedHashMap<>();
        pins.forEach((name, weight) -> json.put(RingFile.shown(name), weight));
        return json;
    }

    /**
     * A table of each destination's expected share, and its observed shares of the messages and of the sampled keys.
     */
    private static String observed(StatusDocument ring) {
        Table table = new Table().add("destination", "expected  messages since epoch  keys in the sample");
        for (StatusDocument.Destination one : ring.destinations()) {
            table.add(
                    cell(shownDestination(one.name())),
                    String.format(
                            Locale.ROOT,
                            "%8s  %11d  %7s  %8d  %8s",
                            percent(one.share()),
                            one.routed(),
                            optionalPercent(one.routedShare()),
                            one.sampledKeys(),
                            optionalPercent(one.sampledShare())));
        }
        return "\n" + table.text();
    }

    /** Describes the messages that the nodes have routed. */
    static String traffic(StatusDocument ring, boolean byDestination) {
        StringBuilder text = new StringBuilder(byDestination ? observed(ring) : "");
        text.append(String.format(
                Locale.ROOT,
                "%nmessages      %,d routed, %,d unroutable since epoch %d%n",
                ring.routed(),
                ring.unroutable(),
                ring.epoch()));
        for (String node : ring.keys().unansweredNodes()) {
            text.append("incomplete    node ")
                    .append(printable(node))
                    .append(" has not answered: its messages and keys are not counted\n");
        }
        text.append(String.format(
                Locale.ROOT,
                "keys          about %,d distinct, %,d of them sampled%n",
                ring.keys().distinctKeys(),
                ring.sampledKeys()));
        StatusDocument.Uniformity test = ring.uniformity();
        if (test.pValue() != null) {
            text.append(String.format(
                    Locale.ROOT,
                    "chi-squared   %.2f on %d degrees of freedom, p = %.4f, max/mean %.3f%n",
                    test.chiSquared(),
                    test.degreesOfFreedom(),
                    test.pValue(),
                    test.maxToMean()));
        }
        text.append("verdict       ")
                .append(test.verdict())
                .append(unevenLoad(ring.load())
                        .map(load -> "; WARNING: " + load)
                        .orElse(""))
                .append('\n');
        for (KeyTraffic.HotKey hot : ring.keys().hotKeys()) {
            text.append(String.format(
                    Locale.ROOT,
                    "hot key       %s: %s of recent messages, to %s%n",
                    label(hot.key()),
                    percent(hot.share()),
                    hot.destinationName().map(RingReport::shownDestination).orElse("")));
        }
        return text.toString();
    }

    /** Names the busiest destination if the {@code load} of a report is uneven. */
    public static Optional<String> unevenLoad(@Nullable Load load) {
        return load != null && load.verdict().equals("uneven")
                ? Optional.of(String.format(
                        Locale.ROOT,
                        "the load is uneven: %s gets %s of the messages, %.2f times its share",
                        MovedTraffic.name(load.busiest()),
                        percent(load.share()),
                        load.ratio()))
                : Optional.empty();
    }

    private static String shownDestination(DestinationName name) {
        return cell(RingFile.name(name));
    }

    static String optionalPercent(@Nullable Double share) {
        return share == null ? "-" : percent(share);
    }

    /**
     * Keeps a name on its line and in its column: each control character becomes one visible character, and
     * bidirectional controls are escaped before the column is measured.
     */
    static String printable(String text) {
        return InertWriter.escape(CONTROL.matcher(text).replaceAll("\uFFFD"));
    }

    /** Describes a plan, with the pins that the ring has afterwards. */
    static String plan(
            String title, RingPlan<String> plan, MovedTraffic traffic, Map<String, Integer> pins, Format format) {
        return format == Format.json
                ? Json.pretty(json(plan, traffic, pins))
                : plan(title, plan, pins, summary(plan.change(), traffic), flows(plan.change())) + traffic.scaling();
    }

    private static String plan(
            String title, RingPlan<String> plan, Map<String, Integer> pins, String summary, String flows) {
        RingState<String> before = plan.change().before();
        RingState<String> after = plan.change().after();
        StringBuilder text = new StringBuilder(head(title, before));
        if (plan.commands().isEmpty()) {
            return text.append(pins.isEmpty() ? "\nNothing to do" : "\nNo keys move")
                    .append(": the ring has these weights already.\n")
                    .append(pins(PINNED_AFTERWARDS, pins))
                    .toString();
        }
        List<RingCommand<String>> commands = plan.commands();
        List<RingCommand<String>> shown = ShortLists.isLong(commands) ? commands.subList(0, ShortLists.KEPT) : commands;
        text.append(summary)
                .append('\n')
                .append(comparison(before, after))
                .append(flows)
                .append("\nCommands\n");
        shown.forEach(command -> text.append("  ").append(line(command)).append('\n'));
        return text.append(ShortLists.rest(commands.size() - shown.size(), "command"))
                .append(pins(PINNED_AFTERWARDS, pins))
                .toString();
    }

    /**
     * Describes a planned change of weights for a ring file. If the ring uses RabbitMQ's hash algorithm, it also shows
     * which keys the same change would move on RabbitMQ.
     */
    static String planOfFile(String title, WeightChange change, Map<String, Integer> pins, Format format) {
        RingPlan<String> plan = change.plan();
        MovedTraffic traffic = change.complete(MovedTraffic.ofFile(plan.change()), pins);
        RingState<String> before = plan.change().before();
        if (before.algorithm() != HashAlgorithm.RABBITMQ || before.seed() != 0 || before.bucketCount() == 0) {
            return plan(title, plan, traffic, pins, format);
        }
        RingChange<String> onRabbitMq = RabbitMqRingState.change(before, change.weights());
        if (format == Format.json) {
            Map<String, Object> json = json(plan, traffic, pins);
            json.put("rabbitmq", json(onRabbitMq, null));
            return Json.pretty(json);
        }
        return plan(
                        title,
                        plan,
                        pins,
                        movement(plan.change(), " on JumpMQ")
                                + movement(onRabbitMq, " on RabbitMQ, by unbinding and binding in the order given")
                                + minimum(plan.change())
                                + traffic.warnings(),
                        "")
                + traffic.scaling();
    }

    /** Describes a plan, and the current ring on each node. */
    static String preview(
            String title,
            WeightChange change,
            JsonNode nodes,
            RingHealth health,
            Map<String, Integer> pins,
            Format format) {
        RingPlan<String> plan = change.plan();
        MovedTraffic traffic = change.complete(health.forecast(plan.change()), pins);
        if (format == Format.json) {
            Map<String, Object> json = json(plan, traffic, pins);
            json.put("moved_to_down", health.movedToDown(plan.change()));
            nodes.properties().forEach(field -> json.put(field.getKey(), field.getValue()));
            return Json.pretty(json);
        }
        String each = nodes(JsonRecords.read(nodes, Agreement.class));
        return plan(title, plan, traffic, pins, format) + (each.isEmpty() ? "" : "\nCurrent ring\n" + each);
    }

    static String difference(RingChange<String> change, MovedTraffic traffic) {
        RingState<String> before = change.before();
        RingState<String> after = change.after();
        if (RingFile.digest(before).equals(RingFile.digest(after))) {
            return "Both rings route every key identically (digest " + RingFile.digest(before) + ").\n";
        }
        return summary(change, traffic).stripLeading() + "\n" + comparison(before, after) + flows(change);
    }

    static Map<String, Object> json(RingState<String> state) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("algorithm", state.algorithm().toString());
        json.put("seed", state.seed());
        json.put("epoch", state.epoch());
        json.put("digest", RingFile.digest(state));
        json.put("buckets", state.bucketCount());
        Map<String, Object> destinations = new LinkedHashMap<>();
        state.weights()
                .forEach((name, weight) -> destinations.put(
                        RingFile.shown(name),
                        Map.of("weight", weight, "share", (double) weight / state.bucketCount())));
        json.put("destinations", destinations);
        return json;
    }

    static Map<String, Object> json(RingChange<String> change, @Nullable List<RingCommand<String>> commands) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("before", json(change.before()));
        json.put("after", json(change.after()));
        if (commands != null) {
            json.put("commands", commands.stream().map(RingReport::json).toList());
        }
        Movement<String> movement = change.movement();
        json.put("moved", movement.total());
        json.put("moved_minimum", RingWarnings.minimum(change));
        json.put("flows", movement.flows().stream().map(RingReport::json).toList());
        return json;
    }

    private static Map<String, Object> json(RingPlan<String> plan, MovedTraffic traffic, Map<String, Integer> pins) {
        Map<String, Object> json = json(plan.change(), plan.commands());
        traffic.addTo(json);
        json.put("pins", json(pins));
        return json;
    }

    private static Map<String, Object> json(RingCommand<String> command) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("command", command instanceof RingCommand.Bind ? "bind" : "remove");
        json.put("destination", RingFile.shown(command.destination()));
        if (command instanceof RingCommand.Bind<String> bind) {
            json.put("weight", bind.weight());
        }
        return json;
    }

    private static Map<String, Object> json(Movement.Flow<String> flow) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("from", shown(flow.from()));
        json.put("to", shown(flow.to()));
        json.put("share", flow.share());
        return json;
    }

    private static String line(RingCommand<String> command) {
        return command instanceof RingCommand.Bind<String> bind
                ? "bind " + cell(bind.destination()) + " with weight " + bind.weight()
                : "remove " + cell(command.destination());
    }

    private static String head(String title, RingState<String> state) {
        return String.format(
                Locale.ROOT,
                "%s: %,d buckets, %s, epoch %d, digest %s%n",
                title,
                state.bucketCount(),
                state.algorithm() + (state.seed() == 0 ? "" : " with seed " + state.seed()),
                state.epoch(),
                RingFile.digest(state));
    }

    private static String comparison(RingState<String> before, RingState<String> after) {
        Map<String, Integer> was = before.weights();
        Map<String, Integer> is = after.weights();
        Set<String> names = new LinkedHashSet<>(was.keySet());
        names.addAll(is.keySet());
        double max = names.stream()
                .mapToDouble(name ->
                        Math.max(share(was.getOrDefault(name, 0), before), share(is.getOrDefault(name, 0), after)))
                .max()
                .orElse(0);
        Map<RingChange.Weight, String> formatted = new HashMap<>();
        Function<RingChange.Weight, String> format = weight -> String.format(
                Locale.ROOT,
                "%5d → %-5d  %6s → %-6s  %s",
                weight.before(),
                weight.after(),
                percent(share(weight.before(), before)),
                percent(share(weight.after(), after)),
                bar(share(weight.after(), after) / max));
        return ShortLists.table(
                new Table().add("destination", "weight           share"),
                byImportance(names, name -> Math.abs(is.getOrDefault(name, 0) - was.getOrDefault(name, 0))),
                name -> List.of(formatted.computeIfAbsent(
                        new RingChange.Weight(was.getOrDefault(name, 0), is.getOrDefault(name, 0)), format)));
    }

    /** What decides whether to make a change: the keys that move, and the warnings. */
    private static String summary(RingChange<String> change, MovedTraffic traffic) {
        return "\n" + traffic.text(change.movement().total()) + minimum(change) + traffic.warnings();
    }

    private static String minimum(RingChange<String> change) {
        return "The minimum for these shares is " + percent(RingWarnings.minimum(change)) + "\n";
    }

    private static String movement(RingChange<String> change, String where) {
        return "\n" + percent(change.movement().total()) + " of all keys move" + where + "\n"
                + flows(change).stripLeading();
    }

    private static String flows(RingChange<String> change) {
        List<Movement.Flow<String>> flows = change.movement().flows();
        if (flows.isEmpty()) {
            return "";
        }
        Set<String> order = new LinkedHashSet<>(change.before().weights().keySet());
        order.addAll(change.after().weights().keySet());
        Set<String> from =
                ordered(order, flows.stream().map(flow -> name(flow.from())).toList());
        Set<String> to =
                ordered(order, flows.stream().map(flow -> name(flow.to())).toList());
        boolean fits = to.size() <= WIDEST_MATRIX && nameWidth(to) <= LONGEST_LABEL && !ShortLists.isLong(from);
        return "\n" + (fits ? matrix(flows, from, to) : list(flows));
    }

    private static Set<String> ordered(Set<String> order, List<String> names) {
        Set<String> ordered = new LinkedHashSet<>(order);
        ordered.retainAll(new HashSet<>(names));
        ordered.addAll(names); // Also adds the name for "no destination", which is in neither ring.
        return ordered;
    }

    private static String matrix(List<Movement.Flow<String>> flows, Set<String> from, Set<String> to) {
        Map<List<String>, Double> shares = new LinkedHashMap<>();
        flows.forEach(flow -> shares.put(List.of(name(flow.from()), name(flow.to())), flow.share()));
        Table table = new Table().widen(0, MIN_NAME_WIDTH);
        List<String> heading = new ArrayList<>(List.of("from \\ to"));
        for (String target : to) {
            table.alignRight(heading.size()).widen(heading.size(), 7);
            heading.add(cell(target));
        }
        table.add(heading);
        for (String source : from) {
            List<String> row = new ArrayList<>(List.of(cell(source)));
            for (String target : to) {
                Double share = shares.get(List.of(source, target));
                row.add(share == null ? "·" : percent(share));
            }
            table.add(row);
        }
        return table.text();
    }

    private static String list(List<Movement.Flow<String>> flows) {
        double max = flows.get(0).share();
        List<Movement.Flow<String>> shown = ShortLists.isLong(flows) ? flows.subList(0, ShortLists.KEPT) : flows;
        Table table = new Table(" ").widen(0, MIN_NAME_WIDTH).widen(2, MIN_NAME_WIDTH);
        for (Movement.Flow<String> flow : shown) {
            table.add(
                    cell(name(flow.from())),
                    "→",
                    cell(name(flow.to())),
                    String.format(Locale.ROOT, " %7s  %s", percent(flow.share()), bar(flow.share() / max)));
        }
        StringBuilder text = new StringBuilder(table.text());
        if (flows.size() > shown.size()) {
            text.append("and ")
                    .append(flows.size() - shown.size())
                    .append(" smaller flows (--format json lists all)\n");
        }
        return text.toString();
    }

    private static double share(int weight, RingState<String> state) {
        return state.bucketCount() == 0 ? 0 : (double) weight / state.bucketCount();
    }

    /** Draws a bar of up to {@link #BAR_WIDTH} characters, with a resolution of an eighth of a character. */
    public static String bar(double part) {
        int eighths = (int) Math.round(Math.max(0, Math.min(1, part)) * BAR_WIDTH * 8);
        String rest = eighths % 8 == 0 ? "" : String.valueOf((char) ('█' + 8 - eighths % 8));
        return "█".repeat(eighths / 8) + rest;
    }

    public static int nameWidth(Iterable<String> names) {
        int width = MIN_NAME_WIDTH;
        for (String name : names) {
            width = Math.max(width, cell(name).length());
        }
        return width;
    }

    /** A destination's name as a table shows it. */
    public static String cell(String destination) {
        return printable(RingFile.shown(destination));
    }

    /** Formats a key. A long one loses its middle, because similar keys usually differ at one end. */
    public static String label(String text) {
        int[] all = cell(text).codePoints().toArray();
        int end = LONGEST_LABEL / 2;
        return all.length <= LONGEST_LABEL
                ? cell(text)
                : new String(all, 0, end - 1) + "…" + new String(all, all.length - end, end);
    }

    private static @Nullable String shown(@Nullable String destination) {
        return destination == null ? null : RingFile.shown(destination);
    }

    private static String name(@Nullable String destination) {
        return destination == null ? NO_DESTINATION : destination;
    }

    /**
     * Says whether the nodes of a cluster have the same ring, and if not, where they differ. Empty for a single node.
     */
    static String nodes(Agreement agreement) {
        int count = agreement.nodes().size();
        if (count <= 1) {
            return "";
        }
        StringBuilder text = new StringBuilder(
                switch (agreement.verdict()) {
                    case "same" -> "All " + count + " nodes have it.\n";
                    case "behind" -> "Not all nodes have applied the last changes yet:\n";
                    case "unknown" -> "Not all nodes have answered:\n";
                    default ->
                        "NODES ROUTE KEYS DIFFERENTLY: they have applied the same changes, and have different rings:\n";
                });
        for (Agreement.Node node : agreement.nodes()) {
            String ring = node.digest() == null ? "no answer" : "epoch " + node.epoch() + ", digest " + node.digest();
            String applied = node.appliedIndex() == null ? "" : ", applied up to " + node.appliedIndex();
            text.append("  " + node.name() + ": " + ring + applied + "\n");
        }
        return text.toString();
    }
}
