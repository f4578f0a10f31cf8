package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.DeliverCallback;
import io.jumpmq.config.Settings;
import io.jumpmq.management.ElasticScene;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.testing.Timeouts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the web pages in a real {@link Browser}, each scenario against its own broker. */
@Tag("slow")
class WebUiIT {

    private static final Path SCRIPTS = Path.of("src/main/resources/io/jumpmq/management/ui");

    @TempDir
    private Path folder = Path.of("");

    @BeforeEach
    void need() throws Exception {
        Browser.assumeInstalled(folder);
    }

    private void play(String scenario) throws Exception {
        try (JumpMq broker = JumpMq.builder().port(-1).management(0).start()) {
            play(scenario, broker);
        }
    }

    private void play(String scenario, JumpMq broker) throws Exception {
        Browser.play("web-ui.js", scenario, broker, folder);
    }

    @Test
    void refusesAWrongPasswordAndForgetsTheCredentialsAtLogout() throws Exception {
        play("login");
    }

    @Test
    void changesAQueueAndSkipsAMessageWhileItIsPaused() throws Exception {
        play("change");
    }

    @Test
    void showsAndChangesARing() throws Exception {
        play("ring");
    }

    @Test
    void showsARingsUnroutableMessagesAndTheProblemsOfItsQueues() throws Exception {
        play("ringProblems");
    }

    @Test
    void previewsHotKeysAndReleasesAnOrderedRing() throws Exception {
        play("ordered");
    }

    @Test
    void movesOnlyTheKeysThatMustMove() throws Exception {
        play("minimal");
    }

    @Test
    void retiresAQueue() throws Exception {
        play("retirement");
    }

    @Test
    void showsTheQueuesAndKeysThatAreDownWithANode() throws Exception {
        List<JumpMq> nodes = EmbeddedCluster.start(
                3,
                folder,
                Map.of(
                        "cluster.secret_file",
                        folder.resolve("secret").toString(),
                        "cluster.await",
                        "all",
                        "node_tags.az",
                        "<b>a",
                        "quorum_queue.member_placement_tag",
                        "az"));
        try {
            for (int i = 1; i <= 3; i++) {
                try (Connection connection = connect(nodes.get(i - 1))) {
                    Channel channel = connection.createChannel();
                    String queue = "orders.region-europe." + i;
                    channel.exchangeDeclare("orders", "x-consistent-hash", true);
                    channel.queueDeclare(
                            queue, true, false, false, i == 3 ? Map.of() : Map.of("x-queue-type", "quorum"));
                    channel.queueBind(queue, "orders", i == 3 ? "2" : "1");
                    channel.basicPublish("", queue, null, new byte[1]);
                }
            }
            nodes.remove(2).close();
            try (Connection connection = connect(nodes.get(0))) {
                Channel confirmed = connection.createChannel();
                confirmed.confirmSelect();
                confirmed.basicPublish("", "orders.region-europe.3", null, new byte[1]);
                assertThat(confirmed.waitForConfirms(Timeouts.MILLIS)).isFalse();
                connection.createChannel().basicPublish("", "orders.region-europe.3", null, new byte[1]);
                play("outage", nodes.get(0));
            }
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }

    private static Connection connect(JumpMq node) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(node.uri());
        return factory.newConnection();
    }

    @Test
    void keepsTheEditedWeightAndItsPreviewVisibleTogether() throws Exception {
        play("crowded");
    }

    @Test
    void publishesGetsMovesPurgesAndDeletesAfterAskingForTheName() throws Exception {
        play("messages");
    }

