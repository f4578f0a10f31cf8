package io.jumpmq.bench.suite;

import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The running nodes of one product, on an empty data directory. Clients use the first node. */
public final class Broker implements AutoCloseable {
    /** The number of nodes, and where TLS is used. */
    public enum Layout {
        SINGLE(1, false, ""),
        SINGLE_WITH_TLS(1, true, "ssl_options.certfile = {certificate}\nssl_options.keyfile = {key}\n"),

        /** The clients show no certificate. One would change only the cost of the handshake. */
        SINGLE_WITH_VERIFY_PEER(1, true, """
                ssl_options.certfile = {certificate}
                ssl_options.keyfile = {key}
                ssl_options.cacertfile = {certificate}
                ssl_options.verify = verify_peer
                ssl_options.fail_if_no_peer_cert = false
                """),
        SINGLE_WITH_HTTPS(1, false, """
                management.ssl.ip = 127.0.0.1
                management.ssl.port = {https}
                management.ssl.certfile = {certificate}
                management.ssl.keyfile = {key}
                """),
        CLUSTER(3, false, ""),
        CLUSTER_WITH_TLS_LINKS(3, false, """
                cluster.ssl_options.certfile = {certificate}
                cluster.ssl_options.keyfile = {key}
                cluster.ssl_options.cacertfile = {certificate}
                """);

        final int nodes;

        /** Whether the benchmark's clients use TLS. */
        final boolean tls;

        final String tlsSettings;

        Layout(int nodes, boolean tls, String tlsSettings) {
            this.nodes = nodes;
            this.tls = tls;
            this.tlsSettings = tlsSettings;
        }
    }

    private static final String CERTIFICATE = "certificate.pem";

    final Product product;
    private final Layout layout;
    private final Path directory;
    private final List<Ports> ports = new ArrayList<>();
    private final List<Node> nodes = new ArrayList<>();

    private Broker(Product product, Layout layout) throws IOException {
        this.product = product;
        this.layout = layout;
        directory = Files.createTempDirectory(Settings.scratch(), "broker");
    }

    /** Starts the nodes, and returns when each accepts clients. The configuration has the format of rabbitmq.conf. */
    public static Broker start(Product product, Layout layout, String configuration) throws Exception {
        Broker broker = new Broker(product, layout);
        try {
            broker.startNodes(configuration);
            return broker;
        } catch (Exception e) {
            broker.close();
            throw e;
        }
    }

    private void startNodes(String configuration) throws Exception {
        String shared = configuration + (layout.tlsSettings.isEmpty() ? "" : certify());
        while (ports.size() < layout.nodes) {
            ports.add(Ports.free());
        }
        for (int number = 1; number <= layout.nodes; number++) {
            Ports own = ports.get(number - 1);
            String listener = layout.tls ? "listeners.ssl.1 = 127.0.0.1:" + own.amqps() + "\n" : "";
            ProcessBuilder command = product.node(
                    directory, ports, number, shared.replace("{https}", Integer.toString(own.https())) + listener);
            nodes.add(new Node(command, own, directory.resolve("n" + number)));
            // Wait only for the first node. The others join it, and can start in parallel.
            node(1).awaitReady();
        }
        for (Node node : nodes) {
            node.awaitReady();
        }
        if (layout.tls) {
            Await.until("the TLS listener, which may open after the plain one", this::listensForTls);
        }
    }

    private boolean listensForTls() throws IOException {
        try (Socket probe =
                new Socket(InetAddress.getLoopbackAddress(), node(1).ports.amqps())) {
            return probe.isConnected();
        } catch (ConnectException e) {
            return false;
        }
    }

    /** Creates a self-signed certificate, and returns the layout's TLS settings for it. */
    private String certify() throws IOException {
        String key = directory.resolve("key.pem").toString();
        String certificate = directory.resolve(CERTIFICATE).toString();
        List<String> command =
                new ArrayList<>(Commands.words("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost"));
        command.addAll(List.of("-keyout", key, "-out", certificate));
        Commands.run(command);
        return layout.tlsSettings.replace("{certificate}", certificate).replace("{key}", key);
    }

    /** Starts a router, if the product has routers. It then counts as the last node. */
    Optional<Node> addRouter() throws Exception {
        Ports own = Ports.free();
        Optional<ProcessBuilder> command = product.router(directory, ports, own);
        if (command.isEmpty()) {
            return Optional.empty();
        }
        Node router = new Node(command.get(), own, directory.resolve("router"));
        nodes.add(router);
        router.awaitReady();
        return Optional.of(router);
    }

    /** Runs a command of the product's {@linkplain Product#administration command line}, which must end with this exit code. */
    void administer(List<String> words, int exitCode) throws IOException {
        Commands.run(product.administration(directory, ports, words), exitCode);
    }

    /** Makes the first node serve its metrics. */
    void serveMetrics() throws IOException {
        Optional<List<String>> words = product.enablingMetrics();
        if (words.isPresent()) {
            administer(words.get(), 0);
        }
    }

    /** The node with this number, counted from 1. */
    public Node node(int number) {
        return nodes.get(number - 1);
    }

    public int size() {
        return nodes.size();
    }

    String uri() {
        return (layout.tls ? "amqps" : "amqp") + "://guest:guest@127.0.0.1:" + port(1);
    }

    /**
     * The port to which the benchmark's clients connect on this node: AMQPS if the layout uses TLS, and AMQP otherwise.
     */
    int port(int number) {
        Ports own = node(number).ports;
        return layout.tls ? own.amqps() : own.amqp();
    }

    /** Sockets for the measured clients. They trust only this broker's self-signed certificate. */
    SocketFactory sockets() throws GeneralSecurityException, IOException {
        if (!layout.tls) {
            return SocketFactory.getDefault();
        }
        return trust().getSocketFactory();
    }

    SSLContext trust() throws GeneralSecurityException, IOException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (InputStream pem = Files.newInputStream(directory.resolve(CERTIFICATE))) {
            trusted.setCertificateEntry(
                    "broker", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        // Each connection simulates a separate client, so keep the connections from resuming each other's TLS sessions.
        context.getClientSessionContext().setSessionCacheSize(1);
        return context;
    }

    /** How often the nodes have logged that another one is down. */
    long timesDeclaredDown() throws IOException {
        long count = 0;
        for (int number = 1; number <= size(); number++) {
            count += product.timesDeclaredDown(directory, number);
        }
        return count;
    }

    /** The processor time of all nodes so far. */
    double cpuMicros() {
        return nodes.stream().mapToLong(node -> node.cpu().toNanos()).sum() / 1e3;
    }

    /** The processor time of the nodes' JIT compilers. It falls if one of their threads ends. */
    double compilerMicros() throws IOException {
        double micros = 0;
        for (Node node : nodes) {
            micros += node.cpuMicrosByThread().entrySet().stream()
                    .filter(thread -> thread.getKey().contains("Compiler"))
                    .mapToDouble(thread -> thread.getValue())
                    .sum();
        }
        return micros;
    }

    /** The resident memory of all nodes together, in megabytes. */
    double residentMegabytes() throws IOException {
        long kilobytes = 0;
        for (Node node : nodes) {
            kilobytes += node.residentKilobytes();
        }
        return kilobytes / 1024.0;
    }

    @Override
    public void close() throws IOException {
        nodes.forEach(Node::kill);
        Commands.run(List.of("rm", "-rf", directory.toString()));
    }
}
