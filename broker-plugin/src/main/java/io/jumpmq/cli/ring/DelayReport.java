package io.jumpmq.cli.ring;

import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.Forecast.Delay;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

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
    static String moving(String vhost, Forecast preview) {
        List<Delay> delays = preview.movedLongDelays();
        if (delays.isEmpty()) {
            return "";
        }
        List<Delay> shown = delays.stream().limit(MAX_LINES).toList();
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
    private static NextCommand remedy(String vhost, Delay delay, Forecast preview) {
        String queue = delay.queue();
        NextCommand command = switch (delay.scope()) {
            case "queue" -> new NextCommand(RESUME, vhost, queue).with("--all");
            case "tenant" -> new NextCommand(RESUME, vhost, queue).with("--tenant", argument(delay, "TENANT"));
            default -> new NextCommand(isPause(delay, preview) ? RESUME : RETRY, vhost, queue, argument(delay, "KEY"));
        };
        return delay.hex() != null && delay.key() == null ? command.with("--hex") : command;
    }

    private static String argument(Delay delay, String placeholder) {
        String hex = delay.hex();
        return hex == null ? placeholder : Objects.requireNonNullElse(delay.key(), hex);
    }

    /** Whether an operator has paused the key. Only a pause can be without an end. */
    private static boolean isPause(Delay delay, Forecast preview) {
        String hex = delay.hex();
        return delay.milliseconds() == null
                || (hex != null
                        && preview.movedPausedKeys().stream()
                                .anyMatch(paused -> paused.queue().equals(delay.queue()) && hex.equals(paused.hex())));
    }

    private static String line(Delay delay) {
        String scope = delay.scope();
        String queue = delay.queue();
        String name = delay.key() != null ? delay.key() : "--hex " + delay.hex();
        String subject = switch (scope) {
            case "queue" -> "any key of " + queue;
            case "unlisted" -> "an unlisted key of " + queue;
            default -> scope + " " + name + " of " + queue;
        };
        String time = delay.milliseconds() != null
                ? String.format(Locale.ROOT, "for up to %,.0f s", Math.ceil(delay.milliseconds() / 1000.0))
                : "until an operator resumes them";
        String fate = delay.certain() ? " moves" : " may move";
        return RingReport.printable("WARNING: " + subject + fate + "; its deliveries are stopped " + time) + "\n";
    }
}