    @Test
    void showsTheConnectionNamesOfClients() throws Exception {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection orders = factory.newConnection("order-service");
                    Connection billing = factory.newConnection("billing")) {
                for (Connection connection : List.of(orders, billing)) {
                    Channel channel = connection.createChannel();
                    channel.queueDeclare("shared", true, false, false, null);
                    channel.basicConsume("shared", true, (tag, delivery) -> {}, tag -> {});
                }
                play("clients", broker);
            }
        }
    }

    @Test
    void notesSettingsThatHaveNoEffect() throws Exception {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection connection = factory.newConnection()) {
                Channel channel = connection.createChannel();
                channel.queueDeclare("orders", true, false, false, Map.of("x-elastic", true));
                channel.basicConsume("orders", true, Map.of("x-stream-offset", 0), new DefaultConsumer(channel));
                play("ignored", broker);
            }
        }
    }

    @Test
    @Tag("timed") // After 30 s, the page shows the members as hanging.
    void showsTheMembersOfAnElasticQueue() throws Exception {
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene scene = new ElasticScene(broker, "orders", Map.of())) {
            Channel leaving = scene.join("worker-0", 1);
            scene.join("worker-1", 2);
            scene.join(null, 1);
            leaving.close();
            scene.publish(
                    2, IntStream.range(0, 20).mapToObj(i -> "customer-" + i).toArray(String[]::new));
            scene.publish(3_000, (String) null);
            scene.join("<img src=x onerror=\"window.hacked=1\">", 1);
            play("elastic", broker);
        }
    }

    @Test
    void showsLoadsAndHotKeysOfAnElasticQueue() throws Exception {
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene scene = new ElasticScene(broker, "orders", Map.of())) {
            scene.publish(4_500, "<b>acme");
            scene.publish(
                    4, IntStream.range(0, 1_000).mapToObj(i -> "customer-" + i).toArray(String[]::new));
            for (int i = 0; i < 4; i++) {
                scene.join("worker-" + i, 1);
            }
            play("hotKeys", broker);
        }
    }

    @Test
    void findsAStuckKeyAndFreesIt() throws Exception {
        Map<String, Object> retries = Map.of(
                "x-delayed-retry-type", "all",
                "x-delayed-retry-min", 3_600_000,
                "x-dead-letter-exchange", "amq.fanout");
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene scene = new ElasticScene(broker, "orders", retries);
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            Set<String> failed = ConcurrentHashMap.newKeySet();
            DeliverCallback failsOncePerKey = (tag, delivery) -> {
                if (failed.add(
                        delivery.getProperties().getHeaders().get("customer").toString())) {
                    channel.basicReject(delivery.getEnvelope().getDeliveryTag(), true);
                } else {
                    channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                }
            };
            for (int thread = 0; thread < 2; thread++) {
                channel.basicConsume("orders", false, Map.of("x-member-id", "worker-0"), failsOncePerKey, tag -> {});
            }
            scene.publish(10, "customer-13", "<img src=x onerror=\"window.hacked=1\">", "");
            play("stuck", broker);
        }
    }

    @Test
    void pausesAQueueAndActsOnAllItsStuckKeys() throws Exception {
        Map<String, Object> retries = Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 3_600_000);
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene scene = new ElasticScene(broker, "orders", retries);
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            scene.publish(10, "a", "b", "c");
            await().until(() -> channel.messageCount("orders") == 30);
            for (int key = 0; key < 3; key++) {
                channel.basicReject(
                        channel.basicGet("orders", false).getEnvelope().getDeliveryTag(), true);
            }
            play("pause", broker);
        }
    }

    @Test
    void saysThatTheDeadLetterOfASkippedMessageWaits() throws Exception {
        Map<String, Object> arguments = Map.of(
                "x-queue-type",
                "elastic",
                "x-dead-letter-exchange",
                "missing",
                "x-delayed-retry-min",
                3_600_000,
                "x-delayed-retry-max",
                3_600_000);
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene scene = new ElasticScene(broker, "orders", arguments);
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            scene.publish(1, "a", "b");
            await().until(() -> channel.messageCount("orders") == 2);
            for (int key = 0; key < 2; key++) {
                channel.basicReject(
                        channel.basicGet("orders", false).getEnvelope().getDeliveryTag(), true);
            }
            play("waitingDeadLetters", broker);
        }
    }

    @Test
    void resolvesAProblemFromTheOverview() throws Exception {
        play("problems");
    }

    @Test
    void skipsTheMessageThatARowNames() throws Exception {
        play("skipFromOverview");
    }

    @Test
    void searchesPagesAndSelectsStuckKeys() throws Exception {
        Map<String, Object> retries = Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 3_600_000);
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene scene = new ElasticScene(broker, "orders", retries);
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            scene.publish(
                    1, IntStream.range(0, 25).mapToObj(i -> "customer-" + i).toArray(String[]::new));
            await().until(() -> channel.messageCount("orders") == 25);
            for (int key = 0; key < 25; key++) {
                channel.basicReject(
                        channel.basicGet("orders", false).getEnvelope().getDeliveryTag(), true);
            }
            play("manyStuckKeys", broker);
        }
    }

    @Test
    void advisesOnAnOutageAFloodAHangAndAnAbandonedQueueOnTheFirstScreen() throws Exception {
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene outage = new ElasticScene(broker, "outage", Map.of("x-queue-type", "elastic"));
                ElasticScene flood =
                        new ElasticScene(broker, "flood", Map.of("x-tenant-word", 1, "x-delivery-rate", "1/s"));
                ElasticScene hanging = new ElasticScene(broker, "hanging", Map.of());
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            channel.basicQos(10);
            channel.basicConsume(
                    "outage",
                    (tag, got) -> channel.basicReject(got.getEnvelope().getDeliveryTag(), true),
                    tag -> {});
            channel.basicConsume(
                    "flood", (tag, got) -> channel.basicAck(got.getEnvelope().getDeliveryTag(), false), tag -> {});
            outage.publish(
                    1, IntStream.range(0, 100).mapToObj(i -> "customer-" + i).toArray(String[]::new));
            flood.publish(2_000, "acme.import");
            flood.publish(1, "other.order");
            hanging.join("worker", 1);
            hanging.publish(1, "customer-13", "customer-14");
            play("incidents", broker);
        }
    }

    @Test
    void listsTheWorkersOfARing() throws Exception {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection first =
                            factory.newConnection("<img src=x onerror=window.hacked=1>\u202e" + "w".repeat(300));
                    Connection second = factory.newConnection("second")) {
                for (Connection worker : List.of(first, second)) {
                    Channel channel = worker.createChannel();
                    channel.exchangeDeclare("orders", "x-consistent-hash");
                    for (String queue : List.of("q1", "q2", "q3", "q4")) {
                        channel.queueDeclare(queue, true, false, false, Map.of("x-single-active-consumer", true));
                        channel.queueBind(queue, "orders", "1");
                        channel.basicConsume(queue, (tag, got) -> {}, tag -> {});
                    }
                }
                play("workers", broker);
            }
        }
    }

    @Test
    void explainsTermsByTouchAndByKeyboard() throws Exception {
        play("terms");
    }

    @Test
    void showsOneCountAndEachNoteOnceAndKeepsNamesWhole() throws Exception {
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene scene = new ElasticScene(broker, "orders", Map.of("x-tenant-word", 1));
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            channel.basicQos(3);
            scene.publish(1, "acme-corp.order-10001", "acme-corp.order-10002", "acme-corp.order-10003");
            scene.publish(5, "acme-corp.order-10001");
            channel.basicConsume("orders", false, Map.of("x-member-id", "mail-worker-0"), new DefaultConsumer(channel));
            play("queuePage", broker);
        }
    }

    @Test
    void showsAnyKindOfProblemWithTheSeverityThatTheBrokerGivesIt() throws Exception {
        play("severities");
    }

    @Test
    void derivedProblemsHaveTheSeveritiesOfTheBrokersTable() throws Exception {
        List<MatchResult> entries = Pattern.compile("(?m)^ +(\\w+): \"(\\w+)\",$")
                .matcher(Files.readString(SCRIPTS.resolve("states.js")))
                .results()
                .toList();
        assertThat(entries).isNotEmpty().allSatisfy(entry -> {
            ProblemKind kind = ProblemKind.valueOf(entry.group(1).toUpperCase(Locale.ROOT));
            assertThat(entry.group(2))
                    .as(kind.text())
                    .isEqualTo(kind.severity(true).text());
        });
    }

    @Test
    void escapesBidirectionalControlsAndKeepsPluginNamesWhole() throws Exception {
        play("directionalNames");
    }

    @Test
    void listsOverridesPausesAndPurgesTenants() throws Exception {
        try (JumpMq broker =
                        JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
                ElasticScene scene = new ElasticScene(broker, "orders", Map.of("x-tenant-word", 1))) {
            scene.publish(300, "acme.import");
            scene.publish(2, "<img src=x>\u202e.a", "__proto__.a", "long".repeat(50) + ".a", null);
            scene.join("worker", 1);
            play("tenants", broker);
        }
    }

    @Test
    void listsRunningDeliveriesWithTheirConnections() throws Exception {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection worker = factory.newConnection("<img src=x onerror=window.hacked=1>")) {
                Channel channel = worker.createChannel();
                channel.queueDeclare(
                        "orders", true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
                channel.queueBind("orders", "amq.fanout", "");
                channel.basicConsume("orders", false, Map.of("x-concurrency", 20), (tag, got) -> {}, tag -> {});
                for (int i = 0; i < 12; i++) {
                    channel.basicPublish("amq.fanout", "<b>acme.order-" + i, null, new byte[0]);
                }
                play("running", broker);
            }
        }
    }

    @Test
    void declaresQueuesByTypeAndSetsLimits() throws Exception {
        play("types");
    }

    @Test
    void showsAlarmsOnEveryPageAndANodesMemorySettingsAndLog() throws Exception {
        Settings settings =
                new Settings.Builder().set("", "default_pass", "secret").build();
        try (JumpMq broker = JumpMq.builder()
                .port(-1)
                .management(0)
                .messageMemory(1 << 20)
                .settings(settings)
                .recentLog(() -> List.of("the first line", "<b>the last</b>"))
                .start()) {
            play("alarms", broker);
        }
    }

    @Test
    void chartsIncludeTheTimeBeforeThePageWasOpened() throws Exception {
        play("history");
    }

    @Test
    void listsShowTheChosenColumnsWithTotals() throws Exception {
        play("columns");
    }

    @Test
    void noticesDisappearAfterAWhile() throws Exception {
        play("notices");
    }

    @Test
    void htmlInNamesIsShownAsText() throws Exception {
        play("hostile");
    }

    @Test
    void aNameWithReservedCharactersLeadsToItsOwnObject() throws Exception {
        play("reservedCharacters");
    }

    @Test
    void administersUsersPoliciesVirtualHostsAndDefinitions() throws Exception {
        play("administration");
    }

    @Test
    void managesVirtualHostsAndTopicPermissions() throws Exception {
        play("virtualHosts");
    }

    @Test
    void managesShovelsWithoutShowingPasswords() throws Exception {
        play("shovels");
    }

    @Test
    void noPageClipsLongNamesOnADesktopOrAPhone() throws Exception {
        String name = "com.example.fulfilment.warehouse_replenishment.OrderLineReservationRequested.v2";
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            ConnectionFactory factory = new ConnectionFactory();
            factory.setUri(broker.uri());
            try (Connection connection = factory.newConnection(name)) {
                Channel channel = connection.createChannel();
                channel.queueDeclare(name, true, false, false, Map.of("x-elastic", true));
                channel.basicConsume(name, false, Map.of("x-member-id", name), new DefaultConsumer(channel));
                play("layout", broker);
            }
        }
    }

    @Test
    @Tag("long")
    void staysQuickWithALargeRing() throws Exception {
        play("large");
    }

    @Test
    @Tag("long")
    void everyPageIsAccessibleInAllSizesAndColours() throws Exception {
        play("everywhere");
    }

    @Test
    void refreshesWhileThePageIsVisibleAndRefreshingIsOn() throws Exception {
        play("refresh");
    }

    @Test
    void worksWithTheKeyboardAlone() throws Exception {
        play("keyboard");
    }
}
