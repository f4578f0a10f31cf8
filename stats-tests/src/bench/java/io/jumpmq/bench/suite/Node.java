package io.jumpmq.bench.suite;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** One node of a broker: a process and its descendants. */
final class Node {
    private static final int TIMEOUT_MILLIS = 60_000;

    final Ports ports;
    private final Process process;
    private final Path log;

    /** Listed once the node is ready, because listing descendants reads all of /proc. */
    private List<ProcessHandle> processes = List.of();

    Node(ProcessBuilder command, Ports ports, Path log) throws IOException {
        this.ports = ports;
        this.log = log;
        process = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }

    void awaitReady() throws Exception {
        Await.until("a node to accept clients", this::acceptsClients);
        processes = tree();
    }

    private boolean acceptsClients() throws IOException {
        if (!process.isAlive()) {
            throw new IOException("a node exited with " + process.exitValue() + ":\n" + Files.readString(log));
        }
        try (Connection connection = connect()) {
            return connection.isOpen();
        } catch (IOException | TimeoutException e) {
            return false;
        }
    }

    Connection connect() throws IOException, TimeoutException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(ports.amqp());
        factory.setAutomaticRecoveryEnabled(false);
        factory.setRequestedHeartbeat(0);
        factory.setHandshakeTimeout(TIMEOUT_MILLIS);
        factory.setChannelRpcTimeout(TIMEOUT_MILLIS);
        return factory.newConnection();
    }

    Duration cpu() {
        Duration sum = Duration.ZERO;
        for (ProcessHandle each : processes) {
            sum = sum.plus(each.info().totalCpuDuration().orElse(Duration.ZERO));
        }
        return sum;
    }

    long residentKilobytes() throws IOException {
        long sum = 0;
        for (ProcessHandle each : living()) {
            sum += Files.readAllLines(Path.of("/proc/" + each.pid() + "/status")).stream()
                    .filter(line -> line.startsWith("VmRSS:"))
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

    void kill() {
        Stream.concat(tree().stream(), processes.stream()).forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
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
