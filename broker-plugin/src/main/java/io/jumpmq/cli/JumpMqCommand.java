package io.jumpmq.cli;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.OutputException;
import io.jumpmq.cli.common.RefusedException;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.cli.ring.RingCommands;
import io.jumpmq.cli.uniformity.UniformityCommand;
import io.jumpmq.text.Secrets;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The root of all commands. */
@Command(
        name = "jumpmq",
        description = "A RabbitMQ-compatible message broker that keeps each key in order across consumers.",
        mixinStandardHelpOptions = true,
        versionProvider = JumpMqCommand.Version.class,
        synopsisSubcommandLabel = "COMMAND",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:success",
            "1:the check failed (see the command's help)",
            "2:invalid usage or input",
            "3:the broker is unreachable or refused the request",
            "70:internal error"
        },
        footer = "%n'server', 'ctl' and 'queues' have their own exit codes; see their help.")
public final class JumpMqCommand {
    private JumpMqCommand() {}

    /** The named command's exit code for invalid usage or input. */
    private static int usageCode(CommandLine root, String name) {
        return root.getSubcommands().getOrDefault(name, root).getCommandSpec().exitCodeOnInvalidInput();
    }

    /** Runs one command line and returns the exit code. */
    public static int run(Console console, Map<String, Supplier<?>> more, String... arguments) {
        CommandLine commandLine = commandLineFor(console, more, arguments);
        if (arguments.length == 0) {
            commandLine.usage(console.err(), CommandLine.Help.Ansi.OFF);
            return ExitCodes.USAGE;
        }
        // Java decodes arguments by the locale. A key with a replaced character would go to the wrong bucket.
        if (Stream.of(arguments).anyMatch(word -> word.contains("\uFFFD"))) {
            console.complain("an argument is not text in the locale's encoding: pass UTF-8 and set LC_ALL=C.UTF-8, or"
                    + " pass binary keys in hexadecimal with --hex");
            return usageCode(commandLine, arguments[0]);
        }
        // picocli takes a value that looks like an option for a missing value, even in --tenant=-production.
        commandLine.setAllowOptionsAsOptionParameters(
                Stream.of(arguments).anyMatch(word -> word.matches("(?s)--[\\w-]+=-.+")));
        int code = commandLine.execute(arguments);
        try {
            commandLine.getOut().flush();
            console.flush();
        } catch (OutputException e) {
            if (!e.isClosedPipe()) {
                console.complain("cannot write to standard output: " + e.getMessage());
                return usageCode(commandLine, arguments[0]);
            }
        }
        return code;
    }

    /** The tree of all commands. */
    public static CommandLine commandLine(Console console, Map<String, Supplier<?>> more) {
        CommandLine root = new CommandLine(new JumpMqCommand()).addSubcommand(new CommandLine.HelpCommand());
        own(console).forEach((name, command) -> root.addSubcommand(name, command.get()));
        return complete(root.addSubcommand("completion", completion()), console, more);
    }

    /** The commands of this package that need no other command. */
    private static Map<String, Supplier<?>> own(Console console) {
        Map<String, Supplier<?>> commands = new LinkedHashMap<>();
        commands.put("problems", () -> new ProblemsCommand(console));
        commands.put("ring", () -> RingCommands.commandLine(console));
        commands.put("uniformity", () -> new UniformityCommand(console));
        commands.put("cluster", () -> ClusterCommands.commandLine(console));
        commands.put("store", () -> StoreCommands.commandLine(console));
        commands.put("plugins", () -> PluginsCommand.commandLine(console));
        return commands;
    }

    /**
     * Builds the command tree for these arguments. If the first one names a command, only that command is created. So
     * it starts sooner, and a long-running broker does not keep the classes of all other commands in memory.
     */
    private static CommandLine commandLineFor(Console console, Map<String, Supplier<?>> more, String[] arguments) {
        String name = arguments.length == 0 ? "" : arguments[0];
        CommandLine root = new CommandLine(new JumpMqCommand());
        if (more.containsKey(name)) {
            return complete(root, console, Map.of(name, more.get(name)));
        }
        Supplier<?> named = own(console).get(name);
        return named == null
                ? commandLine(console, more)
                : complete(root.addSubcommand(name, named.get()), console, Map.of());
    }

