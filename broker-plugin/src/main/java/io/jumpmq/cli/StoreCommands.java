package io.jumpmq.cli;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.store.repair.StoreInspection.Finding;
import io.jumpmq.store.repair.StoreInspection.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq store}: works on a data directory. */
@Command(
        name = "store",
        description =
                "Checks, repairs, recovers, migrates or dumps the data directory of a stopped node, or backs up a running node.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
final class StoreCommands {
    private final Console console;

    private StoreCommands(Console console) {
        this.console = console;
    }

    static CommandLine commandLine(Console console) {
        return new CommandLine(new StoreCommands(console))
                .addSubcommand(new StoreBackupCommand(console))
                .addSubcommand(new StoreRecoverCommand(console));
    }

    /** An operation on an open data directory. */
    private interface Task {
        int run(StoreInspection store) throws IOException;
    }

    private int with(Path directory, Task task) {
        try (StoreInspection store = StoreInspection.open(directory)) {
            return task.run(store);
        } catch (IOException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    @Command(
            name = "check",
            description = "Verifies every record. Exits with code 1 if any data is damaged.",
            mixinStandardHelpOptions = true)
    int check(
            @Parameters(paramLabel = "DIRECTORY", description = "The data directory.") Path directory,
            @Option(
                            names = "--format",
                            paramLabel = "text|json",
                            defaultValue = "text",
                            description = "Output format: text (default) or json.")
                    Format format) {
        return with(directory, store -> {
            Report report = store.check();
            if (format == Format.json) {
                console.print(Json.pretty(json(report)));
            } else {
                console.print(summary(report));
                tell(report.findings());
                console.print(verdict(report));
            }
            return report.isGood() ? ExitCodes.OK : ExitCodes.NO;
        });
    }

    static String summary(Report report) {
        return String.format(
                Locale.ROOT,
                "%,d files, %,d bytes, %,d records, %,d messages in %,d queues%n",
                report.files(),
                report.bytes(),
                report.records(),
                report.live().values().stream().mapToLong(Long::longValue).sum(),
                report.live().size());
    }

    private static String verdict(Report report) {
        if (report.isGood()) {
            return "Nothing is damaged.\n";
        }
        return report.starts()
                ? "A server can start on this directory and will serve all messages that are not quarantined.\n"
                : "A server will refuse to start on this directory. Restore a backup, or run 'jumpmq store repair' to"
                        + " discard the unreadable data.\n";
    }

    private static Map<String, Object> json(Report report) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("good", report.isGood());
        json.put("starts", report.starts());
        json.put("files", report.files());
        json.put("bytes", report.bytes());
        json.put("records", report.records());
        json.put(
                "queues",
                report.live().entrySet().stream()
                        .map(queue -> queue(
                                queue.getKey(),
                                report.names().getOrDefault(queue.getKey(), "unknown"),
                                queue.getValue()))
                        .toList());
        json.put("findings", report.findings().stream().map(StoreCommands::json).toList());
        return json;
    }

    private static Map<String, Object> queue(long id, String name, long messages) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", id);
        json.put("name", name);
        json.put("messages", messages);
        return json;
    }

    private static Map<String, Object> json(Finding finding) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("file", finding.file());
        json.put("offset", finding.offset());
        json.put("what", finding.what());
        json.put("effect", finding.effect().name().toLowerCase(Locale.ROOT));
        return json;
    }

    private void tell(List<Finding> findings) {
        findings.forEach(finding -> console.print(finding.file() + " at offset " + finding.offset() + ": "
                + finding.what() + " [" + label(finding.effect()) + "]\n"));
    }

    private static String label(StoreInspection.Effect effect) {
        return effect == StoreInspection.Effect.SET_ASIDE
                ? "quarantined"
                : effect.name().toLowerCase(Locale.ROOT);
    }

    @Command(
            name = "repair",
            description = {
                "Lists the unreadable data, asks for confirmation, and rewrites the files without it.",
                "The original files are kept with the suffix .damaged."
            },
            mixinStandardHelpOptions = true)
    int repair(
            @Parameters(paramLabel = "DIRECTORY", description = "The data directory.") Path directory,
            @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes) {
        return with(directory, store -> {
            Report report = store.check();
            if (report.isGood()) {
                console.print("Nothing is damaged; nothing was changed.\n");
                return ExitCodes.OK;
            }
            tell(report.findings());
            boolean discards =
                    report.findings().stream().anyMatch(finding -> finding.effect() != StoreInspection.Effect.HARMLESS);
            String action = discards ? "discard the data listed above" : "repair the directory";
            if (!yes && !(console.interactive() && console.confirms("Do you want to " + action + "?"))) {
                console.print("Nothing was changed. Run again with --yes to " + action + ".\n");
                return ExitCodes.NO;
            }
            List<Finding> told = store.repair(OfflineReplay::run);
            told.subList(report.findings().size(), told.size()).forEach(more -> console.print(more.what() + "\n"));
            console.print("Repair complete" + (discards ? ": the unreadable data was discarded" : "")
                    + ". The original files are kept with the suffix .damaged.\n");
            return ExitCodes.OK;
        });
    }

    @Command(
            name = "migrate",
            description =
                    "Converts the directory to this release's format. A node also does this when it first starts with a new release.",
            mixinStandardHelpOptions = true)
    int migrate(
            @Parameters(paramLabel = "DIRECTORY", description = "The data directory.") Path directory,
            @Option(names = "--dry-run", description = "Only list what the conversion would change.") boolean dryRun) {
        return with(directory, store -> {
            List<String> changes = store.migrate(dryRun);
            changes.forEach(change -> console.print(change + "\n"));
            if (changes.isEmpty()) {
                console.print("The directory has the current format; nothing was changed.\n");
            } else {
                console.print(
                        dryRun ? "Nothing was changed. Run without --dry-run to migrate.\n" : "Migration complete.\n");
            }
            return ExitCodes.OK;
        });
    }

    @Command(
            name = "mark-restored",
            description = {
                "Marks a cluster node's directory as restored, so that the node does not vote in elections until it knows which changes it has missed.",
                "Run it before you first start a node from a snapshot or a file copy. Copies from 'store backup' are already marked."
            },
            mixinStandardHelpOptions = true)
    int markRestored(
            @Option(
                            names = "--new-address",
                            description =
                                    "Let the restored node start at another host or cluster port. The node at the old address must be permanently gone.")
                    boolean hasNewAddress,
            @Parameters(paramLabel = "DIRECTORY", description = "The data directory.") Path directory) {
        return with(directory, store -> {
            boolean isMember = store.markRestored();
            if (isMember && hasNewAddress) {
                store.allowNewAddress();
            }
            console.print(
                    isMember
                            ? "The directory is marked as restored. Start the node as usual.\n"
                            : "The directory belongs to a standalone node, which needs no mark; nothing was changed.\n");
            return ExitCodes.OK;
        });
    }

    @Command(
            name = "dump",
            description = "Lists every record: file, offset, size, type and contents. Message bodies are not shown.",
            mixinStandardHelpOptions = true)
    int dump(@Parameters(paramLabel = "DIRECTORY", description = "The data directory.") Path directory) {
        return with(directory, store -> {
            Report report = store.dump((file, offset, size, type, what) ->
                    console.print(file + "\t" + offset + "\t" + size + "\t" + type + "\t" + what + "\n"));
            tell(report.findings());
            return report.isGood() ? ExitCodes.OK : ExitCodes.NO;
        });
    }
}
