package io.jumpmq.app;

import static io.jumpmq.app.Installed.python;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.jumpmq.testing.BrokerProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.amqp.core.Binding;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.Exchange;
import org.springframework.amqp.core.ExchangeBuilder;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.CorrelationData;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.adapter.MessageListenerAdapter;
import org.springframework.amqp.rabbitmq.client.RabbitAmqpAdmin;
import org.springframework.amqp.rabbitmq.client.RabbitAmqpTemplate;
import org.springframework.amqp.rabbitmq.client.SingleAmqpConnectionFactory;
import org.springframework.amqp.rabbitmq.client.listener.RabbitAmqpListenerContainer;

/**
 * Runs unmodified third-party clients against the built jar. The test of a client that is not installed is skipped, or
 * fails with {@code -Dclients.required=true}.
 */
@Tag("slow")
class ClientsIT {
    private static final long PATIENCE_SECONDS = 600;
    private static final Path PROGRAMS =
            Path.of("src", "test", "resources", "clients").toAbsolutePath();

    @TempDir
    private static Path folder = Path.of("");

    private static Process broker = startLater();
    private static int port;
    private static int tlsPort;

    /**
     * Returns a dummy process, which keeps the field for the broker's process non-null until {@link #start} sets it.
     */
    private static Process startLater() {
        try {
            return new ProcessBuilder("true").start();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @BeforeAll
    static void start() throws Exception {
        TestCertificate server = TestCertificate.of(folder, "server", 90);
        TestCertificate client = TestCertificate.of(folder, "guest", 90);
        Path settings = Files.writeString(
                folder.resolve("jumpmq.conf"), """
                listeners.tcp.default = 0
                listeners.ssl.default = 0
                management.tcp.port = 0
                prometheus.tcp.port = 0
                ssl_options.certfile = %s
                ssl_options.keyfile = %s
                ssl_options.cacertfile = %s
                ssl_options.verify = verify_peer
                ssl_options.partial_chain = true
                ssl_options.fail_if_no_peer_cert = false
                auth_mechanisms.1 = PLAIN
                auth_mechanisms.2 = AMQPLAIN
                auth_mechanisms.3 = EXTERNAL
                auth_mechanisms.4 = ANONYMOUS
                ssl_cert_login_from = common_name
                anonymous_login_user = guest
                """.formatted(server.certificate(), server.key(), client.certificate()));
        broker = BrokerProcess.java(
                        folder.resolve("broker.log"),
                        "-jar",
                        Path.of("target", "jumpmq.jar").toAbsolutePath().toString(),
                        "server",
                        "--host",
                        "127.0.0.1",
                        "--config",
                        settings.toString(),
                        "--data-dir",
                        folder.resolve("data").toString())
                .start();
        BufferedReader banner = new BufferedReader(new InputStreamReader(broker.getInputStream(), UTF_8));
        Matcher matcher = Pattern.compile("on 127\\.0\\.0\\.1:(\\d+).* with TLS on 127\\.0\\.0\\.1:(\\d+)")
                .matcher(String.valueOf(banner.readLine()));
        assertThat(matcher.find()).isTrue();
        port = Integer.parseInt(matcher.group(1));
        tlsPort = Integer.parseInt(matcher.group(2));
    }

    @AfterAll
    static void stop() {
        broker.destroy();
    }

    private static String java() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    /** Runs a program, expects it to succeed, and returns its output. */
    private static String run(String... command) throws Exception {
        return run(List.of(command));
    }

    private static String run(List<String> command) throws Exception {
        Path output = Files.createTempFile(folder, "output", ".txt");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        boolean ended = process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS);
        process.destroyForcibly();
        String text = Files.readString(output);
        assertThat(ended).as(command + " goes on and on:\n" + text).isTrue();
        assertThat(process.exitValue()).as(command + ":\n" + text).isZero();
        return text;
    }

    /** Skips the test if the probe command fails, or fails the test if clients are required. */
    private static void need(String what, String... probe) throws Exception {
        assumeTrue(Installed.has(what, probe), "not installed: " + what);
    }

    @Test
    void pikaRunsRabbitMqsTutorials() throws Exception {
        need("pika (python3-pika)", python(), "-c", "import pika");
        assertThat(run(python(), PROGRAMS.resolve("tutorials.py").toString(), String.valueOf(port)))
                .contains("hello works", "consistent_hash works")
                .hasLineCount(8);
    }

    @Test
    void librabbitmqsToolsWork() throws Exception {
        need("amqp-tools", "amqp-publish", "--help");
        String url = "--url=amqp://guest:guest@127.0.0.1:" + port;
        assertThat(run("amqp-declare-queue", url, "-q", "tools").trim()).isEqualTo("tools");
        run("amqp-publish", url, "-r", "tools", "-p", "-b", "first");
        run("amqp-publish", url, "-r", "tools", "-b", "second");
        assertThat(run("amqp-get", url, "-q", "tools")).isEqualTo("first");
        assertThat(run("amqp-consume", url, "-q", "tools", "-c", "1", "cat")).isEqualTo("second");
        assertThat(run("amqp-delete-queue", url, "-q", "tools").trim()).isEqualTo("0");
    }

    @Test
    void amqplibWorks() throws Exception {
        assertThat(runOnNode("amqplib", "patterns.js")).contains("amqplib works");
    }

    @Test
    void rheaWorksOverAmqp10() throws Exception {
        assertThat(runOnNode("rhea", "rhea_patterns.js")).contains("rhea works");
    }

    private static String runOnNode(String library, String program) throws Exception {
        Path folderOfModules = Installed.nodeModules();
        need(
                "Node.js, and " + library + " into " + folderOfModules,
                "node",
                "-e",
                "require('" + folderOfModules.resolve(library) + "')");
        // Copy the program next to node_modules, so that Node.js finds its libraries.
        Path copy = folderOfModules.resolveSibling(program);
        Files.writeString(copy, Files.readString(PROGRAMS.resolve(program)));
        return run("node", copy.toString(), String.valueOf(port));
    }

    @Test
    void protonWorksOverAmqp10() throws Exception {
        need("Qpid Proton (python3-qpid-proton)", python(), "-c", "import proton");
        assertThat(run(python(), PROGRAMS.resolve("proton_patterns.py").toString(), String.valueOf(port)))
                .contains("proton works");
    }

    @Test
    void pikaAndProtonLogInWithoutAPassword() throws Exception {
        need("pika and Qpid Proton (python3-pika, python3-qpid-proton)", python(), "-c", "import pika, proton");
        assertThat(run(
                        python(),
                        PROGRAMS.resolve("logins.py").toString(),
                        String.valueOf(port),
                        String.valueOf(tlsPort),
                        folder.resolve("server.crt").toString(),
                        folder.resolve("guest.crt").toString(),
                        folder.resolve("guest.key").toString()))
                .contains("logins work");
    }

    @Test
    void perfTestPublishesAndConsumes() throws Exception {
        List<String> command = new ArrayList<>(List.of(
                java(),
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                "com.rabbitmq.perf.PerfTest",
                "--uri",
                "amqp://guest:guest@127.0.0.1:" + port));
        command.addAll(
                Arrays.asList("-x", "1", "-y", "1", "-C", "10000", "-D", "10000", "-c", "100", "-f", "persistent"));
        command.addAll(Arrays.asList("-u", "perf-test", "--qos", "50"));
        assertThat(run(command)).contains("sending rate avg", "receiving rate avg");
    }

    /** The message listener that Spring's containers call. */
    public static final class Listener {
        private final List<String> seen = new java.util.concurrent.CopyOnWriteArrayList<>();

        public @Nullable String handle(String message) {
            seen.add(message);
            return message.equals("question") ? "re: " + message : null;
        }
    }

    @Test
    void springSendsListensConfirmsAndMakesRequestReplyCalls() throws Exception {
        CachingConnectionFactory factory = new CachingConnectionFactory("127.0.0.1", port);
        factory.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.CORRELATED);
        factory.setPublisherReturns(true);
        try {
            RabbitAdmin admin = new RabbitAdmin(factory);
            Exchange exchange = ExchangeBuilder.consistentHashExchange("spring-hash")
                    .hashHeader("tenant")
                    .build();
            admin.declareExchange(exchange);
            Listener listener = new Listener();
            SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(factory);
            for (int weight = 1; weight <= 2; weight++) {
                Queue queue = QueueBuilder.durable("spring-" + weight).build();
                admin.declareQueue(queue);
                Binding binding = BindingBuilder.bind(queue)
                        .to(exchange)
                        .with(String.valueOf(weight))
                        .noargs();
                admin.declareBinding(binding);
                container.addQueues(queue);
            }
            container.setMessageListener(new MessageListenerAdapter(listener, "handle"));
            container.setConcurrentConsumers(2);
            container.afterPropertiesSet();
            container.start();
            RabbitTemplate template = new RabbitTemplate(factory);
            template.setMandatory(true);
            CorrelationData last = new CorrelationData();
            for (int i = 0; i < 100; i++) {
                int tenant = i;
                last = new CorrelationData("message " + i);
                template.convertAndSend(
                        "spring-hash",
                        "",
                        "message " + i,
                        message -> {
                            message.getMessageProperties().setHeader("tenant", "tenant-" + tenant);
                            return message;
                        },
                        last);
            }
            assertThat(last.getFuture().get(PATIENCE_SECONDS, TimeUnit.SECONDS).ack())
                    .isTrue();
            assertThat(template.convertSendAndReceive("", "spring-1", "question"))
                    .isEqualTo("re: question");
            org.awaitility.Awaitility.await().until(() -> listener.seen.size() == 101);
            CorrelationData nowhere = new CorrelationData("nowhere");
            template.convertAndSend("", "no such queue", "x", nowhere);
            assertThat(nowhere.getFuture()
                            .get(PATIENCE_SECONDS, TimeUnit.SECONDS)
                            .ack())
                    .isTrue();
            assertThat(String.valueOf(nowhere.getReturned())).contains("NO_ROUTE");
            template.stop(); // Otherwise the template's reply listener would keep reconnecting.
            container.stop();
        } finally {
            factory.destroy();
        }
    }

