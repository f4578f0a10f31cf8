package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Json;
import io.jumpmq.ring.RingChange;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Replaces a live ring bucket by bucket, after a preview and the user's confirmation. */
final class RingReplacement {
    @Option(names = "--dry-run", description = "Show the effect without changing anything.")
    private boolean dryRun;

    @Mixin
    private final MoveConsent consent = new MoveConsent();

    /**
     * Previews the change, applies it if the user consents, and returns the exit code. The broker refuses the change if
     * the ring has changed since {@code change.before()}.
     *
     * @param pins the weights to pin; the ring keeps its other pins
     */
    int run(LiveRing ring, RingChange<String> change, Map<String, Integer> pins, RingHealth health, Console console)
            throws IOException {
        MovedTraffic traffic = health.forecast(change);
        console.print(RingReport.difference(change, traffic) + RingReport.pins(RingReport.PINNED_AFTERWARDS, pins));
        if (dryRun || (pins.isEmpty() && RingFile.digest(change.before()).equals(RingFile.digest(change.after())))) {
            return ExitCodes.OK;
        }
        if (!consent.given(
                console,
                change.movement().total(),
                traffic,
                () -> ring.health(change).forecast(change))) {
            return ExitCodes.NO;
        }
        return replace(ring, change, pins, traffic.movesPausedKeys(), console);
    }

    /** Applies the change to a ring that has placed no key yet, so there is nothing to preview or to confirm. */
    int runOnUnusedRing(LiveRing ring, RingChange<String> change, Map<String, Integer> pins, Console console)
            throws IOException {
        console.print("The ring is not in use yet, so no key moves. Each key gets the same queue as in the file.\n"
                + RingReport.pins(RingReport.PINNED_AFTERWARDS, pins));
        return dryRun ? ExitCodes.OK : replace(ring, change, pins, false, console);
    }

    private static int replace(
            LiveRing ring,
            RingChange<String> change,
            Map<String, Integer> pins,
            boolean movesPausedKeys,
            Console console)
            throws IOException {
        ring.restore(
                Json.MAPPER.readTree(RingFile.text(new PinnedRing(change.after(), pins))),
                change.before().epoch(),
                movesPausedKeys);
        console.print("Done: epoch " + ring.state().epoch() + ".\n");
        return ExitCodes.OK;
    }
}
