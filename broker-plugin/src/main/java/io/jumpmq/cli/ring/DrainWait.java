package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Polling;
import io.jumpmq.cli.common.RefusedException;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.management.api.rings.document.Agreement;
import io.jumpmq.management.api.rings.document.DrainProgress;
import io.jumpmq.management.api.rings.document.HistoryEntry;
import io.jumpmq.ring.Movement;
import io.jumpmq.ring.RingChange;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which {@code ring set} waits until the queues that lost keys have finished their older messages. */
final class DrainWait {
    private static final long POLL_MILLIS = 200;

    /** How long a node or a queue may be unreachable. Clients wait equally long for a failover. */
    private static final long OUTAGE_SECONDS = 30;

    private static final int NAMES_SHOWN = 5;
    private static final String RETRY = ". The change is in effect; repeat the command to keep waiting";

    @Option(
            names = "--wait-drained",
            description =
                    "Wait until the queues that lose keys have no messages left from before the change."
                            + " If an earlier change has already set these weights, wait for the messages from before that change.")
    private boolean wanted;

    @Option(
            names = "--drain-timeout",
            paramLabel = "SECONDS",
            description = "How long --wait-drained waits before the command exits with 1. Default: no limit.")
    private double timeoutSeconds = Polling.NO_TIMEOUT;

    /** Refuses bad options, before anything is changed. */
    void check(boolean isLive) {
        if (!wanted && timeoutSeconds != Polling.NO_TIMEOUT) {
            throw new UsageException("--drain-timeout needs --wait-drained");
        } else if (wanted && !isLive) {
            throw new UsageException("--wait-drained needs an exchange of a running broker; omit it with --file");
        } else if (!(timeoutSeconds >= 0)) {
            throw new UsageException("--drain-timeout must not be negative");
        }
    }

    /**
     * Checks, before a ring change is made, that waiting for it will be possible: only queues may lose keys, and all
     * nodes must respond.
     */
    void check(LiveRing ring, RingChange<String> change) {
        if (!wanted || !change.changed()) {
            return;
        }
        for (Movement.Flow<String> flow : change.movement().flows()) {
            String from = flow.from();
            if (from != null && RingFile.isExchange(from)) {
                throw new UsageException(
                        "--wait-drained can wait only for queues, but " + RingFile.shown(from) + " would lose keys");
            }
        }
        for (Agreement.Node node : ring.nodes().nodes()) {
            if (node.digest() == null) {
                throw new RefusedException("node '" + node.name()
                        + "' is not responding, and --wait-drained needs all nodes; the ring is unchanged");
            }
        }
    }

    /**
     * Waits until the queues that lost keys in a ring change have no messages from before it, and returns the exit
     * code. The change is the latest one that altered the weight of one of these destinations.
     *
     * @param upToEpoch later changes do not count
     */
    int await(LiveRing ring, Set<String> destinations, long upToEpoch, Console console, Format format)
            throws InterruptedException {
        if (!wanted) {
            return ExitCodes.OK;
        }
        console.flush();
        long epoch = latestChange(ring, destinations, upToEpoch);
        int code = new Wait(ring, epoch, console).run();
        if (code == ExitCodes.OK && format == Format.text) {
            console.print("Drained: the queues that lost keys have no messages from before epoch " + epoch + ".\n");
        }
        return code;
    }

    private static long latestChange(LiveRing ring, Set<String> destinations, long upToEpoch) {
        for (HistoryEntry entry : ring.history()) {
            for (HistoryEntry.Weight change : entry.changes()) {
                if (entry.epoch() <= upToEpoch && destinations.contains(RingFile.name(change.name()))) {
                    return entry.epoch();
                }
            }
        }
        throw new RefusedException("cannot wait: the history of '" + ring.title()
                + "' has no change to these weights; check the backlogs with 'jumpmq ctl list_queues'");
    }

    /** The state of one wait, which polls the broker. */
    private final class Wait {
        private final LiveRing ring;
        private final long epoch;
        private final Console console;
        private final Polling polling = new Polling(POLL_MILLIS, timeoutSeconds);
        private @Nullable JsonNode marks;

        Wait(LiveRing ring, long epoch, Console console) {
            this.ring = ring;
            this.epoch = epoch;
            this.console = console;
        }

        int run() throws InterruptedException {
            double reachedAtSeconds = 0;
            for (Status status = poll(); !status.isDrained(); status = poll()) {
                double now = polling.elapsedSeconds();
                reachedAtSeconds = status.isOutage() ? reachedAtSeconds : now;
                if (polling.hasTimedOut() || now - reachedAtSeconds >= OUTAGE_SECONDS) {
                    console.showProgress("");
                    console.complain((status.isOutage() ? "" : "timed out: ") + status.text() + RETRY);
                    return status.isOutage() ? ExitCodes.REFUSED : ExitCodes.NO;
                }
                polling.report(console, "waiting: ", status.text());
                polling.pause();
            }
            console.showProgress("");
            return ExitCodes.OK;
        }

        private Status poll() {
            try {
                JsonNode known = marks == null ? ring.marks(epoch) : marks;
                DrainProgress answer = ring.drained(known);
                marks = answer.namesIn(DrainProgress.MARK_OUTDATED).isEmpty() ? known : null;
                return Status.of(answer);
            } catch (ManagementException e) {
                if (!e.isOutage()) {
                    throw e;
                }
                return new Status(false, true, String.valueOf(e.getMessage()));
            }
        }
    }

    private record Status(boolean isDrained, boolean isOutage, String text) {
        static Status of(DrainProgress answer) {
            List<String> unreachable = new ArrayList<>(answer.namesIn(DrainProgress.UNREACHABLE));
            unreachable.addAll(answer.namesIn(DrainProgress.MARK_OUTDATED));
            if (!unreachable.isEmpty()) {
                return new Status(false, true, "cannot reach the leader of " + listed(unreachable));
            }
            long messages = answer.queues().stream()
                    .mapToLong(queue -> Objects.requireNonNullElse(queue.messages(), 0L))
                    .sum();
            return new Status(
                    answer.drained(),
                    false,
                    String.format(
                            Locale.ROOT,
                            "older messages left: up to %,d in %s",
                            messages,
                            listed(answer.namesIn(DrainProgress.DRAINING))));
        }
    }

    private static String listed(List<String> queues) {
        int shown = Math.min(NAMES_SHOWN, queues.size());
        return Amounts.plural(queues.size(), "queue") + " "
                + String.join(", ", queues.subList(0, shown))
                + (shown < queues.size() ? " and " + (queues.size() - shown) + " more" : "");
    }
}
