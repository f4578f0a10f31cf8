package io.jumpmq.cli.ring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.management.api.rings.document.DestinationName;
import io.jumpmq.ring.DestinationCodec;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingSnapshot;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.text.JsonErrors;
import io.jumpmq.text.TextException;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes a ring as a readable JSON document, which {@code docs/reference/ring-file.md} describes.
 *
 * <p>Reading validates everything, because a ring that routes differently from the original is worse than an error.
 */
public final class RingFile {
    private static final int VERSION = 1;
    private static final String EXCHANGE = "exchange";
    private static final String EXCHANGE_MARK = "\0";
    private static final int MAX_BYTES = 256 << 20;
    private static final Set<String> FIELDS =
            new LinkedHashSet<>(List.of("version", "algorithm", "epoch", "digest", "buckets"));
    private static final List<String> OPTIONAL_FIELDS = List.of("seed", "pins");

    private RingFile() {}

    /** Reads a ring file, or the ring state that RabbitMQ prints. */
    public static RingState<String> read(Path file) {
        return readWithPins(file).state();
    }

    static PinnedRing readWithPins(Path file) {
        try {
            JsonNode document = Json.MAPPER.readTree(TextFile.bytes(file, MAX_BYTES));
            return RabbitMqRingState.matches(document)
                    ? PinnedRing.withoutPins(RabbitMqRingState.parse(document))
                    : parse(document);
        } catch (JsonProcessingException e) {
            throw new UsageException(file + " is not a ring file: "
                    + (e.getLocation() == null ? "" : "line " + e.getLocation().getLineNr() + ": ")
                    + JsonErrors.reason(e.getOriginalMessage()));
        } catch (TextException | IllegalArgumentException e) {
            throw new UsageException(file + " is not a ring file: " + e.getMessage());
        } catch (IOException e) {
            throw UsageException.of(file, e);
        }
    }

    /** Replaces the file atomically: a crash leaves either the old ring or the new one. */
    static void write(Path file, PinnedRing ring) {
        Path absolute = file.toAbsolutePath();
        Path folder = absolute.getParent();
        try {
            if (folder == null || !Files.isDirectory(folder)) {
                throw new UsageException("directory " + folder + " does not exist");
            }
            Path temporary = Files.createTempFile(folder, file.getFileName() + ".", ".new");
            try {
                try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
                    ByteBuffer bytes = ByteBuffer.wrap(text(ring).getBytes(UTF_8));
                    while (bytes.hasRemaining()) {
                        channel.write(bytes);
                    }
                    channel.force(true);
                }
                Files.move(temporary, absolute, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            } finally {
                Files.deleteIfExists(temporary);
            }
        } catch (IOException e) {
            throw UsageException.of(file, e);
        }
    }

    static String digest(RingState<String> state) {
        return HexFormat.of().toHexDigits(RingSnapshot.digest(state, DestinationCodec.TEXT));
    }

    /** The ring as JSON text. */
    static String text(PinnedRing ring) {
        RingState<String> state = ring.state();
        StringBuilder text = new StringBuilder();
        text.append("{\n  \"version\": ").append(VERSION);
        text.append(",\n  \"algorithm\": \"").append(state.algorithm()).append('"');
        if (state.seed() != 0) {
            text.append(",\n  \"seed\": ").append(state.seed());
        }
        text.append(",\n  \"epoch\": ").append(state.epoch());
        text.append(",\n  \"digest\": \"").append(digest(state)).append('"');
        List<String> runs = new ArrayList<>();
        state.forEachRun((destination, length) -> runs.add(entry(destination, length)));
        text.append(",\n  \"buckets\": [").append(String.join(",", runs)).append(runs.isEmpty() ? "]" : "\n  ]");
        if (!ring.pins().isEmpty()) {
            List<String> pins = new ArrayList<>();
            ring.pins().forEach((destination, weight) -> pins.add(entry(destination, weight)));
            text.append(",\n  \"pins\": [").append(String.join(",", pins)).append("\n  ]");
        }
        return text.append("\n}\n").toString();
    }

    private static String entry(String destination, int count) {
        return "\n    [" + quoted(plain(destination)) + ", " + count
                + (isExchange(destination) ? ", \"" + EXCHANGE + "\"]" : "]");
    }

