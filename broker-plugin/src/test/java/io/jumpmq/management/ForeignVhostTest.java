package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import io.jumpmq.store.StoreSettings;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * No route tells a user anything about the contents of another virtual host. The user requests every route of the route
 * table while the virtual host {@code foreign} is empty, and again while it is busy, and must get the same answers.
 */
@Tag("slow")
class ForeignVhostTest {
    private static final String OWN = "own";
    private static final String FOREIGN = "foreign";
    private static final int OWN_MESSAGES = 5;
    private static final int FOREIGN_MESSAGES = 700;
    private static final Pattern VARIABLE = Pattern.compile("\\{(\\w+)}");

    /** Asks for the two newest samples of each history. */
    private static final String QUERY = "?lengths_age=9&lengths_incr=5&msg_rates_age=9&msg_rates_incr=5&recent&key=k";

    /** The fields that change with time alone. */
    private static final Pattern TIMES = Pattern.compile("\"(timestamp|idle_since|\\w*seconds)\":[^,}]+,?");

    /** The objects of a virtual host. The queue, the ring and the policy are all named after it. */
    private static final String OBJECTS = """
            {"queues": [{"vhost": "V", "name": "V", "durable": true, "arguments": {"x-queue-type": "elastic"}},
                        {"vhost": "V", "name": "V-quorum", "durable": true, "arguments": {"x-queue-type": "quorum"}}],
             "exchanges": [{"vhost": "V", "name": "V", "type": "x-consistent-hash", "durable": true}],
             "bindings": [{"vhost": "V", "source": "V", "destination": "V", "destination_type": "queue", "routing_key": "1"}],
             "policies": [{"vhost": "V", "name": "V", "pattern": "^$", "definition": {"max-length": 1}}]}""";

    private final List<JumpMq> nodes = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();
    private Api admin;
    private Api user;

    @AfterEach
    void stop() {
        connections.forEach(Connection::abort);
        nodes.forEach(JumpMq::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void everyRouteAnswersAlikeBesideAnIdleAndABusyVirtualHost(int count, @TempDir Path folder) throws Exception {
        start(count, folder);
        fillOwnVhost();
        Map<String, String> besideIdle = answers("unknown");

        fillForeignVhost();
        Map<String, String> besideBusy = answers(foreignConnection());

        SoftAssertions.assertSoftly(softly -> besideBusy.forEach((request, answer) -> {
            softly.assertThat(answer).as(request).isEqualTo(besideIdle.get(request));
            if (!request.contains(FOREIGN)) {
                softly.assertThat(answer).as(request).doesNotContain(FOREIGN);
            }
        }));
        assertThat(besideBusy.values())
                .filteredOn(answer -> answer.startsWith("200"))
                .hasSizeGreaterThan(100);
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void aDamagedMessageIsListedOnlyForUsersOfItsVirtualHost(@TempDir Path folder) throws Exception {
        start(1, folder);
        try (Connection connection = connect(nodes.get(0), FOREIGN, FOREIGN)) {
            Channel channel = connection.createChannel();
            channel.queueDeclare(FOREIGN, true, false, false, null);
            channel.confirmSelect();
            for (int i = 0; i < 100; i++) {
                channel.basicPublish(
                        "",
                        FOREIGN,
                        MessageProperties.PERSISTENT_BASIC,
                        Arrays.copyOf(("job-" + i + ";").getBytes(ISO_8859_1), 100_000));
            }
            channel.waitForConfirmsOrDie();
        }
        nodes.remove(0).close();
        damage(folder.resolve("messages"), "job-7;");
        nodes.add(single(folder));
        connect(nodes.get(0), FOREIGN, FOREIGN)
                .createChannel()
                .basicConsume(FOREIGN, true, (tag, delivery) -> {}, tag -> {});

        Api api = Api.of(nodes.get(0));
        String check = "health/checks/damaged-messages";
        await().untilAsserted(
                        () -> assertThat(api.as(FOREIGN, "p").get(check).text()).contains(FOREIGN));
        JsonNode hidden = api.as(OWN, "p").get(check).expect(503).json();
        assertThat(hidden.path("messages")).isEmpty();
        assertThat(hidden.path("count").asInt(-1)).isZero();
    }

    /** Overwrites this text in the directory's files. */
    private static void damage(Path directory, String text) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.writeString(
                        file, Files.readString(file, ISO_8859_1).replace(text, "?".repeat(text.length())), ISO_8859_1);
            }
        }
    }

    /** A node with small segments, because a start does not read a full segment, and so does not refuse its damage. */
    private static JumpMq single(Path folder) {
        StoreSettings store = new StoreSettings(4 << 20, Duration.ZERO, 0, 64 << 20, StoreSettings.OnDamage.QUARANTINE);
        return JumpMq.builder()
                .port(0)
                .management(0)
                .dataDirectory(folder)
                .store(store)
                .start();
    }

    private void start(int count, Path folder) throws Exception {
        if (count == 1) {
            nodes.add(single(folder));
        } else {
            nodes.addAll(EmbeddedCluster.start(count, folder, Map.of("cluster.secret_file", folder + "/secret")));
        }
        admin = Api.of(nodes.get(0));
        user = admin.as(OWN, "p");
        for (String name : List.of(OWN, FOREIGN)) {
            admin.put("vhosts/" + name, "{}").expect(201);
            admin.put("users/" + name, "{\"password\":\"p\",\"tags\":\"management,policymaker\"}")
                    .expect(201);
            permit(name, name);
        }
    }

