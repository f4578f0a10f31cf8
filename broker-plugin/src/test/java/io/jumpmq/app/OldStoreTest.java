package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.node.Lineage;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cluster.OfflineReplay;
import io.jumpmq.release.AuthorWorkload;
import io.jumpmq.release.ChangeWorkload;
import io.jumpmq.release.ClockWorkload;
import io.jumpmq.release.ContentWorkload;
import io.jumpmq.release.InterventionWorkload;
import io.jumpmq.release.KeyFeaturesWorkload;
import io.jumpmq.release.LastingTransferWorkload;
import io.jumpmq.release.NodeEndpoint;
import io.jumpmq.release.PauseWorkload;
import io.jumpmq.release.RecordedLog;
import io.jumpmq.release.ReleaseWorkload;
import io.jumpmq.release.SegmentWorkload;
import io.jumpmq.release.TenantWorkload;
import io.jumpmq.release.TransferWorkload;
import io.jumpmq.release.WorkloadContents;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.repair.StoreInspection;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Opens the data directories of earlier releases, each as its process left it.
 *
 * <p>{@code before-identities.zip} is from a killed server in which nodes and connections had only numbers, and each
 * catalog change had its own record. It has a ring of q1, q2 and q3 with weights 1 to 3. 60 messages were published to
 * the ring while an exclusive queue also had two buckets, and ten more are in a quorum queue.
 *
 * <p>The other fixtures are named after the release that wrote them and the way in which it ended. {@code
 * src/test/scripts/record-release} made them from a {@link io.jumpmq.release.ReleaseWorkload}, since 0.2.0 also a {@link
 * KeyFeaturesWorkload}, since 0.3.0 a {@link TransferWorkload}, since 0.4.0 a {@link TenantWorkload}, a {@link PauseWorkload}
 * and a {@link LastingTransferWorkload}, since 0.5.0 a {@link ChangeWorkload}, since 0.6.0 an {@link
 * InterventionWorkload}, since 1.1.0 an {@link AuthorWorkload}, and since 2.0.0 a {@link ContentWorkload};
 * the JSON file beside each holds what that release read back.
 *
 * <p>The fixtures of a {@link SegmentWorkload} and a {@link ClockWorkload} hold nothing else, and need no JSON file.
 */
@Tag("slow")
class OldStoreTest {
    private static final Path STORES = Path.of("src/test/resources/stores");
    private static final Path OBSERVATIONS = Path.of("src/test/resources/releases/workload-observations.json");

