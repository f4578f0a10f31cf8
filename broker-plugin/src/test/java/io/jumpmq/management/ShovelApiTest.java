package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.security.LoginGuard;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Declaring, listing and exporting shovels. Their URIs lead only to the test's own broker. */
@Tag("slow")
class ShovelApiTest {
    private static final String SECRET = "hunter2";
    private static final String SHOVEL = "parameters/shovel/%2F/s";
    private static final String STATUS = "shovels/vhost/%2F/s";

    private final List<String> log = new CopyOnWriteArrayList<>();
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Level levelBefore = root.getLevel();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            log.add(event.getFormattedMessage());
        }
    };

    private JumpMq broker;
    private Api admin;

    private static JumpMq.Builder builder() {
        return JumpMq.builder().host("127.0.0.1").port(0).management(0);
    }

    @BeforeEach
    void start() {
        appender.start();
        root.addAppender(appender);
        root.setLevel(Level.INFO);
        broker = builder().start();
        admin = Api.of(broker);
        admin.put("vhosts/other", "{}").expect(201);
    }

    @AfterEach
    void stop() {
        broker.close();
        root.detachAppender(appender);
        root.setLevel(levelBefore);
        assertThat(log).noneMatch(line -> line.contains(SECRET));
    }

    /** A user who is named after their tags, with all permissions in the default virtual host. */
    private Api user(String tags) {
        String name = tags.replace(',', '-');
        admin.put("users/" + name, "{\"password\":\"" + SECRET + "\",\"tags\":\"" + tags + "\"}");
        admin.put("permissions/%2F/" + name, "{\"configure\":\".*\",\"write\":\".*\",\"read\":\".*\"}");
        return admin.as(name, SECRET);
    }

    private static String value(String sourceUri) {
        return "{\"src-uri\":\"" + sourceUri
                + "\",\"src-queue\":\"a\",\"dest-uri\":[\"amqp://\"],\"dest-queue\":\"b\"}";
    }

    private static String body(String sourceUri) {
        return "{\"value\":" + value(sourceUri) + "}";
    }

    private String uriWithPassword() {
        return "amqp://policymaker:" + SECRET + "@127.0.0.1:" + broker.port();
    }

    private CommandLineRun ctl(String... arguments) {
        return CommandLineRun.of(Stream.concat(
                        Stream.of("ctl", "--uri", "http://127.0.0.1:" + broker.managementPort()), Stream.of(arguments))
                .toArray(String[]::new));
    }

    @Test
    void aShovelIsBlockedWhileItsSourceQueueIsPaused() {
        admin.put(SHOVEL, body("amqp://")).expect(201);
        await().until(() -> admin.get(STATUS).json().path("state").asText().equals("running"));

        admin.put("queues/%2F/a/pause", "{}").expect(204);
        JsonNode status = admin.get("shovels").json().get(0);
        assertThat(status.path("state").asText()).isEqualTo("blocked");
        assertThat(status.path("reason").asText()).contains("queue 'a'", "is paused");

        admin.put("queues/%2F/a/resume", "{}").expect(204);
        assertThat(admin.get(STATUS).json().path("state").asText()).isEqualTo("running");
    }

    @Test
    void aPolicymakerDeclaresReadsAndDeletesAShovel() {
        Api policymaker = user("policymaker");
        policymaker.put(SHOVEL, body("amqp://")).expect(201);
        policymaker.put(SHOVEL, body(uriWithPassword())).expect(204);
        JsonNode parameter = policymaker.get(SHOVEL).expect(200).json();
        assertThat(parameter.path("value")).isEqualTo(Api.json(value(uriWithPassword())));
        assertThat(parameter.path("declared_by").asText()).isEqualTo("policymaker");
        assertThat(policymaker.get("parameters/shovel").json()).containsExactly(parameter);

        policymaker.delete(SHOVEL).expect(204);
        policymaker.delete(SHOVEL).expect(404);
        assertThat(log)
                .anyMatch(line -> line.matches("user 'policymaker' .*PUT /api/" + SHOVEL + " .*-> 201"))
                .anyMatch(line -> line.matches("user 'policymaker' .*DELETE /api/" + SHOVEL + " -> 204"));
    }

    @Test
    void eachShovelRouteRequiresTheRightUserTag() {
        admin.put(SHOVEL, body("amqp://")).expect(201);
        Api monitor = user("monitoring");
        monitor.put(SHOVEL, body("amqp://")).expect(401);
        monitor.get(SHOVEL).expect(401);
        monitor.delete(SHOVEL).expect(401);
        Api policymaker = user("policymaker");
        Api plain = user("management");
        for (Api other : List.of(policymaker, plain)) {
            other.put("parameters/vhost-limits/%2F/limits", "{\"value\":{}}").expect(401);
            other.get("shovels").expect(401);
            other.get(STATUS).expect(401);
        }
        for (Api other : List.of(monitor, plain)) {
            other.delete(STATUS + "/restart").expect(401);
            other.delete(STATUS).expect(401);
        }
        assertThat(monitor.get("shovels").json().findValuesAsText("permitted")).containsExactly("false");
        assertThat(admin.get("shovels").json().findValuesAsText("permitted")).containsExactly("true");
        policymaker.delete(STATUS + "/restart").expect(204);
        policymaker.delete(STATUS).expect(204);
        monitor.get(STATUS).expect(404);
        policymaker.delete(STATUS + "/restart").expect(404);
        policymaker.delete(STATUS).expect(204);
        monitor.get("shovels/missing").expect(404);
    }

    @Test
    void monitoringShowsTheStatusOfOtherVirtualHostsButNotTheirDefinitions() {
        Api user = user("policymaker,monitoring");
        admin.put("parameters/shovel/other/s", body("amqp://")).expect(201);
        assertThat(user.get("shovels/other").json().findValuesAsText("permitted"))
                .containsExactly("false");
        assertThat(user.get("shovels/vhost/other/s").expect(200).json().has("value"))
                .isFalse();
        assertThat(user.get("shovels/%2F").json()).isEmpty();
        assertThat(user.get("parameters").json()).isEmpty();
        user.get("parameters/shovel/other/s").expect(401);
        user.put("parameters/shovel/other/s", body("amqp://")).expect(401);
        user.delete("parameters/shovel/other/s").expect(401);
        user.delete("shovels/vhost/other/s").expect(401);
        user.delete("shovels/vhost/other/s/restart").expect(401);
    }

    @Test
    void aPolicymakerGainsNoRightsThroughAShovel(@TempDir Path folder) {
        Api policymaker = user("policymaker");
        String withFile = "amqps://127.0.0.1:" + broker.port() + "?cacertfile=" + folder.resolve("ca.pem");
        assertThat(policymaker.put(SHOVEL, body(withFile)).expect(400).text()).contains("only an administrator");
        assertThat(policymaker.put(SHOVEL, body("amqp:///other")).expect(400).text())
                .contains("may not connect to vhost");
        assertThat(policymaker.put(SHOVEL, body("amqp://guest@")).expect(400).text())
                .contains("names another user");
        for (String asGuest : List.of("amqp://guest:guest@", "amqp://127.0.0.1:" + broker.port())) {
            assertThat(policymaker.put(SHOVEL, body(asGuest)).expect(400).text())
                    .contains("other than the default");
        }
        policymaker
                .put(SHOVEL, "{\"declared_by\":\"\",\"value\":" + value("amqp://") + "}")
                .expect(201);
        assertThat(admin.get(SHOVEL).json().path("declared_by").asText()).isEqualTo("policymaker");
        admin.put(SHOVEL, body(withFile)).expect(204);
    }

    @Test
    void statusErrorsAndReportsContainNoPassword() {
        user("policymaker").put(SHOVEL, body(uriWithPassword())).expect(201);
        JsonNode status = admin.get(STATUS).expect(200).json();
        assertThat(status.path("src_uri").asText()).isEqualTo("amqp://127.0.0.1:" + broker.port());
        assertThat(status.path("value").path("src-uri")).isEqualTo(status.path("src_uri"));
        CommandLineRun malformed =
                ctl("set_parameter", "shovel", "t", value(uriWithPassword()).substring(1));
        assertThat(List.of(
                        status.toString(),
                        admin.get("shovels").expect(200).text(),
                        admin.put(SHOVEL, body(uriWithPassword() + "/a/b"))
                                .expect(400)
                                .text(),
                        admin.put(SHOVEL, "{\"value\":\"" + uriWithPassword() + "\"}")
                                .expect(400)
                                .text(),
                        ctl("set_parameter", "shovel", "t", value(uriWithPassword()))
                                .out(),
                        malformed.out() + malformed.err(),
                        ctl("report").out()))
                .allSatisfy(text -> assertThat(text).isNotEmpty().doesNotContain(SECRET));
    }

    @Test
    void theCtlVerbsManageShovelsAsTheNodesOperator() {
        admin.delete("permissions/other/guest").expect(204);
        assertThat(ctl("-p", "other", "set_parameter", "shovel", "s", value("amqp:///other"))
                        .code())
                .isZero();
        assertThat(ctl("-p", "other", "list_parameters").out()).contains("shovel\ts\t" + value("amqp:///other"));
        assertThat(ctl("list_parameters").out()).doesNotContain("shovel");
        JsonNode row = Api.json(ctl("-p", "other", "shovel_status", "--formatter", "json")
                        .out())
                .get(0);
        assertThat(row.path("source").asText()).isEqualTo("amqp:///other");
        assertThat(row.path("destination_queue").asText()).isEqualTo("b");
        assertThat(ctl("-p", "other", "restart_shovel", "s").code()).isZero();
        assertThat(ctl("-p", "other", "delete_shovel", "s").code()).isZero();
        assertThat(ctl("-p", "other", "delete_shovel", "s").code()).isEqualTo(69);
        assertThat(ctl("-p", "other", "restart_shovel", "s").code()).isEqualTo(69);

        assertThat(ctl("set_parameter", "shovel", "s", "{}").err()).contains("Validation failed");
        assertThat(ctl("set_parameter", "shovel", "s", value("amqp://")).code()).isZero();
        assertThat(ctl("clear_parameter", "shovel", "s").code()).isZero();
        assertThat(ctl("clear_parameter", "shovel", "s").err()).contains("Parameter does not exist");
    }

    @Test
    void anExportKeepsAShovelAndItsDeclarerAndSoDoesARestart(@TempDir Path folder) {
        user("policymaker").put(SHOVEL, body("amqp://")).expect(201);
        JsonNode parameter = admin.get(SHOVEL).json();
        byte[] export = admin.get("definitions").text().getBytes(UTF_8);
        builder().dataDirectory(folder).definitions(export).start().close();
        try (JumpMq restarted = builder().dataDirectory(folder).start()) {
            assertThat(Api.of(restarted).get(SHOVEL).expect(200).json()).isEqualTo(parameter);
        }
        admin.post("definitions/other", admin.get("definitions/%2F").text()).expect(204);
        assertThat(admin.get("parameters/shovel/other/s").json().path("value")).isEqualTo(parameter.path("value"));
    }

    /** A definition with apostrophes for quotation marks. Both ends are local unless the keys say otherwise. */
    private static String definition(String keys) {
        String uris = (keys.contains("src-uri") ? "" : "'src-uri': 'amqp://', ")
                + (keys.contains("dest-uri") ? "" : "'dest-uri': 'amqp://', ");
        return ("{'component': 'shovel', 'vhost': '/', 'name': 's', 'value': {" + uris + keys + "}}")
                .replace('\'', '"');
    }

    private JsonNode importing(String origin, String keys) {
        String file = "{" + origin.replace('\'', '"') + "\"parameters\": [" + definition(keys) + "]}";
        return admin.post("definitions?report=true", file).expect(200).json();
    }

    @Test
    void refusedLoginsOfShovelsLockOutNeitherTheUserNorOtherShovels() {
        Api owner = user("management");
        for (int i = 0; i <= LoginGuard.MAX_FAILURES; i++) {
            admin.put(SHOVEL + i, body("amqp://management:old@")).expect(201);
        }
        await().until(() -> admin.get("shovels").json().findValues("reason").size() > LoginGuard.MAX_FAILURES);
        owner.get("whoami").expect(200);
        admin.put(SHOVEL, body("amqp://management:" + SECRET + "@")).expect(201);
        await().until(() -> admin.get(STATUS).json().path("state").asText().equals("running"));
    }

    @Test
    void wrongPasswordsInDeclarationsCountForTheDeclarer() {
        Api owner = user("management");
        Api policymaker = user("policymaker");
        for (int i = 0; i < LoginGuard.MAX_FAILURES; i++) {
            policymaker.put(SHOVEL, body("amqp://management:old@")).expect(i == 0 ? 201 : 204);
        }
        policymaker.put(SHOVEL, body("amqp://management:" + SECRET + "@")).expect(429);
        owner.get("whoami").expect(200);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        'dest-queue-args': {'x-message-ttl': '1000'}                        | dest-queue-args: invalid arg 'x-message-ttl'
        'dest-queue-args': {'x-queue-type': 'quorum', 'x-max-priority': 3}  | dest-queue-args: invalid arg 'x-max-priority'
        'src-queue-args': {'x-deduplication-window': 'long'}                | src-queue-args: invalid arg 'x-deduplication-window'
        'src-uri': 'REMOTE', 'src-queue-args': {'x-max-length': -1}         | src-queue-args: invalid arg 'x-max-length'
        'src-consumer-args': {'x-priority': 'high'}                         | src-consumer-args: invalid arg 'x-priority'
        """)
    void invalidArgumentsAreRefusedUnlessJumpMqHasExportedThem(String arguments, String reason) {
        String keys = "'src-queue': 'a', 'dest-queue': 'b', " + arguments.replace("REMOTE", uriWithPassword());
        assertThat(admin.put(SHOVEL, definition(keys)).expect(400).text()).contains(reason);
        assertThat(importing("", keys).path("skipped").toString()).contains(reason);
        assertThat(importing("'product_name': 'JumpMQ', ", keys)
                        .path("warnings")
                        .toString())
                .contains(reason);
        admin.get(SHOVEL).expect(200);
    }

    @Test
    void anotherBrokerMayHaveOtherQueueTypes() {
        String stream = "'dest-queue-args': {'x-queue-type': 'stream', 'x-max-age': '1D'}";
        String keys = "'src-queue': 'a', 'dest-queue': 'b', " + stream;
        admin.put(SHOVEL, definition(keys)).expect(400);
        admin.put(SHOVEL, definition(keys + ", 'dest-uri': '" + uriWithPassword() + "'"))
                .expect(201);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        'rabbit_version': '4.2.5',                           | 'dest-exchange': 'e'                         | true
        'rabbit_version': '4.2.5',                           | 'dest-queue': 'b'                            | false
        'rabbit_version': '4.2.5',                           | 'dest-exchange': 'e', 'ack-mode': 'no-ack'   | false
        'rabbit_version': '4.2.5',                           | 'dest-exchange': 'e', 'dest-mandatory': true | false
        'rabbit_version': '4.2.5', 'product_name': 'JumpMQ', | 'dest-exchange': 'e'                         | false
        'users': [],                                         | 'dest-exchange': 'e'                         | false
        """)
    void onlyRabbitMqsExportMakesAShovelDiscardUnroutableMessages(String origin, String keys, boolean isSet) {
        JsonNode report = importing(origin, "'src-queue': 'a', " + keys);
        assertThat(report.path("warnings").toString().contains("dest-mandatory is set to false"))
                .isEqualTo(isSet);
        assertThat(admin.get(SHOVEL)
                        .json()
                        .at("/value/dest-mandatory")
                        .toString()
                        .equals("false"))
                .isEqualTo(isSet);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        'src-queue': 'a'                                                                           | true
        'src-queue': 'a', 'src-delete-after': 5                                                    | false
        'src-queue': 'a', 'dest-queue': 'b'                                                        | false
        'src-queue': 'a', 'dest-exchange': '', 'dest-exchange-key': 'a'                            | true
        'src-queue': 'a', 'dest-exchange': 'amq.fanout'                                            | true
        'src-queue': 'a', 'dest-exchange': 'amq.fanout', 'dest-exchange-key': 'a.b'                | true
        'src-queue': 'a', 'dest-exchange': 'amq.fanout', 'dest-exchange-key': 'b.b'                | false
        'src-queue': 'a', 'dest-exchange': 'amq.fanout', 'dest-uri': 'amqp:///other'               | false
        'src-exchange': 'amq.topic', 'src-exchange-key': 'k', 'dest-exchange': 'amq.fanout'        | true
        'src-exchange': 'amq.topic', 'src-exchange-key': 'k', 'dest-exchange-key': 'other'         | false
        'src-exchange': 'amq.topic', 'src-exchange-key': 'k', 'dest-exchange': 'amq.direct'        | false
        """)
    void aShovelThatFeedsItsOwnSourceGetsAWarning(String keys, boolean warns) {
        String warning = "leads back to its source";
        admin.put("queues/%2F/a", "{}").expect(201);
        admin.post("bindings/%2F/e/amq.fanout/e/amq.topic", "{}").expect(201);
        admin.post("bindings/%2F/e/amq.topic/q/a", "{\"routing_key\": \"a.*\"}").expect(201);
        admin.put(SHOVEL, definition(keys)).expect(201);
        assertThat(log.toString().contains(warning)).isEqualTo(warns);
        assertThat(importing("", keys).path("warnings").toString().contains(warning))
                .isEqualTo(warns);
    }

    @Test
    void aLocalStreamAsDestinationIsRefusedWithTheAlternative() {
        String keys = "'src-queue': 'a', 'dest-queue': 'b', 'dest-queue-args': {'x-queue-type': 'stream'}";
        assertThat(admin.put(SHOVEL, definition(keys)).expect(400).text())
                .contains("dest-queue-args: streams are not supported", "use a quorum queue");
    }

    @Test
    void aShovelThatCannotRunIsReportedAndDoesNotStopAStart() {
        String file = """
            {"vhosts": [{"name": "/"}], "parameters": [
              {"component": "shovel", "vhost": "/", "name": "good", "value": VALUE},
              {"component": "shovel", "vhost": "/", "name": "amqp10", "value": {"src-protocol": "amqp10"}},
              {"component": "shovel", "vhost": "missing", "name": "lost", "value": VALUE},
              {"component": "shovel", "vhost": "/", "name": "", "value": VALUE},
              {"component": "shovel", "vhost": "/", "name": "text", "value": "hunter2"}]}
            """.replace("VALUE", value("amqp://"));
        try (JumpMq started = builder().definitions(file.getBytes(UTF_8)).start()) {
            assertThat(Api.of(started).get("shovels").json().findValuesAsText("name"))
                    .containsExactly("good");
        }
        assertThat(log).anyMatch(line -> line.contains("'amqp10'") && line.contains("AMQP 1.0 shovels are not"));
        assertThat(admin.post("definitions", file).expect(200).json().path("skipped"))
                .hasSize(4);
    }
}
