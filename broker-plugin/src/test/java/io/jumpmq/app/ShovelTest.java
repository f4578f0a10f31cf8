package io.jumpmq.app;

import static io.jumpmq.app.ShovelSite.PARAMETER;
import static io.jumpmq.app.ShovelSite.STATUS;
import static io.jumpmq.app.ShovelSite.numbers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.qpid.protonj2.client.Client;
import com.rabbitmq.qpid.protonj2.client.Connection;
import com.rabbitmq.qpid.protonj2.client.ConnectionOptions;
import com.rabbitmq.qpid.protonj2.client.Message;
import io.jumpmq.management.Api;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Shovels within one broker. Most tests run twice: with a shovel that uses the broker directly, and with one that
 * connects to its AMQP port.
 */
@Tag("slow")
class ShovelTest {
    private static final String A_TO_B = "'src-queue': 'a', 'dest-queue': 'b'";

    private JumpMq broker;
    private ShovelSite site;

    private static JumpMq.Builder builder() {
        return JumpMq.builder().host("127.0.0.1").port(0).management(0).threads(2);
    }

    @BeforeEach
    void start() throws Exception {
        start(builder());
        site.queue("a", Map.of());
    }

    private void start(JumpMq.Builder builder) throws Exception {
        broker = builder.start();
        site = new ShovelSite(broker.uri(), Api.of(broker));
    }

    @AfterEach
    void stop() {
        site.close();
        broker.close();
    }

    private void declare(boolean connects, String keys) {
        String uri = connects ? broker.uri() : "amqp://";
        ShovelSite.declare(site.api, uri, uri, keys);
    }

