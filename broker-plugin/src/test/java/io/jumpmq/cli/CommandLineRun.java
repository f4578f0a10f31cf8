package io.jumpmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.ctl.CtlCommand;
import io.jumpmq.cli.ctl.QueuesCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;

/** The exit code and output of a command that ran in this process. */
public record CommandLineRun(int code, String out, String err) {
    public static CommandLineRun of(String... arguments) {
        return withInput(new byte[0], arguments);
    }

    public static CommandLineRun withInput(byte[] input, String... arguments) {
        return run(input, false, arguments);
    }

    /** Runs a command as on a terminal, where the user types this answer. */
    public static CommandLineRun answering(String answer, String... arguments) {
        return run(answer.getBytes(UTF_8), true, arguments);
    }

    private static CommandLineRun run(byte[] input, boolean interactive, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StringWriter err = new StringWriter();
        Console console =
                new Console(new ByteArrayInputStream(input), out, new PrintWriter(err, true), false, interactive);
        int code = JumpMqCommand.run(
                console,
                Map.of("ctl", () -> new CtlCommand(console), "queues", () -> QueuesCommand.commandLine(console)),
                arguments);
        return new CommandLineRun(code, out.toString(UTF_8), err.toString());
    }
}
