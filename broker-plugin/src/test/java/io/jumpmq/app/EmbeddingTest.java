package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.management.Api;
import io.jumpmq.testing.BrokerProcess;
import io.jumpmq.transport.Openssl;
import io.jumpmq.transport.Tls;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker in an application that has none of the libraries which only the command line needs. */
@Tag("slow")
class EmbeddingTest {
    private static final Pattern OPTIONAL =
            Pattern.compile("<artifactId>([\\w-]+)</artifactId>\\s*<optional>true</optional>");

    @TempDir
    Path folder = Path.of("");

    /** The embedding application. It starts a broker with all its listeners, and uses it over their ports. */
    static final class Application {
        private static final HttpClient CLIENT = HttpClient.newHttpClient();

        private Application() {}

        /** Exits with 0 if all checks pass. */
        @SuppressWarnings("SystemOut")
        public static void main(String[] arguments) throws Exception {
            Path certificate = Path.of(arguments[1]);
            Tls tls = Tls.load(certificate, Path.of(arguments[2]), certificate, false, false);
            InetAddress loopback = InetAddress.getLoopbackAddress();
            try (JumpMq broker = JumpMq.builder()
                    .host("127.0.0.1")
                    .port(0)
                    .listen(new InetSocketAddress(loopback, 0), tls)
                    .management(0)
                    .prometheus(0)
                    .dataDirectory(Path.of(arguments[0]))
                    .start()) {
                broker.addVhost("v");
                System.out.println(greeting(new Socket(loopback, broker.port())));
                int secure = broker.listeners().get(1).address().getPort();
                System.out.println(greeting(tls.context().getSocketFactory().createSocket(loopback, secure)));
                System.out.println(status(broker.managementPort(), "PUT", "/api/queues/%2F/q", "{\"durable\":true}"));
                System.out.println(status(broker.managementPort(), "GET", "/api/overview", ""));
                System.out.println(status(broker.prometheusPort(), "GET", "/metrics", ""));
                String shovel = """
                    {"value": {"src-uri": "amqp://", "src-queue": "q", "dest-uri": "%s"}}""".formatted(broker.uri());
                status(broker.managementPort(), "PUT", "/api/parameters/shovel/%2F/s", shovel);
                Api api = Api.of(broker);
                await().until(() -> api.get(ShovelSite.STATUS).text().contains("needs com.rabbitmq:amqp-client"));
            }
        }

        /** The first frame that the broker answers with: a method on channel 0. */
        private static String greeting(Socket socket) throws IOException {
            try (socket) {
                socket.getOutputStream().write("AMQP\0\0\u0009\u0001".getBytes(US_ASCII));
                InputStream in = socket.getInputStream();
                return "frame " + in.read() + " channel " + in.read() + in.read();
            }
        }

        private static int status(int port, String method, String path, String body) throws Exception {
            String guest = Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8));
            return CLIENT.send(
                            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                                    .header("Authorization", "Basic " + guest)
                                    .method(method, HttpRequest.BodyPublishers.ofString(body))
                                    .build(),
                            HttpResponse.BodyHandlers.discarding())
                    .statusCode();
        }
    }

    private static List<String> optional() throws IOException {
        return OPTIONAL.matcher(Files.readString(Path.of("pom.xml")))
                .results()
                .map(match -> match.group(1))
                .distinct()
                .toList();
    }

    private static String classPathWithout(List<String> artifacts) {
        String all = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        return Arrays.stream(all.split(File.pathSeparator))
                .filter(entry -> artifacts.stream()
                        .noneMatch(artifact ->
                                Path.of(entry).getFileName().toString().startsWith(artifact + "-")))
                .filter(entry -> !entry.contains("logback"))
                .collect(Collectors.joining(File.pathSeparator));
    }

    @Test
    void anEmbeddedBrokerRunsWithoutTheOptionalDependencies() throws Exception {
        List<String> optional = optional();
        assertThat(optional)
                .containsExactlyInAnyOrder(
                        "logback-classic",
                        "picocli",
                        "amqp-client",
                        "HdrHistogram",
                        "nimbus-jose-jwt",
                        "fastcsv",
                        "netty-tcnative-classes",
                        "netty-tcnative-boringssl-static");
        Openssl openssl = new Openssl(folder);
        openssl.selfSigned("server");
        Process application = BrokerProcess.java(
                        folder.resolve("err"),
                        "-cp",
                        classPathWithout(optional),
                        Application.class.getName(),
                        folder.resolve("data").toString(),
                        openssl.file("server.crt").toString(),
                        openssl.file("server.key").toString())
                .start();
        String output = new String(application.getInputStream().readAllBytes(), UTF_8);
        assertThat(application.waitFor())
                .as(Files.readString(folder.resolve("err")))
                .isZero();
        assertThat(output.lines()).containsExactly("frame 1 channel 00", "frame 1 channel 00", "201", "200", "200");
    }
}
