package io.jumpmq.management.api.rings;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.rings.document.ChangeDocument;
import io.jumpmq.management.api.rings.document.DestinationName;
import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.Pin;
import io.jumpmq.management.api.rings.document.RingHead;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.ring.DestinationCodec;
import io.jumpmq.ring.Movement;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingSnapshot;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Converts rings to JSON documents for the API, and to and from ring files ({@code docs/reference/ring-file.md}). */
public final class RingDocuments {
    /** The most flows that the document of a change lists. A change among 100 destinations never has more. */
    static final int MAX_FLOWS = 10_000;

    private static final int FILE_VERSION = 1;
    private static final String EXCHANGE = "exchange";

    /** The contents of a ring file. */
    public record Contents(Command.RingArray array, long seed, List<Command.Weight> pins) {
        /** Says why the file cannot be restored to an exchange with this seed; empty if it can. */
        public Optional<String> misfit(long exchangeSeed) {
            return seed == exchangeSeed
                    ? Optional.empty()
                    : Optional.of("cannot restore a ring with the seed " + seed + ": the exchange's hash-seed is "
                            + exchangeSeed);
        }
    }

    private RingDocuments() {}

    static String digest(RingState<RingMember> state) {
        return HexFormat.of().toHexDigits(Rings.digest(state));
    }

    public static double share(int weight, RingState<RingMember> state) {
        return state.bucketCount() == 0 ? 0 : (double) weight / state.bucketCount();
    }

    static DestinationName name(RingMember member) {
        return new DestinationName(Documents.name(member.destination()), Documents.kind(member.destination()));
    }

    /** A ring's pins, each with its destination and weight. */
    static List<Pin> pins(VirtualHost vhost, String exchange) {
        return vhost.ringWeights().pins(exchange).stream()
                .map(pin -> new Pin(new DestinationName(pin.destination(), Documents.kind(pin.kind())), pin.weight()))
                .toList();
    }

    /** The whole bucket array, run-length encoded as pairs of a destination's index and a length. */
    static List<int[]> runs(RingState<RingMember> state) {
        Map<RingMember, Integer> index = new LinkedHashMap<>();
        state.weights().keySet().forEach(member -> index.put(member, index.size()));
        List<int[]> runs = new ArrayList<>();
        state.forEachRun((member, length) -> runs.add(new int[] {index.getOrDefault(member, -1), length}));
        return runs;
    }

    /** Computes the ring's digest, which is slow for a large ring. */
    static RingHead head(RingState<RingMember> state) {
        return new RingHead(state.epoch(), digest(state), state.bucketCount());
    }

    /** Describes a change: its commands, and the shares of keys that move between destinations. */
    static ChangeDocument change(
            RingChange<RingMember> change, RingReachability reachability, Forecast forecast, List<Pin> pins) {
        RingState<RingMember> before = change.before();
        RingState<RingMember> after = change.after();
        List<ChangeDocument.Destination> destinations = new ArrayList<>();
        List<ChangeDocument.Command> commands = new ArrayList<>();
        change.weights().forEach((member, weight) -> {
            destinations.add(new ChangeDocument.Destination(
                    name(member),
                    reachability.node(member.destination()),
                    reachability.state(member.destination()),
                    weight.before(),
                    weight.after(),
                    share(weight.before(), before),
                    share(weight.after(), after)));
            if (weight.changed()) {
                commands.add(new ChangeDocument.Command(
                        weight.after() == 0 ? "unbind" : "bind", name(member), weight.after()));
            }
        });
        Movement<RingMember> movement = change.movement();
        return new ChangeDocument(
                head(before),
                head(after),
                movement.total(),
                RingWarnings.minimum(change),
                reachability.movedToDown(change),
                commands,
                movement.largestFlows(MAX_FLOWS).stream()
                        .map(RingDocuments::flow)
                        .toList(),
                Optional.of(movement.flowCount() - MAX_FLOWS).filter(omitted -> omitted > 0),
                destinations,
                forecast,
                pins);
    }

