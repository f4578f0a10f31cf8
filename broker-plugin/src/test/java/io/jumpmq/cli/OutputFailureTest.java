package io.jumpmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.ctl.CtlCommand;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A command fails if it cannot write its output, unless the reader has closed the pipe. */
class OutputFailureTest {
    private static final String MANY_KEYS = "key\n".repeat(10_000);

    private final StringWriter err = new StringWriter();

    private int run(OutputStream out, String input, String line) {
        Console console = new Console(
                new ByteArrayInputStream(input.getBytes(UTF_8)),
                new BufferedOutputStream(out),
                new PrintWriter(err, true),
                false,
                false);
        return JumpMqCommand.run(console, Map.of("ctl", () -> new CtlCommand(console)), line.split(" ", -1));
    }

    private static OutputStream closedPipe() throws IOException {
        Pipe pipe = Pipe.open();
        pipe.source().close();
        return Channels.newOutputStream(pipe.sink());
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @CsvSource({
        "ring locate --buckets 3 key, 2",
        "ring locate --buckets 3, 2",
        "completion, 2",
        "--help, 2",
        "ctl help, 64",
        "ctl --help, 64"
    })
    void aFullDiskIsAnError(String line, int code) throws IOException {
        try (OutputStream full = Files.newOutputStream(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
            assertThat(run(full, MANY_KEYS, line)).isEqualTo(code);
        }
        assertThat(err.toString().lines())
                .singleElement()
                .asString()
                .startsWith("jumpmq: cannot write to standard output: ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ring locate --buckets 3 key", "ring locate --buckets 3", "completion", "ctl help"})
    void aClosedPipeIsNotAnError(String line) throws IOException {
        try (OutputStream pipe = closedPipe()) {
            assertThat(run(pipe, MANY_KEYS, line)).isEqualTo(ExitCodes.OK);
        }
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void aClosedPipeDoesNotHideAnIncompleteImport() throws IOException {
        String stream = "{'queues':[{'vhost':'/','name':'s','durable':true,'arguments':{'x-queue-type':'stream'}}]}";
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                OutputStream pipe = closedPipe()) {
            String line = "ctl import_definitions --uri http://127.0.0.1:" + broker.managementPort();
            assertThat(run(pipe, stream.replace('\'', '"'), line)).isEqualTo(65);
        }
        assertThat(err.toString()).contains("The import is incomplete");
    }

    @Test
    void aClosedPipeDoesNotHideAnotherError() throws IOException {
        try (OutputStream pipe = closedPipe()) {
            assertThat(run(pipe, "", "ring locate --buckets 3 --hex 00 zz")).isEqualTo(ExitCodes.USAGE);
        }
        assertThat(err.toString().lines()).singleElement().asString().contains("'zz' is not hexadecimal");
    }
}
