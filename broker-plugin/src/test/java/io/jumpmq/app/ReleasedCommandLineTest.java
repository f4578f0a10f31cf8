package io.jumpmq.app;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.common.Console;
import io.jumpmq.release.ReleasedList;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Checks that the commands, flags, defaults and exit codes of earlier releases still exist. See {@link ReleasedList}.
 */
class ReleasedCommandLineTest {
    private static final Set<Class<?>> NUMBERS =
            Set.of(int.class, long.class, double.class, Integer.class, Long.class, Double.class);

    @Test
    void releasedCommandsFlagsAndExitCodesStillExist() throws Exception {
        ReleasedList commands = new ReleasedList("commands.txt");
        add(commands, "jumpmq", rootCommand());
        Pattern.compile("(?m)^  (\\w+)")
                .matcher(CommandLineRun.of("ctl", "help").out())
                .results()
                .forEach(verb -> commands.add("jumpmq ctl " + verb.group(1)));
        commands.verify();
    }

    /** Returns the root command. It adds a dummy subcommand, and takes that one's parent. */
    private static CommandSpec rootCommand() {
        Console console = new Console(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                new PrintWriter(Writer.nullWriter()),
                false,
                false);
        return JumpMqCommand.commandLine(console, Main.commands(console)).getCommandSpec();
    }

    private static void add(ReleasedList commands, String name, CommandSpec command) {
        commands.add(name);
        command.usageMessage().exitCodeList().keySet().stream()
                .filter(code -> code.matches("\\d+"))
                .forEach(code -> commands.add(name, "exit code " + code));
        command.positionalParameters().forEach(argument -> {
            commands.add(name, "argument " + argument.index().min());
            if (!argument.required()) {
                commands.add(name, "argument " + argument.index().min() + " is optional");
            }
        });
        command.options().forEach(option -> add(commands, name, option));
        command.subcommands().forEach((word, below) -> add(commands, name + " " + word, below.getCommandSpec()));
    }

    private static void add(ReleasedList commands, String name, OptionSpec option) {
        String type = option.arity().max() == 0 ? "switch" : NUMBERS.contains(option.type()) ? "number" : "text";
        for (String spelling : option.names()) {
            commands.add(name, spelling + ": " + type);
        }
        String flag = option.longestName();
        if (option.isMultiValue()) {
            commands.add(name, flag + " may be repeated");
        }
        if (!option.required() && option.arity().max() > 0) {
            commands.add(name, flag + " is optional");
        }
        Object initial = option.initialValue();
        if (initial instanceof Number || initial instanceof String || initial instanceof Enum<?>) {
            commands.add(name, (flag + " = " + initial).strip());
        }
    }
}
