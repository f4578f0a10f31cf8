package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;

/** One node or a cluster in this process, whose nodes import definitions at each start. Nodes are numbered from 1. */
final class RingSite implements AutoCloseable {
    /** The last file must have a global parameter of this name. Its line in the log shows that a start's import has ended. */
    static final String LAST_FILE = "last-file";

    private final Path folder;
    private final List<Integer> clusterPorts;
    private final boolean skipsUnchanged;
    private final Map<Integer, JumpMq> running = new ConcurrentSkipListMap<>();
    private final List<Path> homes = new ArrayList<>();
    private List<String> files = List.of();
    private int copies;

    RingSite(Path folder, int size, boolean skipsUnchanged) {
        this.folder = folder;
        this.skipsUnchanged = skipsUnchanged;
        this.clusterPorts = IntStream.range(0, size).mapToObj(i -> Ports.free()).toList();
        IntStream.range(0, size).forEach(i -> homes.add(folder));
    }

    int size() {
        return clusterPorts.size();
    }

    JumpMq node(int number) {
        return running.get(number);
    }

    List<JumpMq> running() {
        return List.copyOf(running.values());
    }

    /** Replaces the files of later starts. */
    void provide(List<String> definitions) {
        files = definitions;
    }

    /** Starts the nodes one after another, as a new cluster needs. */
    void found() throws IOException {
        for (int number = 1; number <= size(); number++) {
            start(number);
        }
    }

    /** Starts nodes at the same time, and waits for their imports. */
    void start(int... numbers) {
        try (CapturedLog log = new CapturedLog("jumpmq.definitions")) {
            IntStream.of(numbers)
                    .mapToObj(number -> CompletableFuture.runAsync(
                            () -> running.put(number, withFiles(builder(number)).start()),
                            task -> new Thread(task).start()))
                    .toList()
                    .forEach(CompletableFuture::join);
            await().untilAsserted(() -> assertThat(log.lines())
                    .filteredOn(line -> line.contains("'" + LAST_FILE + "'") || line.contains("are unchanged"))
                    .hasSize(files.isEmpty() ? 0 : numbers.length));
        }
        if (size() > 1 && running.size() == size()) {
            EmbeddedCluster.awaitVoters(running());
        }
    }

    private JumpMq.Builder builder(int number) {
        if (size() == 1) {
            return JumpMq.builder()
                    .host("127.0.0.1")
                    .port(0)
                    .management(0)
                    .threads(1)
                    .dataDirectory(directory(number));
        }
        return EmbeddedCluster.builder(
                number,
                homes.get(number - 1),
                Map.of("cluster.secret_file", secret().toString(), "cluster.port", address(number)),
                number == 1 ? null : address(1));
    }

    private JumpMq.Builder withFiles(JumpMq.Builder builder) {
        files.forEach(file -> builder.definitions(file.getBytes(UTF_8)));
        builder.skipsUnchangedDefinitions = skipsUnchanged;
        return builder;
    }

    /** Starts a router that has the same definitions as the nodes. */
    JumpMq startRouter() {
        return withFiles(EmbeddedRouter.builder("r1", address(1), secret()).management(0))
                .start();
    }

    private Path secret() {
        return folder.resolve("secret");
    }

    private String address(int number) {
        return "127.0.0.1:" + clusterPorts.get(number - 1);
    }

    private Path directory(int number) {
        return homes.get(number - 1).resolve("n" + number);
    }

    void stop(int number) {
        running.remove(number).close();
    }

    void restartAll() {
        close();
        start(IntStream.rangeClosed(1, size()).toArray());
    }

    void restoreFromBackups() {
        Path copy = folder.resolve("copy-" + ++copies);
        running.forEach((number, node) -> succeed(
                "store",
                "backup",
                copy.resolve("n" + number).toString(),
                "--uri",
                "http://127.0.0.1:" + node.managementPort()));
        homes.replaceAll(home -> copy);
        restartAll();
    }

    /** Continues from the first node, and replaces the others by empty ones. */
    void recover() throws IOException {
        close();
        succeed("store", "recover", directory(1).toString(), "--yes");
        Path empty = folder.resolve("copy-" + ++copies);
        IntStream.range(1, size()).forEach(index -> homes.set(index, empty));
        found();
    }

    /** Removes the last node from the cluster. It starts empty the next time. */
    void forgetLastNode(Api operator) {
        stop(size());
        await().until(() -> operator.delete("cluster/nodes/n" + size()).status() == 204);
        homes.set(size() - 1, folder.resolve("copy-" + ++copies));
    }

    private static void succeed(String... arguments) {
        CommandLineRun run = CommandLineRun.of(arguments);
        assertThat(run.code()).as("%s", run).isZero();
    }

    @Override
    public void close() {
        List.copyOf(running.keySet()).forEach(this::stop);
    }
}
