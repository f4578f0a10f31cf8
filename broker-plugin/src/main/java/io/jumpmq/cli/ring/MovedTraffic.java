package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.common.Json;
import io.jumpmq.management.api.rings.RingWarnings;
import io.jumpmq.ring.RingChange;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.stream.Collectors;

/** The share of messages that a ring change would move, as text and as fields for JSON. */
final class MovedTraffic {
    /** No traffic information, as for a comparison of two rings. */
    static final MovedTraffic UNKNOWN = of(MissingNode.getInstance());

    private static final int MAX_KEYS = 10;

    private final JsonNode preview;
    private final String delayWarnings;

    private MovedTraffic(JsonNode preview, String delayWarnings) {
        this.preview = preview;
        this.delayWarnings = delayWarnings;
    }

    static MovedTraffic of(JsonNode preview) {
        return new MovedTraffic(preview, "");
    }

    /** The forecast for a change of a live ring. Only such a change can move keys that have long delays. */
    static MovedTraffic ofRing(String vhost, JsonNode preview) {
        return new MovedTraffic(preview, DelayReport.moving(vhost, preview));
    }

    /**
     * The forecast for a change of a ring file. A file has no traffic, so it contains only the warnings that can be
     * derived from the ring's buckets.
     */
    static MovedTraffic ofFile(RingChange<String> change) {
        return of(Json.MAPPER.valueToTree(Map.of("warnings", new RingWarnings<>(change, RingFile::shown).ofBuckets())));
    }

    JsonNode document() {
        return preview;
    }

    /** This forecast with one more field. */
    MovedTraffic with(String field, JsonNode value) {
        ObjectNode more = Json.MAPPER.createObjectNode();
        preview.properties().forEach(one -> more.set(one.getKey(), one.getValue()));
        return new MovedTraffic(more.set(field, value), delayWarnings);
    }

    /** A line for each warning about a ring change. */
    String warnings() {
        String lines = warningLines(preview);
        return lines.isEmpty() ? "" : "\n" + lines;
    }

    /** A line for each entry in a document's field {@code warnings}. */
    static String warningLines(JsonNode document) {
        return document.path("warnings")
                .valueStream()
                .map(warning -> "WARNING: "
                        + RingReport.printable(warning.path("message").asText()) + ".\n")
                .collect(Collectors.joining());
    }

    /** The share of the messages whose keys move; empty if there has been no traffic. */
    OptionalDouble share() {
        JsonNode share = preview.path("moved_message_share");
        return share.isNumber() ? OptionalDouble.of(share.asDouble()) : OptionalDouble.empty();
    }

    /** Whether the change may move a key that an operator has paused in its current queue. */
    boolean movesPausedKeys() {
        return !PauseReport.moving(preview).isEmpty();
    }

    /** Whether the change may move a key whose messages wait for longer than its ordered ring does. */
    boolean movesDelayedKeys() {
        return !delayWarnings.isEmpty();
    }

    /**
     * A line with the shares of keys and of messages, a line for each hot, paused or delayed key that moves, and an ordered
     * ring's expected wait.
     */
    String text(double keyShare) {
        return RingReport.percent(keyShare) + " of all keys move" + textAfter(", with");
    }

    /**
     * Returns the end of a line that the caller has begun: the conjunction and the share of messages that move, if that
     * is known. Further lines name the hot, paused and delayed keys that move, the nodes that have not answered, and an ordered
     * ring's expected wait.
     */
    String textAfter(String conjunction) {
        StringBuilder text = new StringBuilder();
        share().ifPresent(
                        share -> text.append(conjunction + " about " + RingReport.percent(share) + " of the messages"));
        text.append('\n');
        JsonNode keys = preview.path("moved_hot_keys");
        keys.valueStream().limit(MAX_KEYS).map(MovedTraffic::line).forEach(text::append);
        if (keys.size() > MAX_KEYS) {
            text.append("and " + (keys.size() - MAX_KEYS) + " more (--format json lists all)\n");
        }
        for (JsonNode node : preview.path("unanswered_nodes")) {
            text.append("node " + name(node) + " has not answered: its messages are not counted\n");
        }
        return text + PauseReport.moving(preview) + delayWarnings + OrderReport.estimate(preview.path("wait"));
    }

    private static String line(JsonNode key) {
        return "hot key " + name(key.path("key")) + " ("
                + RingReport.percent(key.path("share").asDouble()) + " of the messages) moves from "
                + name(key.path("from")) + " to " + name(key.path("to")) + "\n";
    }

    private static String name(JsonNode name) {
        return RingReport.printable(name.asText(RingReport.NO_DESTINATION));
    }

    void addTo(Map<String, Object> json) {
        preview.properties().forEach(field -> json.put(field.getKey(), field.getValue()));
    }
}
