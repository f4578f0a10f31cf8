package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Recoverable;
import com.rabbitmq.client.RecoveryListener;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import io.jumpmq.simulation.Story;
import io.jumpmq.testing.DirectoryTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Draws the events that are no change of a ring among real changes, and {@linkplain RingRecord#assertFollows checks} the
 * ring on every node after each. The nodes start with an export that is usually outdated. An upgrade needs the earlier
 * release's program, so {@code RollingUpgradeIT} and {@code OldStoreTest} cover that event.
 */
final class StableRingStory extends Story {
    /** The events that are no change of a ring. Each story has all that its site allows. */
    enum Event {
        RESTART,
        RESTART_OF_ALL,
        RESTORE,
        REPEATED_DECLARATIONS,
        CLIENT_RECONNECT,
        UNCHANGED_IMPORT,
        POLICY,
        QUEUE_CHANGE,
        FAILOVER,
        ROUTER_RECONNECT,
        REPLACED_NODE,
        STORE_RECOVER;

        boolean needsCluster() {
            return compareTo(FAILOVER) >= 0;
        }
    }

    /** The changes that a later bind or start could undo. Each story has one, among its events. */
    enum Undoing {
        DRAIN,
        FILE_WEIGHT,
        AUTOMATIC_RETIREMENT
    }

    private interface Action {
        void run() throws IOException;
    }

    private static final String RING = "orders";
    private static final String APPLICATION = "shop";
    private static final String OPERATOR = "ann";
    private static final String START = "(load_definitions)";
    private static final String RETIRE_AFTER = "x-retire-after";

    /** The queue of an {@link Undoing}. It exists only during that. */
    private static final String VISITOR = "classic-visitor";

    private static final List<String> QUEUES = List.of("classic-1", "quorum-2", "classic-3", "quorum-4", "classic-5");

    /** Comes before the export in a directory. The export replaces its weight. */
    private static final String DEFAULTS = """
            {"exchanges": [{"vhost": "/", "name": "orders", "type": "x-consistent-hash"}],
             "queues": [{"vhost": "/", "name": "classic-1", "arguments": {"x-queue-type": "classic"}}],
             "bindings": [{"vhost": "/", "source": "orders", "destination": "classic-1", "routing_key": "1"}]}
            """;

    private final Path folder;
    private final RingSite site;
    private final Undoing undoing;
    private final boolean hasDirectory = random.nextBoolean();

    /** The queues whose weights the operator has set since the export. */
    private final Set<String> setByOperator = new HashSet<>();

    /** A wait chooses a node for each poll, so that choice must not shift the story's other draws. */
    private final Random nodeChoice = new Random(random.nextLong());

    private RingRecord ring;
    private ObjectNode file;

    StableRingStory(long seed, Path folder, int nodes) {
        super(seed);
        this.folder = folder.resolve("seed-" + seed);
        site = new RingSite(this.folder, nodes, seed % 4 == 0);
        undoing = Undoing.values()[Math.floorMod(seed, Undoing.values().length)];
    }

    @Override
    protected void run() throws IOException {
        try (site) {
            setUp();
            List<Event> events = new ArrayList<>(List.of(Event.values()));
            events.removeIf(event -> event.needsCluster() && site.size() == 1);
            Collections.shuffle(events, new Random(random.nextLong()));
            for (Event event : events) {
                for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
                    change();
                }
                if (random.nextBoolean()) {
                    putWeightsIntoFile();
                }
                happen(event);
                if (event == Event.RESTART) {
                    undo();
                }
            }
        }
        DirectoryTrees.delete(folder); // Each seed leaves hundreds of megabytes, so a long run would fill the disk.
    }

    private void setUp() throws IOException {
        site.found();
        Api api = Api.of(site.node(1));
        for (String user : List.of(APPLICATION, OPERATOR)) {
            api.put("users/" + user, "{\"password\":\"" + user + "\",\"tags\":\"administrator\"}")
                    .expect(201);
            api.put("permissions/%2F/" + user, "{\"configure\":\".*\",\"write\":\".*\",\"read\":\".*\"}")
                    .expect(201);
        }
        api.put("global-parameters/" + RingSite.LAST_FILE, "{\"value\":true}").expect(201);
        for (String queue : QUEUES.subList(0, 4)) {
            bind(anyNode(), Map.of(queue, 100));
        }
        ring = agreedRing();
        export();
    }

    // The check.

    private RingRecord agreedRing() {
        return await().until(
                        () -> site.running().stream()
                                .map(node -> RingRecord.read(node, RING))
                                .distinct()
                                .toList(),
                        views -> views.size() == 1)
                .get(0);
    }

    /** Runs a step that may change weights. */
    private void step(String name, String author, Action action) throws IOException {
        step(name, author, false, action);
    }

    private void step(String name, String author, boolean aligns, Action action) throws IOException {
        trace(name + ", with the weights " + ring.weights());
        RingRecord before = ring;
        action.run();
        ring = agreedRing();
        ring.assertFollows(before, author, aligns);
        counts.add(name.split(":", -1)[0] + (ring.digest().equals(before.digest()) ? "" : " that moves keys"));
        for (String queue : List.copyOf(setByOperator)) {
            if (!before.weights().getOrDefault(queue, 0).equals(ring.weights().getOrDefault(queue, 0))) {
                setByOperator.remove(queue);
                if (author.equals(START)) {
                    assertListedAsUndone(queue, "in load_definitions", "user '" + OPERATOR + "'");
                }
            }
        }
    }

    private void assertListedAsUndone(String queue, String binder, String author) {
        counts.add("undone weight");
        await().untilAsserted(() -> assertThat(undoneCauses(queue))
                .singleElement(STRING)
                .contains("A bind " + binder, "which " + author + " had set"));
    }

    private List<String> undoneCauses(String queue) {
        return operator()
                .get("problems")
                .json()
                .path("problems")
                .valueStream()
                .filter(row -> row.path("kind").asText().equals("weight_undone")
                        && row.path("name").asText().equals(queue))
                .map(row -> row.path("cause").asText())
                .toList();
    }

    /** Runs a step that must not change the ring at all. */
    private void quietStep(String name, Action action) throws IOException {
        RingRecord before = ring;
        step(name, "", action);
        assertThat(ring).isEqualTo(before);
    }

    /** Runs a step that starts nodes. Only the weights of the file's bindings may then change. */
    private void startStep(String name, Action action) throws IOException {
        Map<String, Integer> allowed = new HashMap<>(ring.weights());
        file.path("bindings")
                .forEach(one -> allowed.put(
                        one.path("destination").asText(),
                        one.path("routing_key").asInt()));
        RingRecord before = ring;
        if (allowed.equals(ring.weights())
                && !ring.digest().equals(file.at("/rings/0/digest").asText())) {
            counts.add("start with equal weights and other buckets");
        }
        step(name, START, action);
        ring.weights()
                .forEach((queue, weight) -> assertThat(weight)
                        .as(queue)
                        .isIn(allowed.get(queue), before.weights().get(queue)));
        assertThat(ring.weights()).containsKeys(before.weights().keySet().toArray(String[]::new));
    }

    // The events that are no change.

    private void happen(Event event) throws IOException {
        String name = event.name();
        int number = 1 + random.nextInt(site.size());
        switch (event) {
            case RESTART ->
                startStep(name, () -> {
                    site.stop(number);
                    site.start(number);
                });
            case RESTART_OF_ALL -> startStep(name, site::restartAll);
            case RESTORE -> startStep(name, site::restoreFromBackups);
            case STORE_RECOVER -> startStep(name, site::recover);
            case FAILOVER -> failOver(name);
            case REPLACED_NODE -> {
                step("forget", OPERATOR, () -> site.forgetLastNode(as(OPERATOR, site.node(1))));
                startStep(name, () -> site.start(site.size()));
            }
            case ROUTER_RECONNECT -> startStep(name, this::startRouterAndRestartItsNode);
            case REPEATED_DECLARATIONS -> quietStep(name, () -> bind(anyNode(), ring.weights()));
            case CLIENT_RECONNECT -> quietStep(name, () -> recoverConnection(anyNode()));
            case UNCHANGED_IMPORT -> importOlderLayoutWithPresentWeights(name);
            case POLICY -> {
                String definition =
                        pick(List.of("\"ordered\":true", "\"max-length\":100", "\"alternate-exchange\":\"other\""));
                quietStep(
                        name,
                        () -> operator()
                                .put("policies/%2F/all", "{\"pattern\":\"\",\"definition\":{" + definition + "}}")
                                .expect(201));
            }
            case QUEUE_CHANGE ->
                quietStep(
                        name,
                        () -> assertThat(command("queues change " + boundQueue() + " x-max-length=7 --yes"))
                                .isZero());
        }
    }

    private void importOlderLayoutWithPresentWeights(String name) throws IOException {
        ObjectNode present = (ObjectNode) operator().get("definitions").json();
        if (!ring.digest().equals(file.at("/rings/0/digest").asText())) {
            counts.add("import with equal weights and other buckets");
        }
        present.set("rings", file.path("rings"));
        quietStep(
                name,
                () -> assertThat(operator()
                                .post("definitions", present.toString())
                                .status())
                        .isIn(200, 204));
    }

    private void failOver(String name) throws IOException {
        int leader = await().until(this::catalogLeader, found -> found > 0);
        quietStep(name, () -> {
            site.stop(leader);
            await().until(this::catalogLeader, found -> found > 0 && found != leader);
        });
        startStep("return of the leader", () -> site.start(leader));
    }

    /** The number of the node that leads the catalog; 0 if none does. */
    private int catalogLeader() {
        return Api.of(site.running().get(0))
                .get("cluster")
                .json()
                .path("nodes")
                .valueStream()
                .filter(node -> node.path("role").asText().equals("leader"))
                .mapToInt(node -> Integer.parseInt(node.path("name").asText().substring(1)))
                .findFirst()
                .orElse(0);
    }

    private void startRouterAndRestartItsNode() {
        try (JumpMq router = site.startRouter()) {
            site.stop(1);
            site.start(1);
            await().untilAsserted(() -> assertThat(RingRecord.read(router, RING).digest())
                    .isEqualTo(agreedRing().digest()));
        }
    }

    private void recoverConnection(JumpMq node) throws IOException {
        try (Connection connection = connect(node, true)) {
            AtomicBoolean isRecovered = new AtomicBoolean();
            ((Recoverable) connection).addRecoveryListener(new RecoveryListener() {
                @Override
                public void handleRecovery(Recoverable recovered) {
                    isRecovered.set(true);
                }

                @Override
                public void handleRecoveryStarted(Recoverable recovering) {}
            });
            declare(connection.createChannel(), ring.weights());
            Api.of(node).delete("connections/username/" + APPLICATION).expect(204);
            await().untilTrue(isRecovered);
        }
    }

    // The changes that could be undone.

    private void undo() throws IOException {
        counts.add(undoing.name());
        bindVisitor();
        export();
        switch (undoing) {
            case DRAIN -> drainVisitor();
            case FILE_WEIGHT -> raiseVisitorInFile();
            case AUTOMATIC_RETIREMENT -> abandonVisitor();
        }
        step(
                "deletion: " + VISITOR,
                OPERATOR,
                () -> operator().delete("queues/%2F/" + VISITOR).expect(204));
        export();
    }

    /** The bind may wait for the end of a retirement. The history must still name the application. */
    private void bindVisitor() throws IOException {
        step("bind: " + VISITOR, APPLICATION, () -> {
            bind(anyNode(), Map.of(VISITOR, 100));
            await().until(() -> agreedRing().weights().getOrDefault(VISITOR, 0) == 100);
        });
    }

    private void restartSomehow() throws IOException {
        happen(pick(List.of(Event.RESTART, Event.RESTORE, site.size() == 1 ? Event.RESTART : Event.STORE_RECOVER)));
    }

    private void drainVisitor() throws IOException {
        String line = "ring drain " + RING + " " + VISITOR + " --delete --yes" + pick(List.of("", " --move"));
        step("drain", OPERATOR, () -> assertThat(command(line)).isZero());
        restartSomehow();
        assertListedAsUndone(VISITOR, "in load_definitions", "user '" + OPERATOR + "'");
    }

    private void raiseVisitorInFile() throws IOException {
        for (JsonNode binding : file.path("bindings")) {
            if (binding.path("destination").asText().equals(VISITOR)) {
                ((ObjectNode) binding).put("routing_key", "300");
            }
        }
        provide();
        restartSomehow();
        assertThat(undoneCauses(VISITOR)).isEmpty();
        bindVisitor();
        assertListedAsUndone(VISITOR, "by user '" + APPLICATION + "'", "load_definitions");
    }

    private void abandonVisitor() throws IOException {
        step("automatic retirement", RETIRE_AFTER, this::consumeAllButVisitorUntilItRetires);
        RingRecord retired = ring;
        restartSomehow();
        assertThat(ring).as("after a start whose file binds the retired queue").isEqualTo(retired);
        bindVisitor();
        assertThat(undoneCauses(VISITOR)).isEmpty();
    }

    private void consumeAllButVisitorUntilItRetires() throws IOException {
        String policy = "{\"pattern\":\"" + RING + "\",\"priority\":1,\"definition\":{\"retire-after\":2000}}";
        try (Connection connection = connect(anyNode(), false)) {
            Channel channel = connection.createChannel();
            for (String queue : ring.weights().keySet()) {
                if (!queue.equals(VISITOR)) {
                    channel.basicConsume(queue, true, (tag, delivery) -> {}, tag -> {});
                }
            }
            operator().put("policies/%2F/retire", policy).expect(201);
            await().until(() -> !agreedRing().weights().containsKey(VISITOR));
            operator().delete("policies/%2F/retire").expect(204);
            String retirements = "rings/%2F/" + RING + "/retirements";
            await().until(() -> operator().get(retirements).json().isEmpty());
        }
    }

    // The changes.

    private void change() throws IOException {
        String queue = boundQueue();
        int weight = ring.weights().get(queue);
        int other = 20 * (1 + random.nextInt(8));
        switch (random.nextInt(9)) {
            case 0 -> {
                step(
                        "deletion: " + queue,
                        OPERATOR,
                        () -> operator().delete("queues/%2F/" + queue).expect(204));
                step("bind: " + queue, APPLICATION, () -> bind(anyNode(), Map.of(queue, weight)));
            }
            case 1 -> {
                setWeight(queue, Math.max(1, weight / 2), "");
                setWeight(queue, weight, "");
            }
            case 2, 3 -> setWeight(queue, other, random.nextInt(4) == 0 ? " --pin" : "");
            case 4 -> {
                String bound = pick(QUEUES);
                step("bind: " + bound + "=" + other, APPLICATION, () -> bind(anyNode(), Map.of(bound, other)));
            }
            case 5 -> removeShard(queue, weight);
            case 6 -> {
                step("revert", OPERATOR, true, () -> command("ring revert " + RING + " --yes"));
                if (ring.weights().isEmpty()) { // The revert has undone the only binding, and the other steps need one.
                    step("bind: " + queue, APPLICATION, () -> bind(anyNode(), Map.of(queue, weight)));
                }
            }
            case 7 -> step("import", OPERATOR, this::importFile);
            default -> export();
        }
    }

    private void setWeight(String queue, int weight, String options) throws IOException {
        boolean changes = ring.weights().get(queue) != weight;
        step(
                "ring set: " + queue + "=" + weight + options,
                OPERATOR,
                () -> assertThat(command("ring set " + RING + " " + queue + "=" + weight + options + " --yes"))
                        .isZero());
        if (changes) {
            setByOperator.add(queue);
        } else {
            setByOperator.remove(queue); // That accepts the weight.
        }
    }

    /** The first queue stays, because the directory's other file binds it. */
    private void removeShard(String queue, int weight) throws IOException {
        if (ring.weights().size() > 3 && !queue.equals(QUEUES.get(0))) {
            step(
                    "unbind: " + queue,
                    OPERATOR,
                    () -> operator()
                            .delete("bindings/%2F/e/" + RING + "/q/" + queue + "/" + weight)
                            .expect(204));
            file.withArray("bindings")
                    .removeIf(one -> one.path("destination").asText().equals(queue));
            provide();
        }
    }

    /** The import is refused if the file contradicts a queue. */
    private void importFile() {
        Api.Answer answer = operator().post("definitions", file.toString());
        RingRecord after = agreedRing();
        assertThat(answer.text().contains("This import moves"))
                .as(answer.text())
                .isEqualTo(!after.digest().equals(ring.digest()));
        List<String> bound = file.path("bindings").findValuesAsText("destination");
        assertThat(after.weights().keySet())
                .allMatch(queue -> bound.contains(queue) || ring.weights().containsKey(queue));
    }

    private void export() {
        trace("export");
        file = (ObjectNode) operator().get("definitions").expect(200).json();
        setByOperator.clear();
        provide();
    }

    /** Edits the file's bindings, and leaves its ring as it is. */
    private void putWeightsIntoFile() {
        trace("edit of the file");
        for (JsonNode binding : file.path("bindings")) {
            Integer weight = ring.weights().get(binding.path("destination").asText());
            if (weight != null) {
                ((ObjectNode) binding).put("routing_key", weight.toString());
            }
        }
        provide();
    }

    private void provide() {
        boolean replacesDefaults =
                file.path("bindings").findValuesAsText("destination").contains(QUEUES.get(0));
        site.provide(hasDirectory && replacesDefaults ? List.of(DEFAULTS, file.toString()) : List.of(file.toString()));
    }

    // The clients.

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private String boundQueue() {
        return pick(List.copyOf(ring.weights().keySet()));
    }

    private JumpMq anyNode() {
        List<JumpMq> running = site.running();
        return running.get(nodeChoice.nextInt(running.size()));
    }

    private Api operator() {
        return as(OPERATOR, anyNode());
    }

    private static Api as(String user, JumpMq node) {
        return Api.of(node).as(user, user);
    }

    private int command(String line) {
        String uri = "http://" + OPERATOR + ":" + OPERATOR + "@127.0.0.1:"
                + anyNode().managementPort();
        CommandLineRun run = CommandLineRun.of((line + " --uri " + uri).split(" ", -1));
        trace(line + " exits with " + run.code() + " " + run.err());
        return run.code();
    }

    private static void bind(JumpMq node, Map<String, Integer> weights) throws IOException {
        try (Connection connection = connect(node, false)) {
            declare(connection.createChannel(), weights);
        }
    }

    private static void declare(Channel channel, Map<String, Integer> weights) throws IOException {
        channel.exchangeDeclare(RING, "x-consistent-hash", true);
        for (Map.Entry<String, Integer> weight : weights.entrySet()) {
            String queue = weight.getKey();
            channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", queue.split("-", -1)[0]));
            channel.queueBind(queue, RING, weight.getValue().toString());
        }
    }

    private static Connection connect(JumpMq node, boolean recovers) throws IOException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(node.port());
        factory.setUsername(APPLICATION);
        factory.setPassword(APPLICATION);
        factory.setAutomaticRecoveryEnabled(recovers);
        factory.setNetworkRecoveryInterval(50);
        try {
            return factory.newConnection();
        } catch (TimeoutException e) {
            throw new IOException(e);
        }
    }
}
