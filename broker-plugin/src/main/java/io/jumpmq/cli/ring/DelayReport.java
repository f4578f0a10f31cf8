package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Locale;

/** Formats the warning that a change of an ordered ring moves keys whose messages wait for longer than the ring does. */
final class DelayReport {
    private static final int MAX_LINES = 10;

    private static final String ADVICE = """
            The ring's wait times out before that, so newer messages can overtake older ones. To keep the order,
            change the ring later, or first do one of these:
              end a pause or back-off   jumpmq queues resume QUEUE, with a KEY, --tenant TENANT or --all
              end a key's delay         jumpmq queues retry QUEUE KEY
              let the ring wait         raise its ordered-timeout; 0 waits for ever
            """;

    private DelayReport() {}

    /** Describes the long delays whose keys a preview would move; empty if there are none. */
    static String moving(JsonNode preview) {
        JsonNode delays = preview.path("moved_long_delays");
        StringBuilder text = new StringBuilder();
        delays.valueStream().limit(MAX_LINES).map(DelayReport::line).forEach(text::append);
        if (delays.size() > MAX_LINES) {
            text.append("WARNING: this may apply to " + (delays.size() - MAX_LINES) + " more\n");
        }
        return text.isEmpty() ? "" : text + ADVICE;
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
