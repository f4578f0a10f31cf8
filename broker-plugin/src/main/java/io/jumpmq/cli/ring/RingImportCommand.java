package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring import}: replaces a running broker's ring with the one in a file. */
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

    @Mixin
    private final RingReplacement replacement = new RingReplacement();

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    RingImportCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        LiveRing ring = broker.ringToChange(RingArguments.given(exchange));
        PinnedRing wanted = RingFile.readWithPins(RingArguments.given(file));
        RingChange<String> change = new RingChange<>(ring.state(), wanted.state());
        RingHealth health = ring.health(change);
        // Until a migrated ring is used, its keys are where RabbitMQ has put them, and not where its bindings would.
        boolean isMigration = wanted.state().algorithm() == HashAlgorithm.RABBITMQ && health.isUnused();
        return isMigration
                ? replacement.runOnUnusedRing(ring, change, wanted.pins(), console)
                : replacement.run(ring, change, wanted.pins(), health, console);
    }
}
