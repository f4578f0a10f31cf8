package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Locale;

/**
 * Formats the progress of retirements. A retirement takes a queue off its ring, and moves its messages to the keys' new
 * queues.
 */
final class RetirementReport {
    private RetirementReport() {}

    /** A line for each retirement in a ring's document. */
    static String running(JsonNode ring) {
        StringBuilder text = new StringBuilder();
        ring.path("retirements").forEach(one -> text.append("Retiring " + progress(one) + "\n"));
        return text.isEmpty() ? "" : "\n" + text;
    }

    /** A warning line for each retired queue in a ring's document that has received messages since. */
    static String stranded(JsonNode ring) {
        StringBuilder text = new StringBuilder();
        for (JsonNode one : ring.path("stranded")) {
            long messages = one.path("messages").asLong();
            text.append(String.format(
                    Locale.ROOT,
                    "WARNING: the retired queue %s has %,d message%s and no consumer.%s"
                            + " 'jumpmq ring drain --move' empties it.%n",
                    RingReport.printable(one.path("queue").asText()),
                    messages,
                    messages == 1 ? "" : "s",
                    expiry(one)));
        }
        return text.toString();
    }

    /** A warning line for each abandoned queue in a ring's document, with the command that retires it. */
    static String abandoned(JsonNode ring) {
        StringBuilder text = new StringBuilder();
        for (JsonNode one : ring.path("abandoned")) {
            long messages = one.path("messages").asLong();
            text.append(String.format(
                    Locale.ROOT,
                    "WARNING: the queue %s has %,d message%s, and has had no consumer for %,d s.%s"
                            + " Start its consumer, or retire it with: %s%n",
                    RingReport.printable(one.path("queue").asText()),
                    messages,
                    messages == 1 ? "" : "s",
                    one.path("milliseconds").asLong() / 1000,
                    expiry(one),
                    one.path("command").asText()));
        }
        return text.toString();
    }

    private static String expiry(JsonNode queue) {
        return queue.path("expiry_deferred").asBoolean() ? " It does not expire until it is empty." : "";
    }

    static String progress(JsonNode retirement) {
        String counts = retirement.hasNonNull("messages")
                ? String.format(
                        Locale.ROOT,
                        ": %,d moved, %,d left",
                        retirement.path("moved").asLong(),
                        retirement.path("messages").asLong())
                : "";
        String obstacle = retirement.hasNonNull("obstacle")
                ? "; waiting because " + retirement.path("obstacle").asText()
                : "";
        String bind =
                retirement.path("bind_deferred").asBoolean() ? "; it was bound again, and returns afterwards" : "";
        String expiry = retirement.path("expiry_deferred").asBoolean() ? "; it does not expire until it is empty" : "";
        return RingReport.printable(retirement.path("queue").asText() + counts + obstacle + bind + expiry);
    }

    /**
     * Describes, for the preview of a retirement, the keys that move between the remaining queues and whether they keep
     * their order. Empty if there are none.
     *
     * @param otherShare the share of all keys that move between the remaining queues
     */
    static String order(double otherShare, boolean isOrdered) {
        if (otherShare == 0) {
            return "";
        }
        return "Another " + RingReport.percent(otherShare) + " of all keys move between the remaining queues. "
                + (isOrdered
                        ? "The ring is ordered, so they keep their order too.\n"
                        : "The ring is not ordered (x-ordered), so their newer messages may overtake their older ones.\n");
    }
}