    private static CommandLine complete(CommandLine root, Console console, Map<String, Supplier<?>> more) {
        CommandLine commandLine = root.setErr(console.err())
                .setUsageHelpAutoWidth(true)
                .registerConverter(Long.class, JumpMqCommand::wholeNumber)
                .registerConverter(double.class, JumpMqCommand::number)
                .setExpandAtFiles(false)
                .setParameterExceptionHandler((exception, args) -> explain(console, exception, List.of(args)))
                .setExecutionExceptionHandler((exception, command, parsed) -> fail(console, exception, command));
        more.forEach((name, command) -> commandLine.addSubcommand(name, command.get()));
        // This comes last, because picocli passes the writer only to the commands that it already has.
        return commandLine.setOut(new PrintWriter(new OutputStreamWriter(console.rawOut(), StandardCharsets.UTF_8)));
    }

    private static CommandLine completion() {
        CommandLine completion = new CommandLine(new AutoComplete.GenerateCompletion());
        completion
                .getCommandSpec()
                .name("completion")
                .usageMessage()
                .description(
                        "Prints a completion script for bash and zsh.", "Load it with: source <(jumpmq completion)");
        return completion;
    }

    private static Long wholeNumber(String text) {
        try {
            return Long.valueOf(text);
        } catch (NumberFormatException e) {
            throw new TypeConversionException("'" + text + "' is not a whole number");
        }
    }

    private static Double number(String text) {
        try {
            return Double.valueOf(text);
        } catch (NumberFormatException e) {
            throw new TypeConversionException("'" + text + "' is not a number");
        }
    }

    private static int explain(Console console, ParameterException exception, List<String> line) {
        CommandSpec command = exception.getCommandLine().getCommandSpec();
        console.complain(problem(exception, command, line) + " (see '" + command.qualifiedName() + " --help')");
        return command.exitCodeOnInvalidInput();
    }

    private static String problem(ParameterException exception, CommandSpec command, List<String> line) {
        if (exception instanceof UnmatchedArgumentException unmatched) {
            String word = unmatched.getUnmatched().get(0);
            List<String> words = unmatched.getUnmatched();
            int last = line.lastIndexOf(unmatched.isUnknownOption() ? word : words.get(words.size() - 1));
            if (line.stream().limit(Math.max(0, last)).anyMatch(JumpMqCommand::precedesSecret)) {
                return "an unexpected argument follows a password or another secret: quote a value with spaces, and"
                        + " write -- before one that begins with a dash";
            } else if (unmatched.isUnknownOption()) {
                return UnknownWords.option(word.split("=", 2)[0], command);
            } else if (!command.subcommands().isEmpty()) {
                return UnknownWords.command(word, command);
            }
        } else if (exception.getArgSpec() == null && exception.getValue() != null) {
            return UnknownWords.command(exception.getValue(), command); // The unknown word is the argument of 'help'.
        }
        String message = String.valueOf(exception.getMessage());
        for (String argument : line) {
            message = message.replace(argument, Secrets.hidden(argument));
        }
        return message.lines().findFirst().orElse("invalid usage");
    }

    /** Whether the arguments after this one may be the words of a secret. */
    private static boolean precedesSecret(String argument) {
        return Secrets.isNamedIn(argument) || argument.equals("add_user") || argument.equals("authenticate_user");
    }

    private static int fail(Console console, Exception exception, CommandLine command) {
        if (exception instanceof OutputException) {
            return ExitCodes.OK; // The last flush in run() repeats the failure, and decides whether it is an error.
        } else if (exception instanceof UsageException) {
            console.complain(String.valueOf(exception.getMessage()));
            return command.getCommandSpec().exitCodeOnInvalidInput();
        } else if (exception instanceof ManagementException || exception instanceof RefusedException) {
            console.complain(String.valueOf(exception.getMessage()));
            return ExitCodes.REFUSED;
        }
        console.complain("internal error, please report it: " + exception);
        exception.printStackTrace(console.err());
        return ExitCodes.INTERNAL_ERROR;
    }

    /** Reports the version of the jar. */
    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() {
            String version = JumpMqCommand.class.getPackage().getImplementationVersion();
            return new String[] {
                "JumpMQ " + (version == null ? "(not packaged)" : version) + ", Java "
                        + System.getProperty("java.version")
            };
        }
    }
}
