package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.api.rings.document.RingWorkers;
import io.jumpmq.management.api.rings.document.RingWorkers.Worker;
import io.jumpmq.management.http.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The workers of a ring with the queues q1 to q4, which have a single active consumer. */
@Tag("slow")
class RingWorkersTest extends BrokerScene {
    private static final List<String> QUEUES = List.of("q1", "q2", "q3", "q4");

    private final List<Connection> connections = new ArrayList<>();
    private String vhost = "/";
    private String ring = "orders";

    @AfterEach
    void disconnect() {
        connections.forEach(Connection::abort);
    }

    private Channel connect(String user, String name) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setVirtualHost(vhost);
        factory.setUsername(user);
        factory.setAutomaticRecoveryEnabled(false);
        Connection connection = factory.newConnection(name);
        connections.add(connection);
        return connection.createChannel();
    }

    private void declare(Map<String, Object> arguments) throws Exception {
        Channel channel = connect("guest", "publisher");
        channel.exchangeDeclare(ring, "x-consistent-hash", true, false, arguments);
        for (String queue : QUEUES) {
            channel.queueDeclare(queue, true, false, false, Map.of("x-single-active-consumer", true));
            channel.queueBind(queue, ring, "1");
        }
    }

    private static void subscribe(Channel worker, int priority, List<String> queues) throws Exception {
        for (String queue : queues) {
            worker.basicConsume(queue, false, Map.of("x-priority", priority), (tag, delivery) -> {}, tag -> {});
        }
    }

    private void startTwoWorkers() throws Exception {
        subscribe(connect("guest", "first"), 0, QUEUES);
        subscribe(connect("guest", "second"), 0, QUEUES);
    }

    private String path(String kind) {
        return kind + "/" + Api.encoded(vhost) + "/" + Api.encoded(ring);
    }

    private RingWorkers workers(Api user) {
        JsonNode workers = user.get(path("rings")).expect(200).json().path("workers");
        return Json.recordOf(workers, RingWorkers.class);
    }

    /** Lets a shell split the note's command into words, runs it, and waits for its effect. Returns its warnings. */
    private String followTheNote() throws Exception {
        String command = workers(api).note().command();
        Process shell = new ProcessBuilder("bash", "-c", "jumpmq() { printf '%s\\0' \"$@\"; }; " + command).start();
        String[] words = new String(shell.getInputStream().readAllBytes(), UTF_8).split("\0", -1);
        CommandLineRun run = CommandLineRun.of(Stream.concat(
                        Stream.of(words).limit(words.length - 1L),
                        Stream.of("--uri", api.base().toString()))
                .toArray(String[]::new));
        assertThat(run.code()).as("%s: %s", command, run.err()).isZero();
        await().untilAsserted(() ->
                assertThat(workers(api).connections()).extracting(Worker::share).containsExactly(0.5, 0.5));
        assertThat(workers(api).note()).isNull();
        assertThat(get(path("rings")).path("ignored_settings")).isEmpty();
        return run.err();
    }

    private void setPolicy(String name, String pattern, String rest) {
        api.put("policies/%2F/" + name, json("{'pattern':'" + pattern + "'," + rest + "}"))
                .expect(201);
    }

    @Test
    void theCommandListsTheWorkersAndNotesThatOneHasAllQueues() throws Exception {
        declare(Map.of());
        startTwoWorkers();
        subscribe(connect("guest", null), 0, List.of("q4"));
        subscribe(connect("guest", "line\nbreak\033[2J"), 0, List.of("q1", "q2"));

        assertThat(run("ring show orders"))
                .containsPattern("\nworker +address +share  active queues +stands by for\n")
                .containsPattern("\nfirst +127.0.0.1:\\d+ +100.0%  q1, q2, q3, q4  -\n")
                .containsPattern("\nsecond +127.0.0.1:\\d+ +0.0%  - +all 4\n")
                .containsPattern("\n(127.0.0.1:\\d+) +\\1 +0.0%  - +q4\n")
                .containsPattern("\nline\uFFFDbreak\uFFFD\\[2J .* q1, q2\n")
                .contains("Note: The worker 'first' has 4 of the 4 queues, while others stand by.")
                .contains("The workers must acknowledge each message after processing it.")
                .contains(
                        "\n  jumpmq ctl set_policy spread-orders '^orders$' '{\"spread-consumers\":true}' --apply-to exchanges\n");
        assertThat(Api.json(run("ring show orders --format json")).path("workers"))
                .isEqualTo(get(path("rings")).path("workers"));
        assertThat(run("ring check orders")).contains("orders is sound").doesNotContain("Note");
        assertThat(get("problems").path("problems")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"x-consistent-hash", "x-modulus-hash"})
    void thePolicySpreadsQueuesThatWereDeclaredWithoutASingleActiveConsumer(String type) throws Exception {
        Channel channel = connect("guest", "publisher");
        channel.exchangeDeclare(ring, type, true);
        for (String queue : QUEUES) {
            channel.queueDeclare(queue, true, false, false, Map.of());
            channel.queueBind(queue, ring, "1");
        }
        startTwoWorkers();
        assertThat(statuses()).containsOnlyKeys("up");

        setPolicy("spread", "^orders$", "'definition':{'spread-consumers':true}");

        await().untilAsserted(() -> {
            assertThat(statuses()).containsOnlyKeys("single_active", "waiting");
            assertThat(statuses().get("single_active").values()).containsExactly(2L, 2L);
        });
        assertThat(get("policies/%2F/spread").has("warning")).isFalse();
    }

    /** For each activity status, the number of consumers of each connection. */
    private Map<String, Map<String, Long>> statuses() {
        return get("consumers")
                .valueStream()
                .collect(Collectors.groupingBy(
                        consumer -> consumer.path("activity_status").asText(),
                        Collectors.groupingBy(
                                consumer -> consumer.at("/channel_details/connection_name")
                                        .asText(),
                                Collectors.counting())));
    }

    @Test
    void thePolicyHasAWarningOnAnotherTypeOfExchange() throws Exception {
        connect("guest", "publisher").exchangeDeclare(ring, "topic", true);

        setPolicy("spread", "^orders$", "'definition':{'spread-consumers':true}");

        assertThat(get("policies/%2F/spread").path("warning").asText())
                .startsWith("spread-consumers has no effect on the topic exchange 'orders', because");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theNoteSaysWhyAWorkerGetsNothingUntilTheCauseHasEnded(boolean isAutomatic) throws Exception {
        declare(Map.of("x-spread-consumers", true));
        Channel first = connect("guest", "first");
        CountDownLatch delivered = new CountDownLatch(QUEUES.size());
        for (String queue : QUEUES) {
            first.basicConsume(queue, isAutomatic, (tag, delivery) -> delivered.countDown(), tag -> {});
            first.basicPublish("", queue, null, new byte[0]);
        }
        await().until(() -> delivered.getCount() == 0);
        assertThat(workers(api).note()).isNull();
        Channel second = connect("guest", "second");

        subscribe(second, 0, QUEUES);

        await().untilAsserted(() -> assertThat(run("ring show orders"))
                .containsPattern("\nsecond +\\S+ +0.0% ")
                .contains("Note: The ring has yet to hand over 2 queues from 'first'. "
                        + (isAutomatic ? "A worker with automatic acknowledgement" : "A queue moves only when")));
        assertThat(get("problems").path("problems")).isEmpty();
        if (isAutomatic) {
            second.close();
        } else {
            first.basicAck(0, true);
        }
        await().untilAsserted(() -> assertThat(workers(api).note()).isNull());
        assertThat(workers(api).connections().get(0).share()).isEqualTo(isAutomatic ? 1 : 0.5);
    }

    @Test
    void aRingWithoutSingleActiveConsumersHasNoWorkers() throws Exception {
        declareRing(ring, "");
        join(ring, "plain");
        subscribe(connect("guest", "first"), 0, List.of("plain"));

        assertThat(get(path("rings")).has("workers")).isFalse();
        assertThat(run("ring show orders") + run("ring show orders --format json"))
                .doesNotContain("worker");
    }

    @Test
    void sharesFollowTheWeightsAlsoBehindAnExchange() throws Exception {
        declare(Map.of());
        Channel first = connect("guest", "first");
        first.exchangeDeclare("shard", "direct");
        first.exchangeBind("shard", ring, "5");
        first.queueUnbind("q4", ring, "1");
        first.queueBind("q4", "shard", "key");
        subscribe(first, 0, List.of("q1", "q2", "q3"));
        subscribe(connect("guest", "second"), 0, QUEUES);

        assertThat(workers(api).connections())
                .extracting(Worker::name, Worker::share, Worker::activeQueues, Worker::standbyQueues)
                .containsExactly(
                        tuple("second", 5 / 8.0, List.of("q4"), List.of("q1", "q2", "q3")),
                        tuple("first", 3 / 8.0, List.of("q1", "q2", "q3"), List.of()));
        assertThat(workers(api).note())
                .as("the shares are as even as they can be")
                .isNull();
    }

    @Test
    void theNotesCommandWorksWhateverTheNamesAre() throws Exception {
        vhost = "my shop's";
        ring = "-a.b+(c)|[d]{2}\\ $e's \"f\"*?^";
        api.put("vhosts/" + Api.encoded(vhost), "{}");
        api.put("permissions/" + Api.encoded(vhost) + "/guest", json("{'configure':'.*','write':'.*','read':'.*'}"));
        declare(Map.of());
        startTwoWorkers();

        assertThat(followTheNote()).isEmpty();
    }

    @Test
    void theCommandExtendsAPolicyThatOnlyTheRingHas() throws Exception {
        setPolicy("own", "^ord", "'priority':-3,'definition':{'ordered':true}");
        declare(Map.of());
        startTwoWorkers();

        assertThat(followTheNote()).isEmpty();
        assertThat(get("policies"))
                .containsExactly(
                        Api.json(
                                json(
                                        "{'vhost':'/','name':'own','pattern':'^ord','apply-to':'all','definition':{'ordered':true,'spread-consumers':true},'priority':-3}")));
    }

    @Test
    void theCommandOutranksASharedPolicyAndKeepsItsKeys() throws Exception {
        setPolicy("spread-orders", ".*", "'priority':7,'definition':{'ordered':true,'max-length':9}");
        JsonNode before = get("policies/%2F/spread-orders").path("definition");
        declare(Map.of());
        startTwoWorkers();

        assertThat(followTheNote()).doesNotContain("max-length");
        assertThat(get(path("rings")).path("ordered").asBoolean()).isTrue();
        assertThat(get(path("exchanges")).path("policy").asText()).isEqualTo("spread-orders-2");
        assertThat(get("policies/%2F/spread-orders").path("definition")).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"priority", "argument", "policy"})
    void theNoteRespectsTheUsersChoice(String choice) throws Exception {
        if (choice.equals("policy")) {
            setPolicy("off", "^orders$", "'definition':{'spread-consumers':false}");
        }
        declare(choice.equals("argument") ? Map.of("x-spread-consumers", false) : Map.of());
        subscribe(connect("guest", "first"), choice.equals("priority") ? 10 : 0, QUEUES);
        subscribe(connect("guest", "second"), 0, QUEUES);

        assertThat(workers(api).connections()).extracting(Worker::share).containsExactly(1.0, 0.0);
        assertThat(workers(api).note()).isNull();
    }

    @Test
    void queuesThatAnotherRingSpreadsCauseNoNote() throws Exception {
        declare(Map.of());
        startTwoWorkers();
        followTheNote();
        List<String> ofOneWorker = workers(api).connections().get(0).activeQueues();
        ring = "refunds";
        Channel channel = connect("guest", "publisher");
        channel.exchangeDeclare(ring, "x-consistent-hash");
        for (String queue : ofOneWorker) {
            channel.queueBind(queue, ring, "1");
        }

        assertThat(workers(api).connections()).extracting(Worker::share).containsExactly(1.0, 0.0);
        assertThat(workers(api).note()).isNull();
    }

    @Test
    void aUserSeesOnlyTheConnectionsAndPoliciesThatOtherListsShow() throws Exception {
        api.put("users/own", json("{'password':'guest','tags':'management'}"));
        api.put("permissions/%2F/own", json("{'configure':'','write':'','read':'.*'}"));
        api.put("users/monitor", json("{'password':'guest','tags':'monitoring'}"));
        declare(Map.of());
        startTwoWorkers();
        subscribe(connect("own", "mine"), 0, QUEUES);

        RingWorkers seen = workers(api.as("own", "guest"));

        assertThat(seen.connections())
                .extracting(Worker::name, Worker::standbyCount)
                .containsExactly(tuple("mine", 4));
        assertThat(seen.ownConnectionsOnly()).isTrue();
        assertThat(seen.connectionsOmitted()).isZero();
        assertThat(seen.note()).isNull();
        assertThat(workers(api.as("monitor", "guest")).note().command()).isNull();
    }
}
