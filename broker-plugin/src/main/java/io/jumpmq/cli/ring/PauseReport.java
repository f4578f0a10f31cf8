package io.jumpmq.cli.ring;

import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.HeldKeys;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats warnings about keys that an operator has paused in a queue, and that a ring change routes elsewhere. The
 * pause does not follow the key.
 */
final class PauseReport {
    private static final int MAX_KEYS = 10;

    private PauseReport() {}

    /** Describes the paused keys that a preview would move; empty if there are none. */
    static String moving(Forecast forecast) {
        List<String> lines = forecast.movedPausedKeys().stream()
                .map(key -> line(
                        key.key(),
                        key.hex(),
                        key.queue(),
                        key.certain() ? "moves to " + MovedTraffic.name(key.to()) : "may move"))
                .toList();
        return paragraph(
                lines,
                forecast.movedPausedKeysOmitted(),
                "A pause does not follow its key: the new queue delivers the key's later messages.\n");
    }

    /**
     * Describes the keys that are still paused in a queue to which the ring no longer routes them; empty if there are
     * none.
     */
    static String leftBehind(HeldKeys held) {
        List<String> lines = held.pausedKeys().stream()
                .filter(HeldKeys.PausedKey::leftBehind)
                .map(key -> line(
                        key.key(),
                        key.hex(),
                        key.queue(),
                        "is now routed to "
                                + (key.destinations().isEmpty()
                                        ? "another queue or none"
                                        : OrderReport.names(key.destinations()))))
                .toList();
        return lines.isEmpty()
                ? ""
                : "\n"
                        + paragraph(
                                lines,
                                0,
                                "A pause does not follow its key: pause it in its new queue, or resume it in the old one.\n");
    }

    private static String line(@Nullable String key, @Nullable String hex, String queue, String fate) {
        return RingReport.printable("WARNING: paused key " + (key != null ? key : "--hex " + hex) + " of " + queue)
                + " " + fate + "\n";
    }

    private static String paragraph(List<String> lines, int omitted, String advice) {
        int more = Math.max(0, lines.size() - MAX_KEYS) + omitted;
        String text = lines.stream().limit(MAX_KEYS).collect(Collectors.joining())
                + (more > 0 ? "WARNING: this may apply to " + more + " more paused keys\n" : "");
        return text.isEmpty() ? "" : text + advice;
    }
}
