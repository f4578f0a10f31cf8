package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.RefusedException;
import io.jumpmq.management.api.rings.document.HistoryEntry;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring revert}: returns a ring to an earlier state of its history. */
@Command(
        name = "revert",
        description = {
            "Undoes the last change of an exchange's ring, so that every key returns to its earlier destination.",
            "The queues must still exist. Asks for confirmation if more keys or messages would move than --ask-above allows."
        },
        mixinStandardHelpOptions = true)
final class RingRevertCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(index = "0", paramLabel = "EXCHANGE", description = "An exchange of a running broker.")
    private @Nullable String exchange;

    @Option(
            names = "--before",
            paramLabel = "EPOCH",
            description = "Undo the change that 'ring history' lists with this epoch, and all later ones.")
    private @Nullable Long before;

    @Mixin
    private final RingReplacement replacement = new RingReplacement();

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    RingRevertCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        LiveRing ring = broker.ringToChange(RingArguments.given(exchange));
        RingState<String> now = ring.state();
        long epoch = before == null ? now.epoch() : before;
        requireInHistory(ring, epoch);
        RingChange<String> change = new RingChange<>(now, ring.before(epoch));
        RingHealth health = ring.health(change);
        List<String> gone = change.after().weights().keySet().stream()
                .filter(name -> !health.exists(name))
                .toList();
        if (!gone.isEmpty()) {
            throw new RefusedException(
                    "cannot revert: the ring before epoch " + epoch + " has destinations that no longer exist: "
                            + health.listed(gone) + ". Declare them again, or use 'jumpmq ring set'");
        }
        console.print("Reverting to the ring before epoch " + epoch + ".\n");
        return replacement.run(ring, change, Map.of(), health, console);
    }

    private static void requireInHistory(LiveRing ring, long epoch) {
        List<Long> epochs = ring.history().stream().map(HistoryEntry::epoch).toList();
        if (epochs.isEmpty()) {
            throw new RefusedException("cannot revert: the history of '" + ring.title() + "' is empty");
        } else if (!epochs.contains(epoch)) {
            throw new RefusedException("cannot revert: the history of '" + ring.title() + "' has no change with epoch "
                    + epoch + "; it reaches from epoch " + Collections.min(epochs) + " to " + Collections.max(epochs)
                    + " (see 'jumpmq ring history')");
        }
    }
}
