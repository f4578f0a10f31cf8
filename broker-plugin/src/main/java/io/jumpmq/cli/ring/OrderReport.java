package io.jumpmq.cli.ring;

import io.jumpmq.management.api.rings.document.Forecast;
import io.jumpmq.management.api.rings.document.OrderLoss;
import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats an ordered ring's current and expected ring waits, in which a moved key's new queue waits for its old one.
 */
final class OrderReport {
    private static final int MAX_NAMES = 5;

    private OrderReport() {}

    /**
     * Describes the ordering state in a ring's document: the wait timeout of an ordered ring, a warning if a wait has
     * ended early and keys may be out of order, and the current waits. Empty if none of these applies.
     */
    static String waits(RingOrder ring) {
        StringBuilder text = new StringBuilder();
        List<OrderLoss> lost = ring.lostOrder();
        if (ring.ordered()) {
            text.append((lost.isEmpty() ? "Changes keep each key in order. " : "The ring is ordered. ")
                    + timeout(ring.timeoutMillis()));
        }
        if (!lost.isEmpty()) {
            OrderLoss last = lost.get(0);
            text.append(String.format(
                    Locale.ROOT,
                    "WARNING: the ring gave up order after %s, so moved keys may have been processed out of order.%n"
                            + "Epoch %d, at %s: %s.%s%n",
                    Amounts.counted(lost.size(), "change"),
                    last.epoch(),
                    RingHistoryCommand.time(last.at()),
                    cause(last),
                    lost.size() == 1 ? "" : " 'jumpmq ring history' shows the earlier ones."));
        }
        for (RingOrder.Wait wait : ring.waits()) {
            text.append(String.format(
                    Locale.ROOT,
                    "%s %s for %s to settle %s from before epoch %d%s%n",
                    names(wait.queues()),
                    wait.queues().size() == 1 ? "waits" : "wait",
                    RingReport.printable(wait.waitsFor()),
                    messages(wait.messages()),
                    wait.epoch(),
                    obstacle(wait)));
        }
        if (ring.waitsOmitted() > 0) {
            text.append("and " + ring.waitsOmitted() + " more waits\n");
        }
        if (!ring.fullQueues().isEmpty()) {
            text.append("At the length limit, with backpressure on publishers until the wait ends: "
                    + names(ring.fullQueues()) + "\n");
        }
        if (!ring.waits().isEmpty()) {
            text.append(remedies(ring))
                    .append(
                            "'jumpmq ring release' ends the waits, but moved keys may then be processed out of order.\n");
        }
        return text.isEmpty() ? "" : "\n" + text;
    }

    /** The ways to end the oldest wait in order. Empty if its queue is unreachable. */
    private static String remedies(RingOrder ring) {
        return ring.waits().stream()
                .filter(wait -> !wait.chained() && wait.messages() != null)
                .findFirst()
                .map(wait -> remedies(ring, wait.waitsFor()))
                .orElse("");
    }

    private static String remedies(RingOrder ring, String queue) {
        boolean isRetiring = ring.retirements().stream()
                .anyMatch(retirement -> retirement.queue().equals(queue));
        return "If " + RingReport.printable(queue) + " makes no progress, these remedies keep the order:\n"
                + (isRetiring
                        ? "  a consumer hangs     close its connection; it may consume any queue of the ring\n"
                        : """
                          it has no consumer   start one, or retire the queue with 'jumpmq ring drain --move'
                          a consumer hangs     close its connection
                        """)
                + "  a message fails      find it with 'jumpmq queues stuck', and fix the cause\n";
    }

    /** Why a ring wait ended before the old queue had finished its messages. */
    static String cause(OrderLoss lost) {
        String queue = RingReport.printable(lost.queue());
        String wait = "the wait for " + queue;
        return switch (lost.cause()) {
            case "released" -> "an operator released " + wait;
            case "deleted" -> queue + " was deleted with unacknowledged deliveries";
            case "moved" -> "an operator moved messages out of " + queue + " during the wait";
            case "interrupted" -> "the retirement of " + queue + " ended before its backlog had moved";
            case "limit" -> wait + " ended at a limit";
            case "unreachable" -> wait + " timed out while it was unreachable";
            case "chain" -> wait + " timed out with an earlier wait";
            default -> wait + " timed out without progress";
        };
    }

    private static String obstacle(RingOrder.Wait wait) {
        if (wait.chained()) {
            return "; it waits for an earlier change";
        }
        return wait.messages() != null ? "" : "; it is unreachable";
    }

    /** Describes the {@code wait} of a preview; empty if there is none. */
    static String estimate(Forecast.@Nullable Wait wait) {
        if (wait == null) {
            return "";
        }
        String pause = "To stay in order, the moved keys wait ";
        String until = "until " + RingReport.printable(wait.queue()) + " has settled " + messages(wait.messages());
        Double seconds = wait.seconds();
        if (seconds == null) {
            String cause = wait.messages() != null ? "has settled nothing recently" : "is down";
            return pause + until + ".\nThat queue " + cause + ". " + timeout(wait.timeout());
        }
        return pause
                + (seconds < 1
                        ? "for less than a second"
                        : String.format(Locale.ROOT, "for about %,.0f s, %s", seconds, until))
                + ".\n";
    }

    private static String messages(@Nullable Long count) {
        return count == null ? "its messages" : Amounts.counted(count, "message");
    }

    private static String timeout(long millis) {
        return millis == 0
                ? "Waits have no timeout.\n"
                : "A wait times out after " + Amounts.count(millis) + " ms without progress.\n";
    }

    /** Lists the first few of these queues. */
    static String names(List<String> queues) {
        String first = queues.stream().limit(MAX_NAMES).collect(Collectors.joining(", "));
        return RingReport.printable(first)
                + (queues.size() > MAX_NAMES ? " and " + (queues.size() - MAX_NAMES) + " more" : "");
    }
}
