package io.jumpmq.cli.ring;

import io.jumpmq.management.api.rings.document.RetiringQueue;
import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.text.Amounts;
import java.util.Locale;

/**
 * Formats the progress of retirements. A retirement takes a queue off its ring, and moves its messages to the keys' new
 * queues.
 */
final class RetirementReport {
    private RetirementReport() {}

    /** A line for each retirement in a ring's document. */
    static String running(RingOrder ring) {
        StringBuilder text = new StringBuilder();
        ring.retirements().forEach(one -> text.append("Retiring " + progress(one) + "\n"));
        return text.isEmpty() ? "" : "\n" + text;
    }

    static String progress(RetiringQueue retirement) {
        RetiringQueue.Progress progress = retirement.progress();
        String counts = progress.messages() == null
                ? ""
                : String.format(Locale.ROOT, ": %,d moved, %,d left", progress.moved(), progress.messages());
        String obstacle = progress.obstacle() == null ? "" : "; waiting because " + progress.obstacle();
        String bind = retirement.bindDeferred() ? "; it was bound again, and returns afterwards" : "";
        String expiry = retirement.expiryDeferred() ? "; it does not expire until it is empty" : "";
        return RingReport.printable(retirement.queue() + counts + obstacle + bind + expiry);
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
        return "Another " + Amounts.percent(otherShare) + " of all keys move between the remaining queues. "
                + (isOrdered
                        ? "The ring is ordered, so they keep their order too.\n"
                        : "The ring is not ordered (x-ordered), so their newer messages may overtake their older ones.\n");
    }
}
