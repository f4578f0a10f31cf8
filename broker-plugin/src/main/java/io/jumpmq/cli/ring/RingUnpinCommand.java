package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.UsageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring unpin}: lets binds change weights again. */
@Command(
        name = "unpin",
        description = {
            "Undoes 'ring set --pin', so that the next bind of a destination sets its weight again.",
            "No key moves until then."
        },
        mixinStandardHelpOptions = true)
final class RingUnpinCommand implements Callable<Integer> {
    private final Console console;

    @Option(names = "--file", paramLabel = "RING", description = "A ring file, instead of EXCHANGE.")
    private @Nullable Path file;

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    @Parameters(
            paramLabel = "EXCHANGE NAME",
            arity = "0..*",
            description =
                    "An exchange of a running broker (omit it with --file), then the destinations to unpin. Default: all pinned destinations.")
    private List<String> arguments = List.of();

    RingUnpinCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        List<String> names = new ArrayList<>(arguments);
        Map<String, Integer> ended;
        if (file == null) {
            LiveRing ring = broker.ringToChange(RingArguments.required(names.isEmpty() ? null : names.remove(0)));
            ended = select(ring.withPins().pins(), names);
            ended.keySet().forEach(ring::unpin);
        } else {
            PinnedRing ring = RingFile.readWithPins(file);
            ended = select(ring.pins(), names);
            Map<String, Integer> rest = new TreeMap<>(ring.pins());
            rest.keySet().removeAll(ended.keySet());
            if (!ended.isEmpty()) {
                RingFile.write(file, new PinnedRing(ring.state(), rest));
            }
        }
        console.print(
                ended.isEmpty()
                        ? "Nothing to do: no weight is pinned.\n"
                        : RingReport.pins("Unpinned", ended).stripLeading());
        return ExitCodes.OK;
    }

    private static Map<String, Integer> select(Map<String, Integer> pins, List<String> names) {
        Map<String, Integer> selected = new TreeMap<>(pins);
        selected.keySet().removeIf(name -> !names.isEmpty() && !names.contains(RingFile.plain(name)));
        for (String name : names) {
            if (selected.keySet().stream().map(RingFile::plain).noneMatch(name::equals)) {
                throw new UsageException(
                        "'" + RingReport.printable(name) + "' is not pinned; 'jumpmq ring show' lists the pins");
            }
        }
        return selected;
    }
}