    private static String quoted(String text) {
        try {
            return Json.MAPPER.writeValueAsString(text);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * A destination's internal name. A queue keeps its name. An exchange's name is prefixed with a character that no
     * real name contains, because a queue may have the same name.
     */
    static String name(String name, boolean isExchange) {
        return isExchange ? EXCHANGE_MARK + name : name;
    }

    static String name(DestinationName name) {
        return name(name.destination(), name.isExchange());
    }

    static boolean isExchange(String name) {
        return name.startsWith(EXCHANGE_MARK);
    }

    /** The real name for an internal name. */
    static String plain(String name) {
        return isExchange(name) ? name.substring(EXCHANGE_MARK.length()) : name;
    }

    /** The display form of an internal name. */
    static String shown(String name) {
        return isExchange(name) ? "exchange " + plain(name) : name;
    }

    /**
     * Parses a ring file's document.
     *
     * @throws IllegalArgumentException if it is not a valid ring
     */
    static PinnedRing parse(@Nullable JsonNode document) {
        if (document == null || !document.isObject()) {
            throw new IllegalArgumentException("it is not a JSON object");
        }
        document.fieldNames()
                .forEachRemaining(name -> require(
                        FIELDS.contains(name) || OPTIONAL_FIELDS.contains(name),
                        "unknown field '" + name + "'; valid fields are " + FIELDS + ", and optionally "
                                + OPTIONAL_FIELDS));
        FIELDS.forEach(name -> require(document.has(name), "the field '" + name + "' is missing"));
        JsonNode version = document.get("version");
        require(
                version.isInt() && version.intValue() == VERSION,
                "version " + version + "; this program reads version " + VERSION);
        JsonNode epoch = document.get("epoch");
        require(
                epoch.canConvertToLong() && epoch.isIntegralNumber() && epoch.longValue() >= 0,
                "epoch: " + epoch + " is not a whole number of 0 or more");
        JsonNode algorithm = document.get("algorithm");
        require(algorithm.isTextual(), "algorithm: " + algorithm + " is not a string");
        JsonNode seed = document.path("seed");
        require(
                seed.isMissingNode() || (seed.isIntegralNumber() && seed.canConvertToLong()),
                "seed: " + abbreviated(seed) + " is not a whole number");
        RingState<String> state = RingState.of(
                        HashAlgorithm.named(algorithm.textValue()), epoch.longValue(), entries(document, "buckets"))
                .withSeed(seed.longValue());
        String digest = digest(state);
        require(
                digest.equals(document.get("digest").asText()),
                "digest: " + abbreviated(document.get("digest")) + ", but these buckets have \"" + digest + "\"");
        return new PinnedRing(state, document.has("pins") ? pins(document, state.weights()) : Map.of());
    }

    private static Map<String, Integer> pins(JsonNode document, Map<String, Integer> weights) {
        Map<String, Integer> pins = new TreeMap<>();
        for (RingState.Run<String> pin : entries(document, "pins")) {
            String name = "pins: '" + shown(pin.destination()) + "'";
            int weight = weights.getOrDefault(pin.destination(), pin.length());
            require(
                    pin.length() >= 0 && pin.length() <= Ring.MAX_WEIGHT,
                    name + " must have a weight from 0 to " + Ring.MAX_WEIGHT);
            require(
                    pin.length() == weight,
                    name + " is pinned at " + pin.length() + ", but has " + weight + " buckets");
            require(pins.put(pin.destination(), weight) == null, name + " is listed twice");
        }
        return pins;
    }

    private static List<RingState.Run<String>> entries(JsonNode document, String field) {
        JsonNode entries = document.get(field);
        require(entries.isArray(), field + ": not an array");
        List<RingState.Run<String>> runs = new ArrayList<>(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            JsonNode run = entries.get(i);
            boolean isExchange = run.size() == 3 && EXCHANGE.equals(run.get(2).textValue());
            boolean isValid = run.isArray()
                    && (run.size() == 2 || isExchange)
                    && run.get(0).isTextual()
                    && run.get(1).isInt();
            if (!isValid) {
                throw new IllegalArgumentException(field + "[" + i + "]: " + abbreviated(run)
                        + " is not a [\"name\", count], nor a [\"name\", count, \"" + EXCHANGE + "\"]");
            }
            runs.add(new RingState.Run<>(
                    name(run.get(0).textValue(), isExchange), run.get(1).intValue()));
        }
        return runs;
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }

    private static String abbreviated(JsonNode node) {
        String text = node.toString();
        return text.length() <= 60 ? text : text.substring(0, 60) + "…";
    }
}
