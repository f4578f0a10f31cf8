package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code jumpmq ring …}: the parent of all ring commands. */
@Command(
        name = "ring",
        description = "Inspects and changes the rings of consistent-hash exchanges.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
public final class RingCommands {
    private RingCommands() {}

    public static CommandLine commandLine(Console console) {
        return new CommandLine(new RingCommands())
                .addSubcommand(new RingListCommand(console))
                .addSubcommand(new RingLocateCommand(console))
                .addSubcommand(new RingShowCommand(console))
                .addSubcommand(new RingPreviewCommand(console))
                .addSubcommand(new RingSetCommand(console))
                .addSubcommand(new RingUnpinCommand(console))
                .addSubcommand(new RingDiffCommand(console))
                .addSubcommand(new RingCheckCommand(console))
                .addSubcommand(new RingDrainCommand(console))
                .addSubcommand(new RingReleaseCommand(console))
                .addSubcommand(new RingExportCommand(console))
                .addSubcommand(new RingImportCommand(console))
                .addSubcommand(new RingHistoryCommand(console))
                .addSubcommand(new RingRevertCommand(console));
    }
}
