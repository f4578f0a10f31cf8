package io.jumpmq.release;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.Connection;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.concurrent.CountDownLatch;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** The steps of {@code src/test/scripts/record-release} that a shell cannot do. */
public final class ReleaseRecorder {
    private ReleaseRecorder() {}

    /**
     * Runs {@code fill FILE NODE…}, {@code contents FILE NODE…}, {@code api FILE JAR JUNIT_JAR TYPE…}, {@code segments
     * growing|reused NODE}, {@code clock before|after NODE} or {@code replicas COUNT NODE}. A node is given by its AMQP and
     * HTTP ports.
     */
    public static void main(String[] arguments) throws Exception {
        String first = arguments[1];
        List<String> rest = List.of(arguments).subList(2, arguments.length);
        switch (arguments[0]) {
            case "fill" -> fill(Path.of(first), nodes(rest));
            case "contents" -> contents(Path.of(first), nodes(rest));
            case "api" ->
                api(Path.of(first), new File(rest.get(0)), new File(rest.get(1)), rest.subList(2, rest.size()));
            case "segments" ->
                SegmentWorkload.valueOf(first.toUpperCase(Locale.ROOT))
                        .fill(nodes(rest).get(0));
            case "clock" -> clock(first.equals("before"), nodes(rest).get(0));
            case "replicas" ->
                awaitReplicas(Integer.parseInt(first), nodes(rest).get(0));
            default -> throw new IllegalArgumentException("unknown step " + arguments[0]);
        }
    }

    private static List<NodeEndpoint> nodes(List<String> ports) {
        List<NodeEndpoint> nodes = new ArrayList<>();
        for (int i = 0; i < ports.size(); i += 2) {
            nodes.add(new NodeEndpoint(Integer.parseInt(ports.get(i)), Integer.parseInt(ports.get(i + 1))));
        }
        return nodes;
    }

    /**
     * Fills the broker, creates the file {@code done}, and then keeps its deliveries unacknowledged until the broker
     * stops.
     */
    private static void fill(Path done, List<NodeEndpoint> nodes) throws Exception {
        Connection holding = ReleaseWorkload.fill(nodes);
        KeyFeaturesWorkload.fill(nodes);
        KeyFeaturesWorkload.balance(nodes);
        TransferWorkload.fill(nodes);
        TenantWorkload.fill(nodes);
        PauseWorkload.fill(nodes);
        LastingTransferWorkload.fill(nodes);
        ChangeWorkload.fill(nodes);
        InterventionWorkload.fill(nodes);
        AuthorWorkload.fill(nodes);
        ContentWorkload.fill(nodes);
        ReleaseWorkload.delayMessages(holding.createChannel());
        CountDownLatch closed = new CountDownLatch(1);
        holding.addShutdownListener(cause -> closed.countDown());
        Files.createFile(done);
        closed.await();
    }

    private static void clock(boolean isBeforeStep, NodeEndpoint node) throws Exception {
        if (isBeforeStep) {
            ClockWorkload.fillBeforeStep(node);
        } else {
            ClockWorkload.fillAfterStep(node);
        }
    }

    /** Waits until each quorum queue has this many replicas in sync. */
    private static void awaitReplicas(int count, NodeEndpoint node) throws Exception {
        ConditionWait.await(
                "each quorum queue has " + count + " replicas",
                () -> node.get("queues")
                        .valueStream()
                        .filter(queue -> queue.path("type").asText().equals("quorum"))
                        .allMatch(queue -> queue.path("in_sync").size() == count));
    }

    private static void contents(Path file, List<NodeEndpoint> nodes) throws Exception {
        ObjectNode contents = NodeEndpoint.JSON.createObjectNode();
        contents.set("catalog", WorkloadContents.catalog(nodes.get(0), nodes.size() > 1));
        contents.set("messages", WorkloadContents.takeMessages(nodes.get(0)));
        contents.set("keyed", KeyFeaturesWorkload.observe(nodes.get(0)));
        contents.set("transfers", TransferWorkload.observe(nodes.get(0)));
        contents.set("tenants", TenantWorkload.observe(nodes.get(0)));
        contents.set("pauses", PauseWorkload.observe(nodes.get(0)));
        contents.set("lasting", LastingTransferWorkload.observe(nodes.get(0)));
        contents.set("changes", ChangeWorkload.observe(nodes.get(0)));
        contents.set("interventions", InterventionWorkload.observe(nodes.get(0)));
        contents.set("authors", AuthorWorkload.observe(nodes.get(0)));
        contents.set("contents", ContentWorkload.observe(nodes.get(0)));
        NodeEndpoint.JSON.writerWithDefaultPrettyPrinter().writeValue(file.toFile(), contents);
    }

    /**
     * Writes the names of the class files of the jar's public API, and of the {@code further} types, to a file. It
     * needs JUnit's API jar, without which the JUnit extension's classes cannot be loaded.
     */
    private static void api(Path file, File jar, File junit, List<String> further) throws Exception {
        try (ZipFile zip = new ZipFile(jar);
                URLClassLoader loader = new URLClassLoader(
                        new URL[] {jar.toURI().toURL(), junit.toURI().toURL()}, ClassLoader.getPlatformClassLoader())) {
            List<String> classes = zip.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.endsWith(".class"))
                    .map(name -> name.replaceFirst("\\.class$", "").replace('/', '.'))
                    .toList();
            SortedSet<String> types = ApiTypes.of(classes, loader);
            types.addAll(further);
            Files.write(
                    file,
                    types.stream()
                            .map(type -> type.replace('.', '/') + ".class")
                            .toList());
        }
    }
}
