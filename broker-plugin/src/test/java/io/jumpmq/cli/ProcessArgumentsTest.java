package io.jumpmq.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ProcessArgumentsTest {
    /** Runs Main in a separate process with this locale. */
    private static String output(String locale, Charset charset, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                "sh",
                "-c",
                // The arguments are passed as octal escapes, so this JVM's locale cannot change them.
                "java=$1 path=$2; shift 2; n=$#; while [ $n -gt 0 ]; do a=$(printf \"$1\"); shift; set -- \"$@\" \"$a\"; n=$((n-1)); done;"
                        + " exec \"$java\" -XX:TieredStopAtLevel=1 -cp \"$path\" io.jumpmq.app.Main \"$@\" 2>&1",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))));
        Arrays.stream(arguments)
                .map(argument -> octal(argument.getBytes(charset)))
                .forEach(command::add);
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("LC_ALL", locale);
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        process.waitFor();
        return process.exitValue() + " " + output;
    }

    private static String octal(byte[] bytes) {
        StringBuilder text = new StringBuilder();
        for (byte b : bytes) {
            text.append('\\').append(Integer.toOctalString((b & 0xff) | 0x200).substring(1));
        }
        return text.toString();
    }

    @Test
    @Tag("slow")
    void anArgumentThatJavaCannotDecodeIsRefused() throws Exception {
        String byBytes = CommandLineRun.withInput("ü\n".getBytes(UTF_8), "ring", "locate", "--buckets", "1000")
                .out();
        assertThat(output("C.UTF-8", UTF_8, "ring", "locate", "--buckets", "1000", "ü"))
                .isEqualTo("0 " + byBytes);
        assertThat(output("C", UTF_8, "ring", "locate", "--buckets", "1000", "ü"))
                .startsWith("2 jumpmq: an argument is not text")
                .contains("LC_ALL=C.UTF-8", "--hex");
        assertThat(output("C.UTF-8", ISO_8859_1, "ctl", "purge_queue", "ü"))
                .startsWith("64 jumpmq: an argument is not text");
    }
}
