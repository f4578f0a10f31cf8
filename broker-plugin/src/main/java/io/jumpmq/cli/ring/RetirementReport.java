package io.jumpmq.cli.ring;

import io.jumpmq.management.api.rings.document.AbandonedQueue;
import io.jumpmq.management.api.rings.document.RetiringQueue;
import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.text.Amounts;
import java.util.List;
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

    /** A warning line for each retired queue in a ring's document that has received messages since. */
    static String stranded(RingOrder ring) {
        StringBuilder text = new StringBuilder();
        for (RingOrder.Stranded one : ring.stranded()) {
            text.append(String.format(
                    Locale.ROOT,
                    "WARNING: the retired queue %s has %s and no consumer.%s"
                            + " 'jumpmq ring drain --move' empties it.%n",
                    RingReport.printable(one.queue()),
                    Amounts.counted(one.messages(), "message"),
                    expiry(one.expiryDeferred())));
        }
        return text.toString();
    }

    /** A warning line for each abandoned queue in a ring's document, with the command that retires it. */
    static String abandoned(List<AbandonedQueue> queues) {
        StringBuilder text = new StringBuilder();
        for (AbandonedQueue one : queues) {
            text.append(String.format(
                    Locale.ROOT,
                    "WARNING: the queue %s has %s, and has had no consumer for %,d s.%s"
                            + " Start its consumer, or retire it with: %s%n",
                    RingReport.printable(one.queue()),
                    Amounts.counted(one.messages(), "message"),
                    one.milliseconds() / 1000,
                    expiry(one.expiryDeferred()),
                    one.command()));
        }
        return text.toString();
    }

    private static String expiry(boolean isDeferred) {
        return isDeferred ? " It does not expire until it is empty." : "";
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