    private static ChangeDocument.Flow flow(Movement.Flow<RingMember> flow) {
        RingMember from = flow.from();
        RingMember to = flow.to();
        return new ChangeDocument.Flow(
                from == null ? null : Documents.name(from.destination()),
                from == null ? null : Documents.kind(from.destination()),
                to == null ? null : Documents.name(to.destination()),
                to == null ? null : Documents.kind(to.destination()),
                flow.share());
    }

    /** The fields of a ring file. It has a seed and pins only if the ring does. */
    public static Map<String, @Nullable Object> file(RingState<RingMember> state, List<Command.Weight> pins) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("version", FILE_VERSION);
        map.put("algorithm", state.algorithm().toString());
        if (state.seed() != 0) {
            map.put("seed", state.seed());
        }
        map.put("epoch", state.epoch());
        map.put("digest", digest(state));
        map.put("buckets", entries(Rings.array(state).runs()));
        if (!pins.isEmpty()) {
            map.put("pins", entries(pins));
        }
        return map;
    }

    private static List<List<Object>> entries(List<Command.Weight> weights) {
        return weights.stream()
                .map(one -> one.kind() == DestinationKind.QUEUE
                        ? List.<Object>of(one.destination(), one.weight())
                        : List.<Object>of(one.destination(), one.weight(), EXCHANGE))
                .toList();
    }

    /**
     * Reads the fields of a ring file.
     *
     * @throws HttpError if they are not a valid ring file
     */
    public static Contents read(Fields fields) {
        fields.require("version", "algorithm", "epoch", "digest", "buckets");
        if (fields.number("version", 0) != FILE_VERSION) {
            throw HttpError.badRequest(
                    "unsupported ring file version " + fields.number("version", 0) + "; expected " + FILE_VERSION);
        }
        long epoch = fields.number("epoch", 0);
        if (epoch < 0) {
            throw HttpError.badRequest("an epoch cannot be negative: " + epoch);
        }
        HashAlgorithm algorithm;
        try {
            algorithm = HashAlgorithm.named(fields.requiredText("algorithm"));
        } catch (IllegalArgumentException e) {
            throw HttpError.badRequest(String.valueOf(e.getMessage()));
        }
        Contents contents = new Contents(
                new Command.RingArray(algorithm, epoch, entries(fields, "buckets")),
                fields.number("seed", 0),
                fields.has("pins") ? entries(fields, "pins") : List.of());
        requireDigest(contents, fields.requiredText("digest"));
        return contents;
    }

    private static List<Command.Weight> entries(Fields fields, String name) {
        JsonNode entries = fields.node().get(name);
        if (!entries.isArray()) {
            throw HttpError.badRequest(name + " must be an array");
        }
        return IntStream.range(0, entries.size())
                .mapToObj(i -> entry(name, i, entries.get(i)))
                .toList();
    }

    private static Command.Weight entry(String field, int index, JsonNode run) {
        boolean isExchange = run.size() == 3 && EXCHANGE.equals(run.get(2).textValue());
        if (!run.isArray()
                || (run.size() != 2 && !isExchange)
                || !run.get(0).isTextual()
                || !run.get(1).isInt()) {
            throw HttpError.badRequest(
                    field + "[" + index + "] must be [\"name\", count] or [\"name\", count," + " \"exchange\"]");
        }
        return new Command.Weight(
                isExchange ? DestinationKind.EXCHANGE : DestinationKind.QUEUE,
                run.get(0).textValue(),
                run.get(1).intValue());
    }

    private static void requireDigest(Contents contents, String digest) {
        Command.RingArray array = contents.array();
        List<RingState.Run<String>> names = array.runs().stream()
                .map(run -> new RingState.Run<>(
                        run.kind() == DestinationKind.QUEUE ? run.destination() : '\0' + run.destination(),
                        run.weight()))
                .toList();
        String own;
        try {
            own = HexFormat.of()
                    .toHexDigits(RingSnapshot.digest(
                            RingState.of(array.algorithm(), array.epoch(), names)
                                    .withSeed(contents.seed()),
                            DestinationCodec.TEXT));
        } catch (IllegalArgumentException e) {
            throw HttpError.badRequest(String.valueOf(e.getMessage()));
        }
        if (!own.equals(digest)) {
            throw HttpError.badRequest(
                    "digest mismatch: the file has \"" + digest + "\", but its buckets hash to \"" + own + "\"");
        }
    }
}
