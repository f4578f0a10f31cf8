package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring export}: writes a running broker's ring to a file. */
@Command(
        name = "export",
        description = "Writes an exchange's exact bucket assignment and pinned weights to a ring file.",
        mixinStandardHelpOptions = true)
final class RingExportCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(index = "0", paramLabel = "EXCHANGE", description = "An exchange of a running broker.")
    private @Nullable String exchange;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "RING",
            description = "The ring file to write. Default: standard output.")
    private @Nullable Path file;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    RingExportCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        PinnedRing ring = broker.ring(RingArguments.given(exchange)).withPins();
        if (file == null) {
            console.print(RingFile.text(ring));
        } else {
            RingFile.write(file, ring);
        }
        return ExitCodes.OK;
    }
}
