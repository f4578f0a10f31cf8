package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.function.Function;

/**
 * Formats warnings about keys that an operator has paused in a queue, and that a ring change routes elsewhere. The
 * pause does not follow the key.
 */
final class PauseReport {
    private static final int MAX_KEYS = 10;

    private PauseReport() {}

    /** Describes the paused keys that a preview would move; empty if there are none. */
    static String moving(JsonNode preview) {
        return lines(
                preview.path("moved_paused_keys").valueStream().toList(),
                preview.path("moved_paused_keys_omitted").asInt(),
                key -> key.path("certain").asBoolean()
                        ? "moves to " + RingReport.printable(key.path("to").asText(RingReport.NO_DESTINATION))
                        : "may move",
                "A pause does not follow its key: the new queue delivers the key's later messages.\n");
    }

    /**
     * Describes the keys that are still paused in a queue to which the ring no longer routes them; empty if there are
     * none.
     */
    static String leftBehind(JsonNode ring) {
        String text = lines(
                ring.path("paused_keys")
                        .valueStream()
                        .filter(key -> key.path("left_behind").asBoolean())
                        .toList(),
                0,
                key -> "is now routed to "
                        + (key.path("destinations").isEmpty()
                                ? "another queue or none"
                                : OrderReport.names(key.path("destinations")
                                        .valueStream()
                                        .map(JsonNode::asText)
                                        .toList())),
                "A pause does not follow its key: pause it in its new queue, or resume it in the old one.\n");
        return text.isEmpty() ? "" : "\n" + text;
    }

    private static String lines(List<JsonNode> keys, int omitted, Function<JsonNode, String> fate, String advice) {
        StringBuilder text = new StringBuilder();
        for (JsonNode key : keys.subList(0, Math.min(keys.size(), MAX_KEYS))) {
            String name = key.hasNonNull("key")
                    ? key.path("key").asText()
                    : "--hex " + key.path("hex").asText();
            text.append(RingReport.printable("WARNING: paused key " + name + " of "
                            + key.path("queue").asText()))
                    .append(' ')
                    .append(fate.apply(key))
                    .append('\n');
        }
        int more = Math.max(0, keys.size() - MAX_KEYS) + omitted;
        if (more > 0) {
            text.append("WARNING: this may apply to " + more + " more paused keys\n");
        }
        return text.isEmpty() ? "" : text + advice;
    }
}
