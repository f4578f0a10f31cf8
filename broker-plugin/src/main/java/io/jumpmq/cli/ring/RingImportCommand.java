package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Json;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring import}: makes a running broker's ring what a file says. */
@Command(
        name = "import",
        description = {
            "Replaces an exchange's ring and bindings with the exact contents of a ring file.",
            "The queues must exist. Asks for confirmation if more keys or messages would move than --ask-above allows."
        },
        mixinStandardHelpOptions = true)
final class RingImportCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(index = "0", paramLabel = "EXCHANGE", description = "An exchange of a running broker.")
    private @Nullable String exchange;

    @Parameters(index = "1", paramLabel = "RING", description = "The ring file to read.")
    private @Nullable Path file;

    @Option(names = "--dry-run", description = "Show the effect without changing anything.")
    private boolean dryRun;

    @Mixin
    private final MoveConsent consent = new MoveConsent();

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    RingImportCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        LiveRing ring = broker.ring(RingArguments.given(exchange));
        RingState<String> wanted = RingFile.read(RingArguments.given(file));
        RingState<String> before = ring.state();
        RingChange<String> change = new RingChange<>(before, wanted);
        RingHealth health = ring.health(change);
        MovedTraffic traffic = health.forecast(change);
        console.print(RingReport.difference(change, traffic));
        health.warnOf(change, console);
        if (dryRun || RingFile.digest(before).equals(RingFile.digest(wanted))) {
            return ExitCodes.OK;
        }
        if (!consent.given(console, change.movement().total(), traffic)) {
            return ExitCodes.NO;
        }
        ring.restore(Json.MAPPER.readTree(RingFile.text(wanted)), before.epoch(), traffic.movesPausedKeys());
        console.print("Done: epoch " + ring.state().epoch() + ".\n");
        return ExitCodes.OK;
    }
}