    private void awaitDeletion() {
        await().until(() -> site.api.get(PARAMETER).status() == 404);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShovelDeclaresItsQueueAndMovesMessagesInOrder(boolean connects) throws Exception {
        site.publish("", "a", 0, 200);
        declare(connects, A_TO_B + ", 'src-prefetch-count': 7, 'dest-queue-args': {'x-max-priority': 3}");
        site.awaitStatus("state", "running");
        site.publish("", "a", 200, 300);

        assertThat(site.take("b", 300)).isEqualTo(numbers(0, 300));
        assertThat(site.awaitStatus("forwarded", "300").path("pending").asInt(-1))
                .isZero();
        assertThat(site.api
                        .get("queues/%2F/b")
                        .json()
                        .at("/arguments/x-max-priority")
                        .asInt())
                .isEqualTo(3);
        site.api.delete(PARAMETER).expect(204);
        await().until(() -> site.channel.consumerCount("a") == 0);
        assertThat(site.channel.messageCount("a")).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShovelFromAnExchangeKeepsTheRoutingKeyAndAddsPropertiesAndHeaders(boolean connects) throws Exception {
        site.channel.queueBind("a", "amq.direct", "eu.order");
        declare(connects, """
            'src-exchange': 'amq.topic', 'src-exchange-key': 'eu.*', 'dest-exchange': 'amq.direct',
            'dest-publish-properties': {'app_id': 'shovel'}, 'dest-add-forward-headers': true,
            'dest-add-timestamp-header': true""");
        site.awaitStatus("state", "running");
        site.publish("amq.topic", "us.order", 0, 1);
        site.publish("amq.topic", "eu.order", 1, 2);

        GetResponse got = site.next("a");
        AMQP.BasicProperties properties = got.getProps();
        assertThat(List.of(got.getEnvelope().getRoutingKey(), properties.getMessageId(), properties.getAppId()))
                .containsExactly("eu.order", "1", "shovel");
        assertThat(properties.getHeaders()).containsOnlyKeys("x-shovelled", "x-shovelled-timestamp");
        assertThat(properties.getHeaders().get("x-shovelled").toString())
                .contains("shovel-name=s")
                .doesNotContain("guest");
        site.api.delete(PARAMETER).expect(204);
        await().until(() -> site.api.get("queues").json().size() == 1);
    }

    @Test
    void anExchangeSourceKeepsItsMessagesWhileTheShovelIsStoppedAndAcrossARestart(@TempDir Path data) throws Exception {
        stop();
        start(builder().dataDirectory(data));
        site.queue("full", Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
        String source = "'src-exchange': 'amq.topic', 'src-exchange-key': '#', ";
        declare(false, source + "'dest-queue': 'full'");
        site.awaitStatus("state", "running");
        site.publish("amq.topic", "k", 0, 20);

        stop();
        start(builder().dataDirectory(data));
        site.publish("amq.topic", "k", 20, 30);
        declare(false, source + "'dest-queue': 'b'");
        site.awaitStatus("forwarded", "30");
        assertThat(site.take("b", 30)).isEqualTo(numbers(0, 30));

        declare(false, "'src-queue': 'full', 'dest-queue': 'b'");
        await().untilAsserted(() -> assertThat(site.api.get("queues").json().findValuesAsText("name"))
                .containsExactlyInAnyOrder("full", "b"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShovelDeletesItselfAfterANumberOfMessagesOrTheInitialQueueLength(boolean connects) throws Exception {
        site.publish("", "a", 0, 50);
        declare(connects, A_TO_B + ", 'src-delete-after': 20");
        awaitDeletion();
        assertThat(site.take("b", 20)).isEqualTo(numbers(0, 20));
        site.awaitReady("a", 30);

        declare(connects, A_TO_B + ", 'src-delete-after': 'queue-length'");
        awaitDeletion();
        assertThat(site.take("b", 30)).isEqualTo(numbers(20, 50));
        declare(connects, A_TO_B + ", 'src-delete-after': 'queue-length'");
        awaitDeletion();
        site.awaitReady("b", 0);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aShovelForTheQueueLengthEndsIfItsBacklogIsPurgedOrDeleted(boolean connects, boolean deletes) throws Exception {
        site.queue("b", Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        site.publish("", "a", 0, 10);
        declare(connects, A_TO_B + ", 'src-delete-after': 'queue-length', 'src-prefetch-count': 1");
        site.awaitReady("a", 8);
        site.awaitStatus("state", "flow");

        if (deletes) {
            site.channel.queueDelete("a");
            if (connects) { // The shovel opens its source again only once the destination accepts a message.
                assertThat(site.take("b", 1)).containsExactly(0);
            }
        } else {
            site.channel.queuePurge("a");
            assertThat(site.take("b", 2)).containsExactly(0, 1);
        }

        awaitDeletion();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theStateFlowNamesTheFullQueue(boolean connects) throws Exception {
        site.queue("b", Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        site.publish("", "a", 0, 2);
        declare(connects, A_TO_B);
        assertThat(site.awaitStatus("reason", "queue 'b'").path("state").asText())
                .isEqualTo("flow");

        assertThat(site.take("b", 2)).containsExactly(0, 1);
        assertThat(site.awaitStatus("state", "running").has("reason")).isFalse();
    }

    @Test
    void aSourceIsNotEmptyWhileItsShovelHoldsMessages() throws Exception {
        site.queue("b", Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        site.publish("", "a", 0, 5);
        declare(false, A_TO_B);
        site.awaitReady("a", 0);

        site.api.delete("queues/%2F/a?if-empty=true").expect(400);

        assertThat(site.take("b", 5)).isEqualTo(numbers(0, 5));
        await().until(() -> site.api.delete("queues/%2F/a?if-empty=true").status() == 204);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnroutableMessageWaitsUnlessTheAckModeAllowsLoss(boolean connects) throws Exception {
        String keys = "'src-queue': 'a', 'dest-exchange': 'amq.direct', 'dest-exchange-key': 'k'";
        site.queue("b", Map.of());
        site.publish("", "a", 0, 5);
        declare(connects, keys + ", 'ack-mode': 'on-publish', 'src-delete-after': 2");
        awaitDeletion();

        declare(connects, keys);
        site.awaitStatus("reason", "no queue takes it");
        site.channel.queueBind("b", "amq.direct", "k");
        assertThat(site.take("b", 3)).isEqualTo(numbers(2, 5));
        site.awaitStatus("state", "running");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFullDestinationSlowsTheShovelAndLosesNothing(boolean connects) throws Exception {
        site.queue("b", Map.of("x-max-length", 10, "x-overflow", "reject-publish"));
        site.publish("", "a", 0, 30);
        declare(connects, A_TO_B);
        site.awaitStatus("state", "flow");

        List<Integer> taken = site.take("b", 30);
        assertThat(connects ? taken.stream().sorted().toList() : taken).isEqualTo(numbers(0, 30));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deduplicationDoesNotDiscardAMessageThatReturnsToItsQueue(boolean connects) throws Exception {
        site.queue("b", Map.of("x-deduplication-window", 60_000));
        site.publish("", "b", 0, 5);
        declare(connects, "'src-queue': 'b', 'dest-queue': 'b', 'src-delete-after': 'queue-length'");
        awaitDeletion();

        site.awaitReady("b", 5);
        assertThat(site.next("b").getProps().getHeaders()).containsOnlyKeys("x-copy-mark");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMissingPredeclaredQueueStopsTheShovelUntilItIsRestarted(boolean connects) throws Exception {
        site.publish("", "a", 0, 1);
        declare(connects, A_TO_B + ", 'dest-predeclared': true, 'reconnect-delay': 0");
        site.awaitStatus("reason", "no queue");
        site.queue("b", Map.of());
        site.api.delete(STATUS + "/restart").expect(204);
        assertThat(site.take("b", 1)).containsExactly(0);

        site.channel.queueDelete("a");
        site.awaitStatus("state", "terminated");
    }

    @Test
    void aShovelActsWithTheCurrentPermissionsOfItsDeclarer() throws Exception {
        site.api
                .put("users/ann", "{\"password\": \"secret\", \"tags\": \"policymaker\"}")
                .expect(201);
        broker.setPermissions("/", "ann", "b", "", "a");
        site.publish("", "a", 0, 1);
        ShovelSite.declare(site.api.as("ann", "secret"), "amqp://", "amqp://", A_TO_B);
        site.awaitStatus("reason", "access to exchange 'amq.default' in vhost '/' refused for user 'ann'");

        broker.setPermissions("/", "ann", "b", "amq.default", "a");
        site.awaitStatus("forwarded", "1");
        broker.setPermissions("/", "ann", "b", "amq.default", "");
        site.awaitStatus("reason", "access to queue 'a'");

        ShovelSite.declare(site.api, "amqp://ann:wrong@", "amqp://", A_TO_B);
        site.awaitStatus("reason", "the login was refused");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theKeyDestMandatoryDecidesWhetherAnUnroutableMessageWaits(boolean connects) throws Exception {
        String keys = "'src-queue': 'a', 'dest-exchange': 'amq.direct', 'dest-exchange-key': 'k'";
        site.publish("", "a", 0, 5);
        declare(connects, keys + ", 'dest-mandatory': false, 'src-delete-after': 2");
        awaitDeletion();
        site.awaitReady("a", 3);

        declare(connects, keys + ", 'dest-mandatory': true, 'ack-mode': 'on-publish'");
        site.awaitStatus("reason", "no queue takes it");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "'declared_by': 'setup', "})
    void anAdministratorsShovelIsUnrestrictedAndOutlivesTheAccount(String recorded) throws Exception {
        site.api.put("users/setup", "{\"password\": \"secret\", \"tags\": \"administrator\"}");
        String body =
                "{" + recorded + "'value': {'src-uri': '" + broker.uri() + "', 'dest-uri': 'amqp://', " + A_TO_B + "}}";
        site.api.as("setup", "secret").put(PARAMETER, body.replace('\'', '"')).expect(201);
        publishAsGuest();
        site.awaitStatus("forwarded", "1");

        site.api.delete("users/setup").expect(204);
        assertThat(site.api.get(PARAMETER).json().has("declared_by")).isFalse();
        site.publish("", "a", 1, 2);
        assertThat(site.next("b").getProps().getUserId()).isEqualTo("guest");
        assertThat(site.takeUpTo("b", 1)).contains(1);
    }

    private void publishAsGuest() throws Exception {
        site.channel.basicPublish(
                "", "a", new AMQP.BasicProperties.Builder().userId("guest").build(), new byte[] {'0'});
    }

    @Test
    void aRestrictedUserPassesOnAForeignUserIdOnlyWithUnchangedProperties() throws Exception {
        site.api.put("users/ann", "{\"password\": \"secret\", \"tags\": \"policymaker\"}");
        broker.setPermissions("/", "ann", ".*", ".*", ".*");
        Api ann = site.api.as("ann", "secret");
        publishAsGuest();
        ShovelSite.declare(ann, "amqp://", "amqp://", A_TO_B + ", 'dest-publish-properties': {'type': 'delete'}");
        site.awaitStatus("reason", "needs the tag impersonator");
        ShovelSite.declare(ann, "amqp://", "amqp://ann:secret@", A_TO_B);
        site.awaitStatus("reason", "needs the tag impersonator");
        site.awaitReady("b", 0);

        ShovelSite.declare(ann, "amqp://", "amqp://", A_TO_B);
        assertThat(site.next("b").getProps().getUserId()).isEqualTo("guest");
    }

    @ParameterizedTest
    @CsvSource({"elastic, k", "quorum, b"})
    void onlyAnElasticDestinationQueueGetsTheOriginalRoutingKey(String type, String key) throws Exception {
        site.queue("b", Map.of("x-queue-type", type));
        site.channel.queueBind("a", "amq.fanout", "");
        site.publish("amq.fanout", "k", 0, 1);
        declare(false, A_TO_B);
        assertThat(site.next("b").getEnvelope().getRoutingKey()).isEqualTo(key);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStoredMessageWithoutTheFieldDurableStaysPersistent(boolean connects) throws Exception {
        site.queue("b", Map.of());
        ConnectionOptions login = new ConnectionOptions().user("guest").password("guest");
        try (Client client = Client.create();
                Connection connection = client.connect("127.0.0.1", broker.port(), login)) {
            connection.openSender("/queues/a").send(Message.create(new byte[1])).awaitAccepted();
        }
        ShovelSite.declare(
                site.api,
                "amqp://",
                connects ? broker.uri() : "amqp://",
                A_TO_B + ", 'dest-add-forward-headers': " + !connects);
        assertThat(site.next("b").getProps().getDeliveryMode()).isEqualTo(2);
    }

    @Test
    void deletingAVirtualHostStopsItsShovel() throws Exception {
        site.api.put("vhosts/other", "{}").expect(201);
        site.api.put("parameters/shovel/other/s", """
            {"value": {"src-uri": "amqp://", "src-queue": "a", "dest-uri": "amqp://", "dest-queue": "b"}}""").expect(201);
        await().until(() -> site.channel.consumerCount("a") == 1);
        site.api.delete("vhosts/other").expect(204);
        await().until(() -> site.channel.consumerCount("a") == 0);
    }

    @Test
    void anImportedShovelRunsAlsoAfterARestart(@TempDir Path folder) throws Exception {
        declare(false, A_TO_B);
        byte[] definitions = site.api.get("definitions").response().body();
        stop();
        start(builder().dataDirectory(folder).definitions(definitions));
        site.awaitStatus("state", "running");
        site.publish("", "a", 0, 500);
        stop();

        start(builder().dataDirectory(folder));
        assertThat(site.take("b", 500)).isEqualTo(numbers(0, 500));
        site.awaitReady("b", 0);
    }
}