    private void permit(String vhost, String name) {
        admin.put("permissions/" + vhost + "/" + name, "{\"configure\":\".*\",\"write\":\".*\",\"read\":\".*\"}")
                .expect(201);
    }

    private Connection connect(JumpMq node, String name, String vhost) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri("amqp://" + name + ":p@127.0.0.1:" + node.port() + "/" + vhost);
        factory.setAutomaticRecoveryEnabled(false);
        Connection connection = factory.newConnection();
        connections.add(connection);
        return connection;
    }

    private static void publish(Channel channel, String exchange, String key, int count) throws Exception {
        channel.confirmSelect();
        for (int i = 0; i < count; i++) {
            channel.basicPublish(exchange, key, null, new byte[1]);
        }
        channel.waitForConfirmsOrDie();
    }

    /** Publishes at the last node, and waits until the user's overview has those messages and its rates are 0 again. */
    private void fillOwnVhost() throws Exception {
        admin.post("definitions", OBJECTS.replace("V", OWN)).expect(204);
        try (Connection connection = connect(nodes.get(nodes.size() - 1), OWN, OWN)) {
            publish(connection.createChannel(), "", OWN + "-quorum", OWN_MESSAGES);
        }
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            JsonNode overview = user.get("overview" + QUERY).json();
            for (String number : List.of("/queue_totals/messages", "/message_stats/publish")) {
                assertThat(overview.at(number).asInt()).as(number).isEqualTo(OWN_MESSAGES);
                assertThat(overview.at(number + "_details").findValues("sample"))
                        .extracting(JsonNode::asInt)
                        .containsExactly(OWN_MESSAGES, OWN_MESSAGES);
            }
            assertThat(user.get("vhosts/" + OWN).json().findValues("rate")).allMatch(rate -> rate.asDouble() == 0);
        });
    }

    /** Adds objects, problems and traffic, and a connection of the user, who then loses access to the virtual host. */
    private void fillForeignVhost() throws Exception {
        admin.post("definitions", OBJECTS.replace("V", FOREIGN)).expect(204);
        admin.put("vhost-limits/foreign/max-queues", "{\"value\":9}").expect(204);
        admin.put("operator-policies/foreign/foreign", "{\"pattern\":\"^$\",\"definition\":{\"max-length\":1}}")
                .expect(201);
        admin.put("parameters/shovel/foreign/foreign", """
                {"value": {"src-uri": "amqp:///foreign", "src-queue": "foreign-source",
                           "dest-uri": "amqp:///foreign", "dest-queue": "foreign"}}""").expect(201);
        permit(FOREIGN, OWN);
        connect(nodes.get(0), OWN, FOREIGN).createChannel();
        admin.delete("permissions/foreign/own").expect(204);
        for (JumpMq node : nodes) {
            Channel channel = connect(node, FOREIGN, FOREIGN).createChannel();
            channel.basicQos(1);
            channel.basicConsume(FOREIGN, false, (tag, delivery) -> {}, tag -> {});
            publish(channel, FOREIGN, "k", FOREIGN_MESSAGES);
            publish(channel, "amq.direct", "unroutable", 1);
        }
        admin.as(FOREIGN, "p")
                .post("queues/foreign/foreign/keys/pause", "{\"key\":\"k\"}")
                .expect(204);
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(admin.get("overview" + QUERY)
                                .json()
                                .at("/queue_totals/messages_details/samples/0/sample")
                                .asInt())
                        .isEqualTo(OWN_MESSAGES + FOREIGN_MESSAGES * nodes.size()));
        assertThat(admin.get("problems").text()).contains(FOREIGN);
    }

    private String foreignConnection() {
        return admin.get("connections/username/" + FOREIGN)
                .json()
                .get(0)
                .path("name")
                .asText();
    }

    /**
     * The user's answers, by route and virtual host. Every route is requested with the foreign names, and each route that
     * changes nothing also with the user's own.
     */
    private Map<String, String> answers(String connection) throws Exception {
        Map<String, String> answers = new LinkedHashMap<>();
        List<String> changing = ChangingRoutes.all();
        for (String route : ChangingRoutes.table().all()) {
            boolean changes = changing.contains(route) || route.contains("aliveness-test"); // That test publishes.
            for (String vhost : changes ? List.of(FOREIGN) : List.of(OWN, FOREIGN)) {
                String[] words = route.split(" /api/", -1);
                String path = VARIABLE.matcher(words[1])
                        .replaceAll(variable -> Api.encoded(value(words[1], variable.group(1), vhost, connection)));
                Api.Answer answer = user.ask(words[0], path + QUERY, words[0].startsWith("P") ? "{}" : null);
                answers.put(route + " for " + vhost, answer.status() + " " + withoutTimes(answer.text()));
            }
        }
        return answers;
    }

    private static String value(String route, String variable, String vhost, String connection) {
        if (vhost.equals(FOREIGN) && route.startsWith("connections/{name}")) {
            return connection;
        } else if (vhost.equals(FOREIGN) && route.equals("channels/{name}")) {
            return connection + " (1)";
        }
        return switch (variable) {
            case "component" -> "shovel";
            case "epoch", "position" -> "1";
            default -> route.startsWith("queues/quorum/") && variable.equals("name") ? vhost + "-quorum" : vhost;
        };
    }

    private static String withoutTimes(String answer) {
        return TIMES.matcher(answer).replaceAll("");
    }
}
