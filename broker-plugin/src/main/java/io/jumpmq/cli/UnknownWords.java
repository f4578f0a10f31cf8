package io.jumpmq.cli;

import io.jumpmq.cli.ctl.VerbCommand;
import io.jumpmq.text.Suggestion;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The errors for unknown commands and options. A similar word can do far more than the user meant ("set" is close to
 * "get"), so they suggest only words that destroy nothing.
 */
final class UnknownWords {
    /** The commands that may be suggested, besides groups of commands. A new command is not, until it is listed. */
    private static final Set<String> HARMLESS_COMMANDS = Set.of(
            "backup",
            "check",
            "completion",
            "ctl",
            "diff",
            "dump",
            "export",
            "help",
            "history",
            "is_enabled",
            "list",
            "locate",
            "perf",
            "preview",
            "problems",
            "server",
            "show",
            "status",
            "uniformity");

    /** The options that delete something, skip a question, or widen a change. */
    private static final Set<String> RISKY_OPTIONS = Set.of(
            "--all", "--delete", "--discard", "--global", "--move", "--remove", "--reset", "--stuck-keys", "--yes");

    private UnknownWords() {}

    static String option(String option, CommandSpec command) {
        String unknown = "unknown option '" + option + "'";
        if (option.equals("-detached")) { // An option of rabbitmq-server.
            return unknown + ": JumpMQ runs in the foreground; start it under a supervisor such as systemd, and wait"
                    + " for it with 'jumpmq ctl await_startup'";
        }
        // Every option of one letter is equally close to every other one.
        return unknown
                + Suggestion.of(
                        option,
                        command.optionsMap().keySet(),
                        Map.of(),
                        known -> known.startsWith("--") && !RISKY_OPTIONS.contains(known));
    }

    static String command(String word, CommandSpec parent) {
        return "unknown command '" + word + "'"
                + Suggestion.of(
                        word,
                        parent.subcommands().keySet(),
                        verbsBelow(parent),
                        known -> isOffered(known, word, parent));
    }

    private static boolean isOffered(String known, String typed, CommandSpec parent) {
        CommandLine command = parent.subcommands().get(known);
        if (command == null) {
            return VerbCommand.onlyReads(known) || known.equals(typed); // Only "ctl" or "queues" was missing.
        }
        return HARMLESS_COMMANDS.contains(known) || !command.getSubcommands().isEmpty();
    }

    /** The verbs of a command's subcommands, each with its whole command, such as "jumpmq ctl status" for "status". */
    private static Map<String, String> verbsBelow(CommandSpec command) {
        Map<String, String> verbs = new HashMap<>();
        for (CommandLine subcommand : command.subcommands().values()) {
            CommandSpec spec = subcommand.getCommandSpec();
            if (spec.userObject() instanceof VerbCommand tool) {
                for (String usage : tool.verbs().keySet()) {
                    String verb = usage.split(" ", 2)[0];
                    verbs.putIfAbsent(verb, spec.qualifiedName() + " " + verb);
                }
            }
        }
        return verbs;
    }
}
