package io.jumpmq.cli.ring;

import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Locale;

/** Formats an ordered ring's waits, in which a moved key's new queue waits for its old one. */
final class OrderReport {

    private OrderReport() {}

    /** A paragraph for a ring that is ordered; otherwise empty. */
    static String ordering(RingOrder ring) {
        if (!ring.ordered()) {
            return "";
        }
        return ring.lostOrder().isEmpty() ? "\nChanges keep each key in order.\n" : "\nThe ring is ordered.\n";
    }

    /** Describes the current waits; empty if there are none. A queue that makes no progress has a problem with its own advice. */
    static String waits(RingOrder ring) {
        List<RingOrder.Wait> waits = ring.waits();
        if (waits.isEmpty()) {
            return "";
        }
        List<RingOrder.Wait> shown = ShortLists.isLong(waits) ? waits.subList(0, ShortLists.KEPT) : waits;
        StringBuilder text = new StringBuilder("\n");
        shown.forEach(wait -> text.append(line(wait)));
        text.append(ShortLists.rest(waits.size() - shown.size() + ring.waitsOmitted(), "wait"));
        return text + "'jumpmq ring release' ends the waits, but moved keys may then be processed out of order.\n";
    }

    private static String line(RingOrder.Wait wait) {
        Long messages = wait.messages();
        String obstacle = messages == null ? "; it is unreachable" : "";
        return String.format(
                Locale.ROOT,
                "Keys that moved to %s wait for %s to settle %s from before epoch %d%s%n",
                ShortLists.names(wait.queues()),
                RingReport.printable(wait.waitsFor()),
                messages == null ? "its messages" : Amounts.counted(messages, "message"),
                wait.epoch(),
                wait.chained() ? "; it waits for an earlier change" : obstacle);
    }
}
