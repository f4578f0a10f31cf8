package io.jumpmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.ctl.CtlCommand;
import io.jumpmq.cli.ctl.QueuesCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;

/** The exit code and output of a command that ran in this process. */
public record CommandLineRun(int code, String out, String err) {
    public static CommandLineRun of(String... arguments) {
        return withInput(new byte[0], arguments);
    }

    public static CommandLineRun withInput(byte[] input, String... arguments) {
        return run(new ByteArrayInputStream(input), false, arguments);
    }

    /** Runs a command as on a terminal, where the user types this answer. */
    public static CommandLineRun answering(String answer, String... arguments) {
        return answeringAfter(() -> {}, answer, arguments);
    }

    /** The same, but something happens while the user reads the first question. */
    public static CommandLineRun answeringAfter(Runnable meanwhile, String answer, String... arguments) {
        InputStream terminal = new ByteArrayInputStream(answer.getBytes(UTF_8)) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                if (pos == 0) {
                    meanwhile.run();
                }
                return super.read(into, offset, length);
            }
        };
        return run(terminal, true, arguments);
    }

    private static CommandLineRun run(InputStream input, boolean interactive, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StringWriter err = new StringWriter();
        Console console = new Console(input, out, new PrintWriter(err, true), false, interactive);
        int code = JumpMqCommand.run(
                console,
                Map.of("ctl", () -> new CtlCommand(console), "queues", () -> QueuesCommand.commandLine(console)),
                arguments);
        return new CommandLineRun(code, out.toString(UTF_8), err.toString());
    }
}
