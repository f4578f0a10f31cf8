package io.jumpmq.cli.ring;

import static io.jumpmq.cli.ring.RingReport.printable;

import io.jumpmq.management.api.rings.document.RingWorkers;
import io.jumpmq.management.api.rings.document.RingWorkers.Worker;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The workers of a ring, as text. */
final class WorkersReport {
    private static final int MAX_ACTIVE_NAMES = 6;
    private static final int MAX_STANDBY_NAMES = 3;

    private WorkersReport() {}

    /** Describes a ring's workers, and what the user cannot see of them. */
    static String of(RingWorkers workers) {
        return "\n" + table(workers) + remarks(workers) + note(workers);
    }

    private static String table(RingWorkers workers) {
        if (workers.connections().isEmpty()) {
            return "No workers are known.\n";
        }
        return Column.table(
                workers.connections(),
                new Column<>("worker", false, worker -> RingReport.label(printable(worker.name()))),
                new Column<>("address", false, Worker::peerAddress),
                new Column<>("share", true, worker -> Amounts.percent(worker.share())),
                new Column<>("active queues", false, WorkersReport::active),
                new Column<>("stands by for", false, worker -> standby(worker, workers.queueCount())));
    }

    private static String active(Worker worker) {
        return names(worker.activeQueues(), worker.activeQueues().size(), MAX_ACTIVE_NAMES);
    }

    private static String standby(Worker worker, int queueCount) {
        if (worker.standbyCount() > MAX_STANDBY_NAMES
                && worker.standbyCount() + worker.activeQueues().size() == queueCount) {
            return String.format(
                    Locale.ROOT, worker.activeQueues().isEmpty() ? "all %,d" : "the other %,d", worker.standbyCount());
        }
        return names(worker.standbyQueues(), worker.standbyCount(), MAX_STANDBY_NAMES);
    }

    private static String names(List<String> first, int count, int limit) {
        List<String> shown = first.stream().limit(limit).toList();
        return count == 0
                ? Column.NONE
                : printable(String.join(", ", shown))
                        + (count > shown.size()
                                ? String.format(Locale.ROOT, " and %,d more", count - shown.size())
                                : "");
    }

    private static String remarks(RingWorkers workers) {
        return workers.remarks().stream().map(text -> printable(text) + "\n").collect(Collectors.joining());
    }

    private static String note(RingWorkers workers) {
        RingWorkers.Note note = workers.note();
        if (note == null) {
            return "";
        }
        return "\nNote: " + printable(note.message()) + "\n"
                + (note.command() == null ? "" : "  " + printable(note.command()) + "\n");
    }
}
