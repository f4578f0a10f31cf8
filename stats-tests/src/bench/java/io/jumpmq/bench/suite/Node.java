package io.jumpmq.bench.suite;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** One node of a broker: a process and its descendants. */
public final class Node {
    private static final int TIMEOUT_MILLIS = 60_000;

    public final Ports ports;
    private final ProcessBuilder command;
    private final Path data;
    private final Path log;
    private Process process;

    /**
     * The node's processes. They are listed once, when the node is ready, because listing descendants reads all of
     * /proc.
     */
    private List<ProcessHandle> processes = List.of();

    Node(ProcessBuilder command, Ports ports, Path data) throws IOException {
        this.ports = ports;
        this.data = data;
        log = Path.of(data + ".out");
        this.command = command.redirectErrorStream(true).redirectOutput(log.toFile());
        process = command.start();
    }

    void restartIfKilled() throws Exception {
        if (!process.isAlive()) {
            process = command.start();
            awaitReady();
        }
    }

    void awaitReady() throws Exception {
        Await.until("a node to accept clients", this::acceptsClients);
        processes = tree();
    }

    private boolean acceptsClients() throws IOException {
        if (!process.isAlive()) {
            throw new IOException("a node exited with " + process.exitValue() + ":\n" + Files.readString(log));
        }
        // The HTTP listener may open after the one for AMQP.
        try (Connection connection = connect();
                Socket http = new Socket(InetAddress.getLoopbackAddress(), ports.management())) {
            return connection.isOpen() && http.isConnected();
        } catch (IOException | TimeoutException e) {
            return false;
        }
    }

    Connection connect() throws IOException, TimeoutException {
        return connectionFactory().newConnection();
    }

    public ConnectionFactory connectionFactory() {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(ports.amqp());
        factory.setAutomaticRecoveryEnabled(false);
        factory.setRequestedHeartbeat(0);
        factory.setHandshakeTimeout(TIMEOUT_MILLIS);
        factory.setChannelRpcTimeout(TIMEOUT_MILLIS);
        return factory;
    }

    /** The body of the answer to an HTTP request. */
    public String get(int port, String path) throws IOException, InterruptedException {
        Endpoint endpoint = Endpoint.plain(port);
        HttpRequest request = endpoint.request(path)
                .timeout(Duration.ofMillis(TIMEOUT_MILLIS))
                .build();
        return endpoint.client()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    /** Sends JSON to the management API. The caller limits the wait. */
    void post(String path, String json) throws IOException, InterruptedException {
        send("POST", path, json);
    }

    /** As {@link #post}, with any method. */
    void send(String method, String path, String json) throws IOException, InterruptedException {
        Endpoint.plain(ports.management()).send(method, path, json);
    }

    public long pid() {
        return process.pid();
    }

    public Path data() {
        return data;
    }

    public Path log() {
        return log;
    }

    Duration cpu() {
        Duration sum = Duration.ZERO;
        for (ProcessHandle each : processes) {
            sum = sum.plus(each.info().totalCpuDuration().orElse(Duration.ZERO));
        }
        return sum;
    }

    /**
     * The processor time so far in µs of the root process's live threads, summed by thread name. Descendant processes
     * are not included. Linux keeps 15 characters of a name.
     */
    Map<String, Double> cpuMicrosByThread() throws IOException {
        Map<String, Double> micros = new TreeMap<>();
        try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid() + "/task"))) {
            for (Path thread : threads.toList()) {
                try {
                    double nanos = Long.parseLong(Commands.words(Files.readString(thread.resolve("schedstat")))
                            .get(0));
                    micros.merge(Files.readString(thread.resolve("comm")).strip(), nanos / 1e3, Double::sum);
                } catch (IOException e) {
                    if (Files.exists(thread)) {
                        throw e;
                    }
                }
            }
        }
        return micros;
    }

    /** The bytes that it has read from storage devices, as opposed to the page cache. */
    long deviceBytes() throws IOException {
        return sumOf("io", "read_bytes:");
    }

    /** The bytes that it has written to files on storage devices. Files in memory, as on tmpfs, do not count. */
    long writtenBytes() throws IOException {
        return sumOf("io", "write_bytes:");
    }

    public long residentKilobytes() throws IOException {
        return sumOf("status", "VmRSS:");
    }

    /** Adds up one field of a file in /proc over its processes. */
    private long sumOf(String file, String field) throws IOException {
        long sum = 0;
        for (ProcessHandle each : living()) {
            sum += Files.readAllLines(Path.of("/proc/" + each.pid(), file)).stream()
                    .filter(line -> line.startsWith(field))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .sum();
        }
        return sum;
    }

    void signal(String name) throws IOException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", "kill -" + name + " \"$@\"", "sh"));
        living().forEach(each -> command.add(Long.toString(each.pid())));
        Commands.run(command);
    }

    /** Shuts the node down in order, and waits until it has exited. */
    void stop() {
        process.destroy();
        process.onExit().join();
    }

    void kill() {
        Stream.concat(tree().stream(), processes.stream()).forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
        // Forget the processes, because their CPU times can no longer be read once they have exited.
        processes = List.of();
    }

    private List<ProcessHandle> living() throws IOException {
        if (!process.isAlive()) {
            throw new IOException("the node has exited:\n" + Files.readString(log));
        }
        return processes.stream().filter(ProcessHandle::isAlive).toList();
    }

    private List<ProcessHandle> tree() {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants())
                .toList();
    }
}