    private static void unpack(String name, Path into) throws IOException {
        try (InputStream file = Objects.requireNonNull(OldStoreTest.class.getResourceAsStream("/stores/" + name));
                ZipInputStream zip = new ZipInputStream(file)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path to = into.resolve(entry.getName()).normalize();
                assertThat(to.startsWith(into)).as("%s", to).isTrue();
                if (entry.isDirectory()) {
                    Files.createDirectories(to);
                } else {
                    Files.createDirectories(Objects.requireNonNull(to.getParent()));
                    Files.write(to, zip.readAllBytes());
                }
            }
        }
    }

    private static String ring(JumpMq broker) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + broker.managementPort() + "/api/rings/%2F/orders"))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
                .build();
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static List<String> taken(Channel channel, String queue) throws IOException {
        List<String> bodies = new ArrayList<>();
        for (GetResponse got = channel.basicGet(queue, true); got != null; got = channel.basicGet(queue, true)) {
            bodies.add(new String(got.getBody(), UTF_8));
        }
        return bodies;
    }

    @Test
    void aDirectoryFromBeforeNodesHadIdentitiesOpens(@TempDir Path folder) throws Exception {
        Path directory = folder.resolve("data");
        unpack("before-identities.zip", directory);
        for (int start = 0; start < 2; start++) {
            try (JumpMq broker = start(directory)) {
                assertThat(ring(broker)).contains("\"digest\":\"94bbd4ac19b7daa8\"");
                ConnectionFactory factory = new ConnectionFactory();
                factory.setUri(broker.uri());
                try (Connection connection = factory.newConnection();
                        Channel channel = connection.createChannel()) {
                    Map<String, Integer> counts = Map.of("q1", 9, "q2", 10, "q3", 26, "quorum", 9);
                    for (Map.Entry<String, Integer> count : counts.entrySet()) {
                        assertThat(channel.queueDeclarePassive(count.getKey()).getMessageCount())
                                .as("%s, start %d", count.getKey(), start)
                                .isEqualTo(count.getValue());
                    }
                    if (start == 1) {
                        assertThat(taken(channel, "quorum"))
                                .containsExactly("q1", "q2", "q3", "q4", "q5", "q6", "q7", "q8", "q9");
                        assertThat(taken(channel, "q1")).hasSize(9).allMatch(body -> body.startsWith("order "));
                    }
                }
                for (String gone : List.of("mine", "transient", "gone")) {
                    try (Connection connection = factory.newConnection()) {
                        Channel channel = connection.createChannel(); // It closes with the connection.
                        assertThatThrownBy(() -> channel.queueDeclarePassive(gone))
                                .as("'%s', start %d", gone, start)
                                .isInstanceOf(IOException.class)
                                .rootCause()
                                .hasMessageContaining("404");
                    }
                }
            }
            assertThat(directory.resolve("catalog/node")).exists();
        }
    }

    static Stream<String> killedNodes() throws IOException {
        return recorded().filter(name -> name.matches("[^-]+-killed"));
    }

    static Stream<String> stoppedNodes() throws IOException {
        return recorded().filter(name -> name.matches("[^-]+-stopped"));
    }

    static Stream<String> killedClusters() throws IOException {
        return recorded().filter(name -> name.endsWith("-cluster-killed"));
    }

    static Stream<String> stoppedClusters() throws IOException {
        return recorded().filter(name -> name.endsWith("-cluster-stopped"));
    }

    static Stream<String> recoveredClusters() throws IOException {
        return recorded().filter(name -> name.endsWith("-cluster-recovered"));
    }

    static Stream<String> growingSegments() throws IOException {
        return recorded().filter(name -> name.endsWith("-growing-segment"));
    }

    static Stream<String> reusedSegments() throws IOException {
        return recorded().filter(name -> name.endsWith("-reused-segment"));
    }

    static Stream<String> setClocks() throws IOException {
        return recorded().filter(name -> name.endsWith("-clock-set"));
    }

    private static Stream<String> recorded() throws IOException {
        try (Stream<Path> files = Files.list(STORES)) {
            List<String> names =
                    files.map(file -> file.getFileName().toString()).sorted().toList();
            return names.stream().filter(name -> name.endsWith(".zip")).map(name -> name.replace(".zip", ""));
        }
    }

    @ParameterizedTest
    @MethodSource("killedNodes")
    void aDataDirectoryOfAnEarlierReleaseOpensWithAllItsContents(String fixture, @TempDir Path directory)
            throws Exception {
        assertNodeOpens(fixture, directory);
    }

    @ParameterizedTest
    @MethodSource("stoppedNodes")
    void oneThatHadStoppedCleanlyOpensToo(String fixture, @TempDir Path directory) throws Exception {
        assertNodeOpens(fixture, directory);
    }

    private static void assertNodeOpens(String fixture, Path directory) throws Exception {
        unpack(fixture + ".zip", directory);
        assertPassesStoreCheck(directory);
        for (int start = 0; start < 2; start++) {
            try (JumpMq broker = start(directory)) {
                assertHolds(fixture, List.of(broker), start == 1);
            }
        }
    }

    /** The observations would be the same without some of these records. */
    @ParameterizedTest
    @ValueSource(strings = {"0.6.0-killed", "0.6.0-stopped", "1.0.0-killed", "1.0.0-stopped"})
    void theFixturesOfFormat4HaveItsNewRecords(String fixture, @TempDir Path directory) throws Exception {
        unpack(fixture + ".zip", directory);
        RecordedLog log = RecordedLog.of(directory);

        assertThat(log.segments()).extracting(RecordedLog.SegmentFile::version).containsOnly(4);
        assertThat(log.stateKeys()).contains(12, 13, 14);
        assertThat(log.headers()).contains("x-postponed-clock", "x-failed-uncounted");
    }

    @ParameterizedTest
    @MethodSource("growingSegments")
    void aLogThatEndsInAGrowingSegmentOpensWhole(String fixture, @TempDir Path directory) throws Exception {
        unpack(fixture + ".zip", directory);
        RecordedLog.SegmentFile last = RecordedLog.of(directory).last();
        assertThat(last.messages()).isPositive();
        assertThat(last.fileBytes()).isLessThan(SegmentWorkload.SEGMENT_BYTES);
        assertThat(directory.resolve("messages/reserve")).hasSize(SegmentWorkload.SEGMENT_BYTES);

        assertLogContinues(SegmentWorkload.GROWING, directory);
    }

    @ParameterizedTest
    @MethodSource("reusedSegments")
    void aLogThatEndsInAReusedSegmentOpensWithoutItsStaleMessages(String fixture, @TempDir Path directory)
            throws Exception {
        unpack(fixture + ".zip", directory);
        RecordedLog.SegmentFile last = RecordedLog.of(directory).last();
        assertThat(last.messages()).isPositive();
        assertThat(last.staleMessages()).isPositive();

        assertLogContinues(SegmentWorkload.REUSED, directory);
    }

    /** The first start seals the recorded last segment, and the second one reads it as a sealed one. */
    private static void assertLogContinues(SegmentWorkload workload, Path directory) throws Exception {
        assertPassesStoreCheck(directory);
        try (JumpMq broker = start(directory)) {
            workload.publishNext(NodeEndpoint.of(broker));
        }
        assertPassesStoreCheck(directory);
        try (JumpMq broker = start(directory)) {
            assertThat(SegmentWorkload.takeNumbers(NodeEndpoint.of(broker))).isEqualTo(workload.expectedNumbers());
        }
    }

    @ParameterizedTest
    @MethodSource("setClocks")
    void timesThatWereStoredBeforeTheClockWasSetKeepTheirCorrection(String fixture, @TempDir Path directory)
            throws Exception {
        unpack(fixture + ".zip", directory);
        assertPassesStoreCheck(directory);
        start(directory).close();
        try (JumpMq broker = start(directory)) {
            JsonNode expected = new ObjectMapper().readTree(OBSERVATIONS.toFile());
            assertContains(ClockWorkload.observe(NodeEndpoint.of(broker)), expected.required("clock"), "clock");
        }
    }

    /**
     * After a restart, release 1.1.0 let a declaration change a transient ring in place, and stored that as a record of its own
     * kind. In this fixture, such a declaration has added {@code x-ordered} to a ring of each queue type. Each ring had three
     * durable queues of weight 5, of which the first was unbound. The digests are those that the release showed.
     */
    @Test
    void aTransientRingThatWasChangedInPlaceKeepsItsBucketsAndArguments(@TempDir Path directory) throws Exception {
        unpack("1.1.0-kept-ring.zip", directory);
        assertPassesStoreCheck(directory);
        Map<String, String> digests = Map.of("ring-classic", "dd29f7b5c11b9318", "ring-quorum", "29b87bfa2309ae25");
        for (int start = 0; start < 2; start++) {
            try (JumpMq broker = start(directory)) {
                for (String ring : digests.keySet()) {
                    JsonNode exchange = NodeEndpoint.of(broker).get("exchanges/kept/" + ring);
                    assertThat(exchange.required("durable").asBoolean()).isFalse();
                    assertThat(exchange.required("arguments")).hasToString("{\"x-ordered\":true}");
                    assertThat(NodeEndpoint.of(broker)
                                    .get("rings/kept/" + ring)
                                    .required("digest")
                                    .asText())
                            .isEqualTo(digests.get(ring));
                }
            }
        }
    }

    /** A fixture holds whatever its release read back, so this test compares the observations with the right values. */
    @Test
    void thisBuildKeepsTenantsPausesTransfersAndChangesAcrossARestart(@TempDir Path directory) throws Exception {
        try (JumpMq broker = start(directory)) {
            List<NodeEndpoint> nodes = List.of(NodeEndpoint.of(broker));
            ReleaseWorkload.fill(nodes).close();
            TenantWorkload.fill(nodes);
            PauseWorkload.fill(nodes);
            LastingTransferWorkload.fill(nodes);
            ChangeWorkload.fill(nodes);
            InterventionWorkload.fill(nodes);
            AuthorWorkload.fill(nodes);
            ContentWorkload.fill(nodes);
        }
        assertPassesStoreCheck(directory);
        try (JumpMq broker = start(directory)) {
            JsonNode expected = new ObjectMapper().readTree(OBSERVATIONS.toFile());
            assertHoldsTenantsAndPauses(NodeEndpoint.of(broker), expected);
            assertHoldsChanges(NodeEndpoint.of(broker), expected);
            assertHoldsInterventions(NodeEndpoint.of(broker), expected);
            assertHoldsAuthors(NodeEndpoint.of(broker), expected);
            assertHoldsContents(NodeEndpoint.of(broker), expected);
        }
    }

    private static JumpMq start(Path directory) throws IOException {
        return JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .dataDirectory(directory)
                .start();
    }

    @ParameterizedTest
    @CsvSource({"755b374-killed, 1", "0e52d9b-stopped, 2"})
    void migratingOfflineKeepsEverythingAndADryRunChangesNothing(String fixture, int format, @TempDir Path directory)
            throws Exception {
        unpack(fixture + ".zip", directory);
        migrate(directory, format);
        try (JumpMq broker = start(directory)) {
            assertHolds(fixture, List.of(broker), true);
        }
    }

    @Test
    void migratingAClusterNodesDataNamesTheQuorumQueuesThatWillGainReplicas(@TempDir Path folder) throws Exception {
        unpack("0e52d9b-cluster-killed.zip", folder);
        StringBuilder said = new StringBuilder();
        for (String node : List.of("n1", "n2", "n3")) {
            said.append(migrate(folder.resolve(node), 2));
        }
        assertThat(said).containsOnlyOnce("Quorum queue 'quorum'");
    }

    /** Migrates a directory offline after a dry run, and returns what the dry run printed. */
    private static String migrate(Path directory, int format) throws IOException {
        String name = directory.toString();
        String before = CommandLineRun.of("store", "dump", name).out();
        String plan = CommandLineRun.of("store", "migrate", "--dry-run", name).out();
        assertThat(plan).contains("Store format " + format + " becomes " + Segment.VERSION, "Nothing was changed");
        assertThat(CommandLineRun.of("store", "dump", name).out()).isEqualTo(before);
        assertThat(CommandLineRun.of("store", "migrate", name).out()).contains("Migration complete");
        assertThat(CommandLineRun.of("store", "migrate", name).out()).contains("has the current format");
        assertPassesStoreCheck(directory);
        return plan;
    }

    @ParameterizedTest
    @MethodSource("killedClusters")
    void aClusterOfAnEarlierReleaseOpensWithAllItsContents(String fixture, @TempDir Path folder) throws Exception {
        assertClusterOpens(fixture, folder);
    }

    @ParameterizedTest
    @MethodSource("stoppedClusters")
    @Tag("sweep")
    void aClusterThatHadStoppedCleanlyOpensToo(String fixture, @TempDir Path folder) throws Exception {
        assertClusterOpens(fixture, folder);
    }

    /** The folder {@code former} is a node of the cluster that {@code store recover} has replaced. */
    @ParameterizedTest
    @MethodSource("recoveredClusters")
    void aRecoveredClusterOpensAndStillRecognizesTheFormerOne(String fixture, @TempDir Path folder) throws Exception {
        assertClusterOpens(fixture, folder);

        UUID former = clusterOf(folder.resolve("former"));
        for (String node : List.of("n1", "n2", "n3")) {
            assertThat(Lineage.hasReplaced(clusterOf(folder.resolve(node)), former))
                    .as("the cluster of %s has replaced %s", node, former)
                    .isTrue();
        }
    }

    private static UUID clusterOf(Path directory) throws IOException {
        try (StoreInspection store = StoreInspection.open(directory)) {
            return Objects.requireNonNull(
                    store.planRecovery(OfflineReplay::run).orElseThrow().cluster());
        }
    }

    /** The nodes start on free ports, because the ports that are stored in the fixture might be in use. */
    private static void assertClusterOpens(String fixture, Path folder) throws Exception {
        unpack(fixture + ".zip", folder);
        for (String node : List.of("n1", "n2", "n3")) {
            assertPassesStoreCheck(folder.resolve(node));
        }
        List<String> addresses = addresses();
        for (boolean takeMessages : List.of(false, true)) {
            runCluster(folder, addresses, nodes -> {
                for (JumpMq node : nodes) {
                    awaitAllQueues(node);
                }
                assertHolds(fixture, nodes, takeMessages);
            });
        }
    }

    /**
     * The fixture's release was killed while it moved a queue with 3,000 messages from n1 to n2. The messages that n2
     * had not yet confirmed are stored on both nodes.
     */
    @Test
    void aQueueMoveThatAnEarlierReleaseBeganIsFinishedInOrder(@TempDir Path folder) throws Exception {
        unpack("0e52d9b-moving.zip", folder);
        assertThat(migrate(folder.resolve("n3"), 2)).contains("The move of queue 'orders'");
        runCluster(folder, addresses(), nodes -> {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(nodes.get(2).uri());
            try (Connection connection = factory.newConnection();
                    Channel channel = connection.createChannel()) {
                channel.confirmSelect();
                AtomicInteger count = new AtomicInteger(3_000);
                await().until(() -> {
                    JsonNode queue = NodeEndpoint.of(nodes.get(1)).get("queues/%2F/orders");
                    channel.basicPublish("", "orders", null, count.toString().getBytes(UTF_8));
                    if (!channel.waitForConfirms()) {
                        return false; // Two nodes that are both ready may not be linked yet.
                    }
                    count.incrementAndGet();
                    return queue.path("node").asText().equals("n2") && !queue.hasNonNull("move");
                });
                assertThat(taken(channel, "orders").stream()
                                .map(body -> Integer.parseInt(body.trim()))
                                .distinct()
                                .toList())
                        .isEqualTo(IntStream.range(0, count.get()).boxed().toList());
            }
        });
    }

    private static List<String> addresses() {
        return Stream.generate(() -> "127.0.0.1:" + Ports.free()).limit(3).toList();
    }

    private static void runCluster(Path folder, List<String> addresses, ThrowingConsumer<List<JumpMq>> test)
            throws Exception {
        Path secret = Files.createTempFile(folder, "secret", "");
        Files.writeString(secret, "the secret of a test cluster");
        Map<Integer, JumpMq> nodes = new ConcurrentSkipListMap<>();
        ExecutorService starting = Executors.newCachedThreadPool();
        try {
            List<Future<?>> started = new ArrayList<>();
            for (String address : addresses) {
                int number = addresses.indexOf(address) + 1;
                Map<String, String> settings =
                        Map.of("cluster.secret_file", secret.toString(), "cluster.port", address);
                String contact = addresses.get(number % addresses.size());
                started.add(starting.submit(
                        () -> nodes.put(number, EmbeddedCluster.startNode(number, folder, settings, contact))));
            }
            for (Future<?> node : started) {
                node.get(Timeouts.SECONDS, TimeUnit.SECONDS);
            }
            test.accept(List.copyOf(nodes.values()));
        } finally {
            starting.shutdownNow();
            nodes.values().forEach(JumpMq::close);
        }
    }

    private static void awaitAllQueues(JumpMq node) {
        await().untilAsserted(() -> assertThat(NodeEndpoint.of(node).get("queues"))
                .isNotEmpty()
                .allMatch(queue -> queue.path("state").asText().matches("running|paused")));
    }

    private static void assertPassesStoreCheck(Path directory) {
        CommandLineRun check = CommandLineRun.of("store", "check", directory.toString());
        assertThat(check.code()).as(check.toString()).isZero();
    }

    /**
     * Asserts that the nodes have the fixture's contents. Callers set {@code takeMessages} only after the second start,
     * to show that the data that the first start converted survives a restart.
     */
    private static void assertHolds(String fixture, List<JumpMq> nodes, boolean takeMessages) throws Exception {
        JsonNode expected =
                new ObjectMapper().readTree(STORES.resolve(fixture + ".json").toFile());
        if (nodes.size() > 1 && (takeMessages || hasReplicas(expected))) { // Any of a queue's three replicas may lead.
            ((ObjectNode) expected.path("catalog").path("homes")).remove(List.of("quorum", "elastic-quorum"));
        }
        removeShovelBuffers(expected.path("catalog"));
        if (expected.path("messages").has("reminders")) {
            awaitDueMessages(NodeEndpoint.of(nodes.get(0)));
        }
        for (JumpMq node : nodes) {
            JsonNode catalog = WorkloadContents.catalog(NodeEndpoint.of(node), nodes.size() > 1);
            if (!hasTenants(expected)) {
                removeDeferredBindings(catalog);
            }
            assertContains(catalog, expected.path("catalog"), "catalog");
        }
        if (takeMessages) {
            JsonNode messages = WorkloadContents.takeMessages(NodeEndpoint.of(nodes.get(0)));
            boolean isReplicated = nodes.size() > 1;
            assertContains(
                    comparable(messages, isReplicated),
                    comparable(expected.path("messages"), isReplicated),
                    "messages");
            if (expected.has("keyed")) {
                assertContains(
                        KeyFeaturesWorkload.observe(NodeEndpoint.of(nodes.get(0))), expected.path("keyed"), "keyed");
            }
            if (expected.has("transfers")) {
                assertContains(
                        TransferWorkload.observe(NodeEndpoint.of(nodes.get(0))),
                        expected.path("transfers"),
                        "transfers");
            }
            if (hasTenants(expected)) {
                assertHoldsTenantsAndPauses(NodeEndpoint.of(nodes.get(0)), expected);
            }
            if (expected.has("changes")) {
                assertHoldsChanges(NodeEndpoint.of(nodes.get(0)), expected);
            }
            if (expected.has("interventions")) {
                assertHoldsInterventions(NodeEndpoint.of(nodes.get(0)), expected);
            }
            if (expected.has("authors")) {
                assertHoldsAuthors(NodeEndpoint.of(nodes.get(0)), expected);
            }
            if (expected.has("contents")) {
                assertHoldsContents(NodeEndpoint.of(nodes.get(0)), expected);
            }
        }
    }

    /** Whether the fixture is of release 0.4.0 or later. */
    private static boolean hasTenants(JsonNode expected) {
        return expected.has("tenants");
    }

    private static void assertHoldsTenantsAndPauses(NodeEndpoint node, JsonNode expected) throws Exception {
        assertContains(TenantWorkload.observe(node), expected.required("tenants"), "tenants");
        assertContains(PauseWorkload.observe(node), expected.required("pauses"), "pauses");
        assertContains(LastingTransferWorkload.observe(node), expected.required("lasting"), "lasting");
    }

    private static void assertHoldsChanges(NodeEndpoint node, JsonNode expected) throws Exception {
        assertContains(ChangeWorkload.observe(node), expected.required("changes"), "changes");
    }

    private static void assertHoldsInterventions(NodeEndpoint node, JsonNode expected) throws Exception {
        assertContains(InterventionWorkload.observe(node), expected.required("interventions"), "interventions");
    }

    private static void assertHoldsAuthors(NodeEndpoint node, JsonNode expected) throws Exception {
        assertContains(AuthorWorkload.observe(node), expected.required("authors"), "authors");
    }

    private static void assertHoldsContents(NodeEndpoint node, JsonNode expected) throws Exception {
        assertContains(ContentWorkload.observe(node), expected.required("contents"), "contents");
    }

    /**
     * Removes the buffers of shovels, which release 0.3.0 exported with its definitions and this build does not. The
     * {@link TransferWorkload} checks their bindings and messages.
     */
    private static void removeShovelBuffers(JsonNode definitions) {
        ((ArrayNode) definitions.path("queues"))
                .removeIf(queue -> ShovelBuffer.isName(queue.path("name").asText()));
        ((ArrayNode) definitions.path("bindings"))
                .removeIf(binding ->
                        ShovelBuffer.isName(binding.path("destination").asText()));
    }

    /** Removes the deferred bindings, which release 0.3.0 did not export. The {@link TransferWorkload} checks them. */
    private static void removeDeferredBindings(JsonNode definitions) {
        ((ArrayNode) definitions.path("bindings"))
                .removeIf(binding -> binding.path("destination").asText().startsWith("retiring-"));
    }

    /** Whether the fixture's release replicated queues. Replication came with the same release as elastic queues. */
    private static boolean hasReplicas(JsonNode expected) {
        return expected.path("messages").has("elastic-quorum");
    }

    /** Waits for the delayed messages to be routed. All but one have become due since the recording. */
    private static void awaitDueMessages(NodeEndpoint node) {
        await().untilAsserted(() -> assertThat(node.get("exchanges/shop/delayed")
                        .path("messages_delayed")
                        .asInt())
                .isOne());
    }

    /**
     * Normalizes the quorum queue's messages for comparison. This build delivers urgent messages (priority 5 here)
     * first, whereas the earlier releases ignored priority, so they are sorted to the front. If the queue has gained
     * replicas during the first start, the second start flags all its messages as redelivered.
     */
    private static JsonNode comparable(JsonNode messages, boolean isReplicated) {
        ObjectNode sorted = messages.deepCopy();
        List<JsonNode> quorum = messages.required("quorum")
                .valueStream()
                .sorted(Comparator.comparing(message -> !message.asText().contains("[a/b, e, 2, 5, ")))
                .<JsonNode>map(message -> isReplicated
                        ? TextNode.valueOf(message.asText().replace("| new |", "| redelivered |"))
                        : message)
                .toList();
        sorted.putArray("quorum").addAll(quorum);
        return sorted;
    }

    /**
     * Asserts that a document equals the expected one, including its order, except that objects may have gained fields
     * since the release.
     */
    private static void assertContains(JsonNode actual, JsonNode expected, String path) {
        if (expected.isObject()) {
            expected.properties()
                    .forEach(field ->
                            assertContains(actual.path(field.getKey()), field.getValue(), path + "." + field.getKey()));
        } else if (expected.isArray() && actual.isArray() && actual.size() == expected.size()) {
            for (int i = 0; i < expected.size(); i++) {
                assertContains(actual.get(i), expected.get(i), path + "[" + i + "]");
            }
        } else {
            assertThat(actual.toString()).as(path).isEqualTo(expected.toString());
        }
    }
}
