package io.jumpmq.app;

import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.manual.CommandHelp;
import io.jumpmq.cli.manual.ManPages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import picocli.AutoComplete;
import picocli.CommandLine;

/** A build step: writes the man pages and the shell completion script into a directory. */
final class Manuals {
    private Manuals() {}

    /** The only argument is the directory. */
    public static void main(String[] arguments) throws IOException {
        if (arguments.length != 1) {
            throw new IllegalArgumentException("usage: Manuals DIRECTORY");
        }
        Path directory = Path.of(arguments[0]);
        Console console = Console.ofProcess();
        CommandLine commands = JumpMqCommand.commandLine(console, Main.commands(console));
        CommandHelp help = CommandHelp.of(commands);

        Path man = Files.createDirectories(directory.resolve("man/man1"));
        for (Map.Entry<String, String> page : ManPages.of(help).entrySet()) {
            Files.writeString(man.resolve(page.getKey()), page.getValue());
        }
        // The shell sources the script, so it has no interpreter line.
        String completion = AutoComplete.bash(help.name(), commands).replaceFirst("^#!.*\n", "");
        Files.writeString(
                Files.createDirectories(directory.resolve("completion")).resolve(help.name()), completion);
    }
}
