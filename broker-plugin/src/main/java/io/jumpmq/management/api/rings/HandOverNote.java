package io.jumpmq.management.api.rings;

import static io.jumpmq.text.Amounts.counted;

import io.jumpmq.broker.queue.stats.HandOverObstacle;
import io.jumpmq.management.api.rings.document.RingWorkers.Note;
import io.jumpmq.management.api.status.TenantDocuments;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Says why the workers of a ring that spreads its consumers have not got their queues. */
final class HandOverNote {
    private static final int MAX_NAMES = 3;

    /**
     * The hand-overs that one obstacle delays.
     *
     * @param holders the workers that have these queues, as far as the user may see them
     */
    record Delay(HandOverObstacle obstacle, int queueCount, List<String> holders) {}

    private HandOverNote() {}

    static Optional<Note> of(List<Delay> delays) {
        if (delays.isEmpty()) {
            return Optional.empty();
        }
        String message = delays.stream().map(HandOverNote::sentences).collect(Collectors.joining(" "));
        return Optional.of(new Note(TenantDocuments.printable(message), null));
    }

    private static String sentences(Delay delay) {
        return "The ring has yet to hand over " + counted(delay.queueCount, "queue") + from(delay.holders) + ". "
                + reason(delay.obstacle);
    }

    private static String from(List<String> holders) {
        if (holders.isEmpty()) {
            return "";
        }
        String names = holders.stream().limit(MAX_NAMES).collect(Collectors.joining("', '", " from '", "'"));
        return holders.size() > MAX_NAMES
                ? names + " and " + counted(holders.size() - MAX_NAMES, "other worker")
                : names;
    }

    private static String reason(HandOverObstacle obstacle) {
        return switch (obstacle) {
            case AUTOMATIC_ACKNOWLEDGEMENT ->
                "A worker with automatic acknowledgement keeps its queues until it stops. Let the workers acknowledge each message"
                        + " after processing it.";
            case UNSETTLED_DELIVERIES ->
                "A queue moves only when its worker has acknowledged all its deliveries. If this lasts, the worker holds messages,"
                        + " as for a countdown, a batch or a long job. Stopping that worker frees its queues.";
            case SUCCESSOR_NOT_READY ->
                "The next worker cannot take a message. If this lasts, it hangs, is at its prefetch limit or grants no credit.";
        };
    }
}
