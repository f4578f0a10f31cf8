package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.management.api.common.NextCommand;
import java.util.List;
import java.util.Locale;

/** Formats the warning that a change of an ordered ring moves keys whose messages wait for longer than the ring does. */
final class DelayReport {
    private static final int MAX_LINES = 10;
    private static final String RESUME = "queues resume";
    private static final String RETRY = "queues retry";

    private static final String ADVICE = """
            The ring's wait times out before that, so newer messages can overtake older ones. To keep the order,
            change the ring later, raise its ordered-timeout (0 waits for ever), or first end each pause or delay:
            """;

    private DelayReport() {}

    /** Describes the long delays whose keys a preview would move; empty if there are none. */
    static String moving(String vhost, JsonNode preview) {
        JsonNode delays = preview.path("moved_long_delays");
        if (delays.isEmpty()) {
            return "";
        }
        List<JsonNode> shown = delays.valueStream().limit(MAX_LINES).toList();
        StringBuilder text = new StringBuilder();
        shown.forEach(delay -> text.append(line(delay)));
        if (delays.size() > MAX_LINES) {
            text.append("WARNING: this may apply to " + (delays.size() - MAX_LINES) + " more\n");
        }
        text.append(ADVICE);
        shown.stream()
                .map(delay -> "    " + remedy(vhost, delay, preview) + "\n")
                .distinct()
                .forEach(text::append);
        return text.toString();
    }

    /** The command that ends a delay. It has a placeholder for a name that is not listed, or is hidden from the user. */
    private static NextCommand remedy(String vhost, JsonNode delay, JsonNode preview) {
        String queue = delay.path("queue").asText();
        NextCommand command = switch (delay.path("scope").asText()) {
            case "queue" -> new NextCommand(RESUME, vhost, queue).with("--all");
            case "tenant" -> new NextCommand(RESUME, vhost, queue).with("--tenant", argument(delay, "TENANT"));
            default -> new NextCommand(isPause(delay, preview) ? RESUME : RETRY, vhost, queue, argument(delay, "KEY"));
        };
        return delay.hasNonNull("hex") && !delay.hasNonNull("key") ? command.with("--hex") : command;
    }

    private static String argument(JsonNode delay, String placeholder) {
        if (!delay.hasNonNull("hex")) {
            return placeholder;
        }
        return delay.path(delay.hasNonNull("key") ? "key" : "hex").asText();
    }

    /** Whether an operator has paused the key. Only a pause can be without an end. */
    private static boolean isPause(JsonNode delay, JsonNode preview) {
        if (!delay.hasNonNull("milliseconds")) {
            return true;
        }
        JsonNode pausedKeys = preview.path("moved_paused_keys");
        return delay.hasNonNull("hex") && pausedKeys.valueStream().anyMatch(paused -> isSameKey(paused, delay));
    }

    private static boolean isSameKey(JsonNode one, JsonNode other) {
        return one.path("queue").equals(other.path("queue")) && one.path("hex").equals(other.path("hex"));
    }

    private static String line(JsonNode delay) {
        String scope = delay.path("scope").asText();
        String queue = delay.path("queue").asText();
        String name = delay.hasNonNull("key")
                ? delay.path("key").asText()
                : "--hex " + delay.path("hex").asText();
        String subject = switch (scope) {
            case "queue" -> "any key of " + queue;
            case "unlisted" -> "an unlisted key of " + queue;
            default -> scope + " " + name + " of " + queue;
        };
        String time = delay.hasNonNull("milliseconds")
                ? String.format(
                        Locale.ROOT,
                        "for up to %,.0f s",
                        Math.ceil(delay.path("milliseconds").asDouble() / 1000))
                : "until an operator resumes them";
        String fate = delay.path("certain").asBoolean() ? " moves" : " may move";
        return RingReport.printable("WARNING: " + subject + fate + "; its deliveries are stopped " + time) + "\n";
    }
}