    @Test
    void springDeclaresSendsAndListensOverAmqp10() throws Exception {
        try (Environment environment = new AmqpEnvironmentBuilder().build()) {
            SingleAmqpConnectionFactory factory = new SingleAmqpConnectionFactory(environment)
                    .setHost("127.0.0.1")
                    .setPort(port)
                    .setUsername("guest")
                    .setPassword("guest");
            RabbitAmqpAdmin admin = new RabbitAmqpAdmin(factory);
            Exchange exchange = ExchangeBuilder.consistentHashExchange("spring-10-hash")
                    .hashHeader("tenant")
                    .build();
            admin.declareExchange(exchange);
            Map<String, Set<String>> queuesOf = new ConcurrentHashMap<>();
            CountDownLatch all = new CountDownLatch(100);
            List<RabbitAmqpListenerContainer> containers = new ArrayList<>();
            for (String name : List.of("spring-10-1", "spring-10-2")) {
                Queue queue = QueueBuilder.durable(name).quorum().build();
                admin.declareQueue(queue);
                admin.declareBinding(
                        BindingBuilder.bind(queue).to(exchange).with("1").noargs());
                RabbitAmqpListenerContainer container = new RabbitAmqpListenerContainer(factory);
                container.setQueueNames(name);
                container.setupMessageListener(message -> {
                    String tenant = message.getMessageProperties().getHeader("tenant");
                    queuesOf.computeIfAbsent(tenant, unused -> ConcurrentHashMap.newKeySet())
                            .add(name);
                    all.countDown();
                });
                container.afterPropertiesSet();
                container.start();
                containers.add(container);
            }
            RabbitAmqpTemplate template = new RabbitAmqpTemplate(factory);
            for (int i = 0; i < 100; i++) {
                String tenant = "tenant-" + i % 20;
                assertThat(template.convertAndSend("spring-10-hash", "", "message " + i, message -> {
                                    message.getMessageProperties().setHeader("tenant", tenant);
                                    return message;
                                })
                                .get(PATIENCE_SECONDS, TimeUnit.SECONDS))
                        .isTrue();
            }
            assertThat(all.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(queuesOf)
                    .hasSize(20)
                    .allSatisfy((tenant, queues) -> assertThat(queues).hasSize(1));
            containers.forEach(RabbitAmqpListenerContainer::stop);
            template.destroy();
            factory.destroy();
        }
    }
}
