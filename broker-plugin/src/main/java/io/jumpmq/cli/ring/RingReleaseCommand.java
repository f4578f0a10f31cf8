package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.management.api.rings.document.ReleasedQueues;
import io.jumpmq.management.http.JsonRecords;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring release}: ends the ring waits of an ordered ring, so that queues deliver moved keys at once. */
@Command(
        name = "release",
        description = {
            "Lets the waiting queues of an ordered ring deliver now, although other queues still have older messages.",
            "The keys that moved may then be processed out of order. 'ring show' lists the waiting queues."
        },
        mixinStandardHelpOptions = true)
final class RingReleaseCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(index = "0", paramLabel = "EXCHANGE", description = "An exchange of a running broker.")
    private @Nullable String exchange;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Option(names = "--format", paramLabel = "FORMAT", description = "Output format: text (default) or json.")
    private Format format = Format.text;

    RingReleaseCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        JsonNode answer = broker.ring(RingArguments.given(exchange)).release();
        List<String> queues = JsonRecords.read(answer, ReleasedQueues.class).released();
        if (format == Format.json) {
            console.print(Json.pretty(answer));
        } else if (queues.isEmpty()) {
            console.print("Nothing to do: no queue waits.\n");
        } else {
            console.print("Released " + ShortLists.names(queues) + ". Moved keys may be processed out of order.\n");
        }
        return ExitCodes.OK;
    }
}
