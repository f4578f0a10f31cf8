package io.jumpmq.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.testing.BrokerProcess;
import io.jumpmq.testing.ExpectedLog;
import java.io.File;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The exclusions that docs/integrate/embedding.md offers to programs that embed a broker without HTTP listeners. */
class ExcludedLibrariesTest {
    /** Matches the jars of the three documented groups, and of the libraries that only Undertow depends on. */
    private static final Pattern EXCLUDED =
            Pattern.compile(".*/(io/(undertow|micrometer|prometheus|smallrye)|org/(jboss|wildfly))/.*\\.jar");

    static final class Application {
        private Application() {}

        @SuppressWarnings("SystemOut")
        public static void main(String[] arguments) throws Exception {
            try (JumpMq broker = JumpMq.builder()
                            .host("127.0.0.1")
                            .port(0)
                            .dataDirectory(Path.of(arguments[0]))
                            .start();
                    Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.port())) {
                socket.getOutputStream().write(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
                System.out.println("frame type " + socket.getInputStream().read());
            }
        }
    }

    @Test
    @Tag("slow")
    void aBrokerServesAmqpWithoutTheHttpLibraries(@TempDir Path folder) throws Exception {
        assertThat(runWithout(EXCLUDED, "undertow", folder, 0)).contains("frame type 1");
    }

    @Test
    @ExpectedLog("ClassNotFoundException: io.netty.")
    void theErrorForAMissingNettySuggestsTheEmbeddedArtifact(@TempDir Path folder) throws Exception {
        assertThat(runWithout(Pattern.compile(".*/netty-transport.*"), "netty-transport", folder, 1))
                .contains("io/netty/", "io.jumpmq:jumpmq-embedded");
    }

    /** Runs an application without the matching jars on its class path, and returns its output. */
    private static String runWithout(Pattern jars, String library, Path folder, int exitCode) throws Exception {
        String[] all = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
                .split(File.pathSeparator);
        List<String> kept =
                Arrays.stream(all).filter(jars.asMatchPredicate().negate()).toList();
        assertThat(kept).hasSizeLessThan(all.length).noneMatch(entry -> entry.contains(library));
        Path log = folder.resolve("log");
        Process application = BrokerProcess.withOutputInLog(BrokerProcess.java(
                        log,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        String.join(File.pathSeparator, kept),
                        Application.class.getName(),
                        folder.resolve("data").toString()))
                .start();
        int code = application.waitFor();
        String output = Files.readString(log);
        assertThat(code).as(output).isEqualTo(exitCode);
        return output;
    }
}
