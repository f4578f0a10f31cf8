package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DeliverCallback;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.ShellWords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The list of problems of one node: each problem appears, and the command in its row resolves it. */
@Tag("slow")
class ProblemsTest extends KeyScenario {
    private static final Map<String, String> ELASTIC = Map.of("x-queue-type", "elastic", "x-hash-header", "customer");

    private volatile boolean isRepaired;

    private static List<JsonNode> rows(Api user) {
        return user.get("problems")
                .expect(200)
                .json()
                .path("problems")
                .valueStream()
                .toList();
    }

    private static List<String> kinds(Api user) {
        return rows(user).stream().map(row -> row.path("kind").asText()).toList();
    }

    private static JsonNode awaitRow(String kind) {
        return await().atMost(Duration.ofMinutes(2))
                .until(
                        () -> rows(api).stream()
                                .filter(row -> row.path("kind").asText().equals(kind))
                                .findFirst()
                                .orElse(null),
                        Objects::nonNull);
    }

    private static void awaitNone() {
        await().untilAsserted(() -> assertThat(rows(api)).isEmpty());
    }

    private static CommandLineRun run(String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.add("--uri=" + api.base());
        return CommandLineRun.of(all.toArray(String[]::new));
    }

    /** Lets a real shell split the command that {@code jumpmq problems} prints, and runs it. */
    private static void paste(String verb, String... more) throws Exception {
        String command = run("problems")
                .out()
                .lines()
                .filter(line -> line.startsWith("    jumpmq " + verb))
                .findFirst()
                .orElseThrow();
        List<String> words = new ArrayList<>(ShellWords.of(command));
        words.addAll(2, List.of(more));
        CommandLineRun run = CommandLineRun.of(words.toArray(String[]::new));
        assertThat(run.code()).as("%s: %s%s", command, run.out(), run.err()).isZero();
    }

    private Channel consume(String queue, int prefetch) throws Exception {
        Channel worker = connection.createChannel();
        worker.basicQos(prefetch);
        worker.basicConsume(queue, false, (tag, delivery) -> {}, tag -> {});
        return worker;
    }

    @Test
    void theExitCodeTellsNoProblemsFromProblemsAndFromNoAnswer() throws Exception {
        publish("", "dead", Map.of(), "a plain queue needs no consumer");
        assertThat(run("problems")).isEqualTo(new CommandLineRun(0, "No problems.\n", ""));

        declare("work", ELASTIC);
        queues(0, "pause work key");
        awaitRow("stuck_keys");
        CommandLineRun json = run("problems", "--format", "json");
        assertThat(json.code()).isEqualTo(1);
        assertThat(Api.json(json.out()).at("/problems/0/command").asText()).isEqualTo("jumpmq queues stuck work");

        CommandLineRun refused = run("problems", "--username", "nobody");
        assertThat(refused.code()).isEqualTo(3);
        assertThat(refused.out()).isEmpty();
        assertThat(run("problems", "--no-such-option").code()).isEqualTo(3);
        assertThat(CommandLineRun.of("problems", "--uri", "no address").code()).isEqualTo(3);
    }

    @Test
    void aUserWhoMayNotSeeAllVirtualHostsIsToldSo() {
        outsider();
        assertThat(CommandLineRun.of("problems", "--uri", "http://outsider:p@127.0.0.1:" + broker.managementPort())
                        .out())
                .startsWith("No problems.\nThis user sees only '/'.");
    }

    @Test
    void anElasticDeadLetterQueueWithoutConsumersIsOnlyAWarning() throws Exception {
        declare("failed", ELASTIC);
        declare("work", Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "failed"));
        publish("", "work", Map.of(), "m");
        channel.basicReject(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false);

        await().untilAsserted(() ->
                assertThat(awaitRow("no_consumers").path("cause").asText()).contains("is a dead letter"));
        assertThat(api.get("queues/%2F/failed").json().path("problem_severity").asText())
                .isEqualTo("warning");
        Map<String, String> labels =
                Map.of("vhost", "/", "queue", "failed", "kind", "no_consumers", "severity", "warning");
        assertThat(Scrape.of(broker.prometheusPort(), "/metrics").value("jumpmq_queue_problem", labels))
                .isEqualTo(1);
        paste("queues peek");
    }

    @Test
    void aClassicDeadLetterQueueIsAWarningButOneWhoseMessagesWaitForARetryIsNot() throws Exception {
        declare("waiting", Map.of("x-message-ttl", 600_000));
        declare("retried", Map.of("x-dead-letter-routing-key", "waiting"));
        declare("work", Map.of());
        for (String queue : List.of("retried", "work")) {
            publish("", queue, Map.of(), "m");
            channel.basicReject(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), false);
        }

        assertThat(awaitRow("no_consumers").path("severity").asText()).isEqualTo("warning");
        assertThat(rows(api)).extracting(row -> row.path("name").asText()).containsExactly("dead");
        consume("dead", 1);
        awaitNone();
    }

    @Test
    void aProblemThatHasEndedIsRecentForThoseWhoSeeItsVirtualHost() {
        api.put("vhosts/night", "{}").expect(201);
        try {
            api.put("permissions/night/guest", "{\"configure\":\".*\",\"read\":\".*\",\"write\":\".*\"}");
            api.put("queues/night/heron", "{\"durable\":true}").expect(201);
            api.put("queues/night/heron/pause", "{}").expect(204);
            assertThat(run("problems", "--recent").out()).containsOnlyOnce("queue 'heron'");
            api.put("queues/night/heron/resume", "{}").expect(204);

            assertThat(run("problems", "--recent").out())
                    .containsPattern(
                            "Ended in the last 24 hours:\n(?s:.*)INFO  queue 'heron' in vhost 'night', from \\S+Z to \\S+Z \\(paused\\)");
            assertThat(run("problems").out()).isEqualTo("No problems.\n");
            assertThat(outsider().get("problems?recent=true").text())
                    .contains("recent")
                    .doesNotContain("heron");
        } finally {
            api.delete("vhosts/night");
        }
    }

    @Test
    void aQueueThatWaitsForARingDoesNotKeepUp() throws Exception {
        channel.exchangeDeclare("ordered", "x-consistent-hash", false, true, Map.of("x-ordered", true));
        declare("old", Map.of());
        declare("new", ELASTIC);
        channel.queueBind("old", "ordered", "1");
        publish("ordered", "k", Map.of("customer", "k"), "first");
        Channel slow = consume("old", 1);
        consume("new", 1);
        api.put("rings/%2F/ordered/weights", "{\"weights\": {\"old\": 0, \"new\": 1}}")
                .expect(200);
        publish("ordered", "k", Map.of("customer", "k"), "second");

        assertThat(awaitRow("ring_wait").path("cause").asText()).contains("ring 'ordered'", "queue 'old'");
        assertThat(api.get("queues/%2F/new").json().path("verdict").asText()).isEqualTo("ring_wait");
        assertThat(api.get("queues/%2F/new/members").json().at("/verdict/kind").asText())
                .isEqualTo("ring_wait");
        paste("ring show");

        slow.basicAck(1, false);
        awaitNone();
    }

    @Test
    void messagesWithoutAKeyAreSharedOnceTheAdviceIsFollowed() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic"));
        for (int id = 0; id < 2_000; id++) {
            channel.basicPublish(
                    "",
                    "work",
                    new AMQP.BasicProperties.Builder().messageId("id-" + id).build(),
                    new byte[0]);
        }
        Channel worker = connection.createChannel();
        BlockingDeque<Long> held = new LinkedBlockingDeque<>();
        worker.basicQos(10);
        worker.basicConsume(
                "work",
                false,
                (tag, delivery) -> held.add(delivery.getEnvelope().getDeliveryTag()),
                tag -> {});
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    worker.basicAck(held.take(), false);
                    return kinds(api).contains("no_key");
                });
        assertThat(awaitRow("no_key").path("advice").asText()).contains("x-hash-property=message_id");

        queues(0, "change work x-hash-property=message_id --yes");
        worker.basicAck(held.take(), false);
        await().until(() -> held.size() == 10);
    }

    @Test
    void aKeyThatIsBlockedHasARowBeforeItIsListed() throws Exception {
        declare("work", ELASTIC);
        Channel worker = connection.createChannel();
        worker.basicConsume(
                "work",
                false,
                (tag, delivery) -> {
                    if (delivery.getBody().length == 0) {
                        worker.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                    }
                },
                tag -> {});
        publish("", "work", Map.of("customer", "blocked"), "hangs");
        publish("", "work", Map.of("customer", "blocked"), "waits");
        for (int key = 0; key < 100; key++) {
            publish("", "work", Map.of("customer", "k" + key), "");
        }

        assertThat(awaitRow("stuck_keys").path("cause").asText()).startsWith("Messages wait behind a delivery");
    }

    @Test
    void theConsumerCapacityFallsWhileMessagesWait() throws Exception {
        declare("work", Map.of());
        consume("work", 1);
        Callable<Double> capacity = () ->
                api.get("queues/%2F/work").json().path("consumer_capacity").asDouble();
        assertThat(capacity.call()).isEqualTo(1);

        publish("", "work", Map.of(), "held");
        publish("", "work", Map.of(), "waits");
        await().until(capacity, share -> share < 0.5);
    }

    @Test
    void thePrintedCommandHasTheAddressButNoPassword() {
        queues(0, "pause dead --all");
        String address = "127.0.0.1:" + broker.managementPort();
        assertThat(CommandLineRun.of("problems", "--uri", "http://guest:guest@" + address)
                        .out())
                .contains("    jumpmq queues resume --uri http://" + address + " --username guest dead --all\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"it's $HOME; `x` *", "--dashes", "tab\tand\u202eé"})
    void theCommandWorksForAnyName(String name) throws Exception {
        String vhost = Api.encoded(name);
        api.put("vhosts/" + vhost, "{}").expect(201);
        try {
            api.put("permissions/" + vhost + "/guest", "{\"configure\":\".*\",\"read\":\".*\",\"write\":\".*\"}");
            api.put("queues/" + vhost + "/" + vhost, "{\"durable\":true}").expect(201);
            api.put("queues/" + vhost + "/" + vhost + "/pause", "{}").expect(204);
            assertThat(kinds(api)).containsExactly("paused");
            assertThat(kinds(outsider())).isEmpty();

            paste("queues resume");
            assertThat(rows(api)).isEmpty();
        } finally {
            api.delete("vhosts/" + vhost);
        }
    }

    /** A user without the tag monitoring, who has only the virtual host {@code /}. */
    private static Api outsider() {
        api.put("users/outsider", "{\"password\":\"p\",\"tags\":\"management\"}");
        api.put("permissions/%2F/outsider", "{\"configure\":\"\",\"read\":\"\",\"write\":\"\"}");
        return api.as("outsider", "p");
    }

    @Test
    void anOutageIsOneRowUntilTheServiceReturns() throws Exception {
        declare("work", ELASTIC);
        for (int key = 0; key < 200; key++) {
            publish("", "work", Map.of("customer", "k" + key), "m");
        }
        Channel worker = connection.createChannel();
        DeliverCallback process = (tag, delivery) -> {
            if (isRepaired) {
                worker.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            } else {
                worker.basicNack(delivery.getEnvelope().getDeliveryTag(), false, true);
            }
        };
        worker.basicConsume("work", false, process, tag -> {});

        assertThat(awaitRow("outage").path("cause").asText()).startsWith("All keys fail since");
        assertThat(awaitRow("outage").path("advice").asText())
                .contains("may be healthy", "tenants", "outage-detection=false");
        assertThat(kinds(api)).containsExactly("outage");
        paste("queues stuck");

        isRepaired = true;
        awaitNone();
    }

    @Test
    void aFloodNamesItsTenantOnlyToReadersAndItsCommandLimitsIt() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-hash-header", "customer", "x-tenant-header", "tenant"));
        api.put("policies/%2F/few", "{\"pattern\": \"^work$\", \"definition\": {\"max-unacked\": 10}}");
        publish("", "work", Map.of("customer", "k", "tenant", "small"), "m");
        for (int key = 0; key < 150; key++) {
            publish("", "work", Map.of("customer", "k" + key, "tenant", "big one"), "m");
        }
        consume("work", 100);

        assertThat(awaitRow("flood").path("tenant").asText()).isEqualTo("big one");
        assertThat(user("", "").get("problems").text())
                .contains("A tenant floods")
                .doesNotContain("big one");
        assertThat(run("queues", "set-tenant", "work", "big one", "--max-unacked", "50")
                        .code())
                .isZero();
        assertThat(awaitRow("flood").has("max_unacked"))
                .as("a second limit is proposed")
                .isFalse();
        assertThat(run("queues", "set-tenant", "work", "big one", "--max-unacked", "default")
                        .code())
                .isZero();
        paste("queues set-tenant");
        api.delete("policies/%2F/few").expect(204);
        awaitRow("tenant_limited");

        assertThat(run("queues", "pause", "work", "--tenant", "big one").code()).isZero();
        awaitRow("tenant_paused");
        assertThat(user("", "").get("problems").text()).doesNotContain("big one");
        paste("queues resume");
        awaitRow("tenant_limited");
    }

    @Test
    void aLateMessageAndTheTenantWithMostHandlersAreNamedOnlyToReaders() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-hash-header", "customer", "x-tenant-header", "tenant"));
        for (int key = 0; key < 4; key++) {
            publish("", "work", Map.of("customer", "k" + key, "tenant", "hung one"), "m");
        }
        Channel worker = connection.createChannel();
        worker.basicQos(4);
        worker.basicConsume(
                "work",
                false,
                (tag, delivery) -> {
                    Map<String, Object> request = Map.of(
                            "receipt", delivery.getProperties().getHeaders().get("x-receipt"), "ms", 600_000);
                    worker.basicPublish(
                            "amq.delivery",
                            "extend",
                            new AMQP.BasicProperties.Builder().headers(request).build(),
                            new byte[0]);
                },
                tag -> {});
        publish("", "work", Map.of("customer", "secret\n", "tenant", "small"), "m");

        JsonNode row = awaitRow("behind");

        assertThat(row.path("severity").asText()).isEqualTo("warning");
        assertThat(row.path("late_message").path("tenant").asText()).isEqualTo("small");
        assertThat(row.path("cause").asText())
                .contains("the tenant 'small', waits for a consumer with room.")
                .contains("Tenant 'hung one' has 4 of the 4 running deliveries");
        JsonNode verdict = api.get("queues/%2F/work/members").json().path("verdict");
        assertThat(verdict.path("late_message").path("waits_for").asText()).isEqualTo("consumer");
        assertThat(verdict.path("occupying_tenant").asText()).isEqualTo("hung one");
        String hex = verdict.path("late_message").path("hex").asText();
        Api outsider = user("", "");
        assertThat(outsider.get("problems").text()
                        + outsider.get("queues/%2F/work/members").text())
                .contains("behind")
                .doesNotContain("hung one", "small", "secret", hex);
        paste("queues set-tenant");
        await().until(() -> !awaitRow("behind").has("max_unacked"));
        paste("queues running");
        worker.close();
        api.delete("queues/%2F/work/contents").expect(204);
        awaitNone();
    }

    @Test
    void aNewRingQueueHasTimeToGetAConsumer() throws Exception {
        long start = System.nanoTime();
        channel.exchangeDeclare("fresh", "x-consistent-hash", false, true, null);
        channel.queueDeclare("new", false, false, false, null);
        channel.queueBind("new", "fresh", "1");
        publish("", "new", Map.of(), "m");

        List<JsonNode> rows = rows(api);
        if (Duration.ofNanos(System.nanoTime() - start).toSeconds() < 9) {
            assertThat(rows).isEmpty();
        }
    }

    @Test
    void aPausedKeyIsListedWithoutItsName() throws Exception {
        declare("work", ELASTIC);
        queues(0, "pause work secret-key");
        assertThat(awaitRow("stuck_keys").toString()).contains("1 paused key").doesNotContain("secret-key");
    }

    @Test
    void aStoppedShovelIsListedForMonitorsWithoutItsPassword() throws Exception {
        String shovel = "parameters/shovel/%2F/s";
        api.put(shovel, """
                        {"value": {"src-uri": "amqp://", "src-queue": "dead", "dest-queue": "dead",
                                   "dest-uri": "amqp://guest:wrong-secret@127.0.0.1:%d"}}""".formatted(broker.port())).expect(201);
        try {
            assertThat(awaitRow("shovel_stopped").toString()).doesNotContain("wrong-secret");
            assertThat(kinds(outsider())).isEmpty();
            paste("ctl restart_shovel");
        } finally {
            api.delete(shovel);
        }
    }

    @Test
    void aShovelWaitsUntilItsDestinationHasRoom() throws Exception {
        declare("full", Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
        publish("", "dead", Map.of(), "fits", "waits");
        String shovel = "parameters/shovel/%2F/s";
        api.put(shovel, """
                        {"value": {"src-uri": "amqp://", "src-queue": "dead", "dest-uri": "amqp://", "dest-queue": "full"}}""").expect(201);
        try {
            assertThat(awaitRow("shovel_waiting").path("cause").asText()).contains("queue 'full' is full");
            paste("ctl shovel_status");
            consume("full", 0);
            awaitNone();
        } finally {
            api.delete(shovel);
        }
    }

    @Test
    void deadLettersWaitUntilTheirTargetExists() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic", "x-dead-letter-routing-key", "missing"));
        publish("", "work", Map.of(), "bad");
        channel.basicReject(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false);

        JsonNode row = awaitRow("dead_letters_waiting");
        assertThat(row.path("cause").asText()).startsWith("The queue holds 1 dead letter,");
        assertThat(row.path("age_milliseconds").asLong()).isGreaterThanOrEqualTo(10_000);
        paste("ctl list_queues");
        declare("missing", Map.of());
        assertThat(awaitRow("no_consumers").path("name").asText()).isEqualTo("missing");
        assertThat(drain("missing")).containsExactly("bad");
        awaitNone();
    }

    @Test
    void theMostSeriousComeFirstAndTheRestIsCounted() throws Exception {
        for (int i = 0; i < 205; i++) {
            channel.queueDeclare("q" + i, false, false, false, null);
            api.put("queues/%2F/q" + i + "/pause", "{}").expect(204);
        }
        declare("work", ELASTIC);
        publish("", "work", Map.of("customer", "k"), "m");
        awaitRow("no_consumers");

        assertThat(kinds(api)).hasSize(200).startsWith("no_consumers", "paused");
        assertThat(run("problems").out())
                .startsWith("CRITICAL  queue 'work', for ")
                .endsWith("Not listed: 6 more.\n");
    }

    @Test
    void aMessageThatHangsAfterARestartIsSkippedByItsCommand() throws Exception {
        declare("work", ELASTIC);
        publish("", "work", Map.of("customer", "k"), "hangs");
        Channel first = consume("work", 10);
        await().until(() -> channel.queueDeclarePassive("work").getMessageCount() == 0);
        first.close();
        consume("work", 10);

        assertThat(awaitRow("hanging").path("age_milliseconds").asLong()).isGreaterThanOrEqualTo(30_000);
        assertThat(awaitRow("hanging").path("command").asText()).matches("jumpmq queues skip work k --sequence \\d+");
        paste("queues skip", "--yes");
        await().untilAsserted(() -> assertThat(drain("dead")).containsExactly("hangs"));
        await().until(() -> !kinds(api).contains("hanging"));
    }

    @Test
    void theOnlyHandlerThatHangsIsOneCriticalRow() throws Exception {
        declare("work", ELASTIC);
        Channel worker = connection.createChannel();
        AtomicInteger deliveries = new AtomicInteger();
        DeliverCallback process = (tag, delivery) -> {
            if (deliveries.incrementAndGet() <= 200) {
                worker.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            }
        };
        worker.basicConsume("work", false, process, tag -> {});
        for (int i = 0; i < 300; i++) {
            publish("", "work", Map.of("customer", "k" + i % 20), "m");
        }

        awaitRow("hanging");
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(rows(api))
                        .singleElement()
                        .asString()
                        .contains("critical", "has stopped acknowledging", "restart its consumer once"));
        assertThat(awaitRow("hanging").path("command").asText()).isEqualTo("jumpmq queues stuck work");
        assertThat(api.get("queues/%2F/work").json().path("verdict").asText()).isEqualTo("hanging");
        assertThat(run("queues", "members", "work").out()).contains(" hanging ", "': 127.0.0.1:");

        assertThat(run("queues", "skip", "work", "--stuck-keys", "--yes").code())
                .isZero();
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(
                        () -> assertThat(run("queues", "stuck", "work").out()).contains("may be healthy"));
        assertThat(run("queues", "skip", "work", "--stuck-keys", "--yes").out()).contains("Keys to skip: 0");
        assertThat(drain("dead")).hasSize(1);
    }

    @Test
    void anAbandonedQueueIsReportedEverywhereUntilItsCommandHasRetiredIt() throws Exception {
        channel.exchangeDeclare("shards", "x-consistent-hash", false, true, Map.of("x-retire-after", 600_000));
        for (String queue : List.of("served", "left")) {
            declare(queue, queue.equals("left") ? Map.of("x-expires", 600_000) : Map.of());
            channel.queueBind(queue, "shards", "100");
        }
        for (int key = 0; key < 50; key++) {
            publish("shards", "k" + key, Map.of(), "m");
        }
        await().atMost(Duration.ofMinutes(1)).until(() -> kinds(api), List.of("no_consumers", "no_consumers")::equals);
        String deferral = "It does not expire until it is empty.";
        assertThat(run("problems").out()).containsOnlyOnce(deferral);
        assertThat(run("ring", "check", "shards").code()).isZero();

        consume("served", 0);
        channel.queueDeclarePassive("left"); // A declaration is no consumption.
        assertThat(kinds(api)).containsExactly("abandoned");
        String command = "jumpmq ring drain shards left --move";
        CommandLineRun check = run("ring", "check", "shards");
        assertThat(check.code()).isEqualTo(1);
        assertThat(check.out()).contains("is not sound", command);
        assertThat(run("ring", "show", "shards").out()).contains(command, deferral);
        assertThat(run("ring", "list").out()).contains("critical: abandoned in left");
        assertThat(api.get("queues/%2F/left").json().path("verdict").asText()).isEqualTo("no_consumers");
        assertThat(api.get("queues/%2F/left").json().path("problem").asText()).isEqualTo("abandoned");
        assertThat(api.get("queues").json().findValuesAsText("problem")).containsExactly("abandoned");
        Scrape scrape = Scrape.of(broker.prometheusPort(), "/metrics");
        assertThat(scrape.value(
                        "jumpmq_ring_unserved_messages", Map.of("vhost", "/", "exchange", "shards", "queue", "left")))
                .isPositive();
        assertThat(scrape.value("jumpmq_ring_served_queues", Map.of("vhost", "/", "exchange", "shards")))
                .isEqualTo(1);

        paste("ring drain", "--yes");
        awaitNone();
        assertThat(run("ring", "check", "shards").code()).isZero();
    }

    @Test
    void theLackOfAConsumerBeginsWithTheBacklog() throws Exception {
        channel.exchangeDeclare("idle", "x-consistent-hash", false, true, null);
        for (String queue : List.of("late", "early")) {
            declare(queue, Map.of());
            channel.queueBind(queue, "idle", "1");
        }
        publish("", "early", Map.of(), "m");
        awaitRow("no_consumers"); // Both queues have now been unused for 10 s.
        channel.queuePurge("early");
        long beforeMillis = System.currentTimeMillis();

        publish("", "late", Map.of(), "m");

        JsonNode row = awaitRow("no_consumers");
        assertThat(row.path("name").asText()).isEqualTo("late");
        assertThat(row.path("age_milliseconds").asLong()).isLessThan(System.currentTimeMillis() - beforeMillis + 1_000);
    }

    @Test
    void anUnboundQueueIsListedOnlyWhileItHasMessagesOfItsRing() throws Exception {
        // These queues come first, so their rows would appear no later than the expected ones.
        channel.exchangeDeclare("left", "x-consistent-hash");
        declare("reused", Map.of());
        channel.queueBind("reused", "left", "1");
        channel.queueUnbind("reused", "left", "1");
        publish("", "reused", Map.of(), "nightly");
        declare("emptied", Map.of());
        channel.queueBind("emptied", "left", "1");
        publish("left", "key", Map.of(), "m");
        channel.queueUnbind("emptied", "left", "1");
        assertThat(channel.queuePurge("emptied").getMessageCount()).isOne();
        publish("", "emptied", Map.of(), "nightly");
        for (String ring : List.of("plain", "ordered")) {
            Map<String, Object> arguments =
                    ring.equals("ordered") ? Map.of("x-ordered", true, "x-ordered-timeout", 0) : Map.of();
            channel.exchangeDeclare(ring, "x-consistent-hash", false, true, arguments);
            declare(ring + "-goes", Map.of());
            declare(ring + "-stays", Map.of());
            channel.queueBind(ring + "-goes", ring, "1");
            publish(ring, "key", Map.of(), "m");
            channel.queueBind(ring + "-stays", ring, "1");
            channel.basicConsume(ring + "-stays", true, (tag, delivery) -> {}, tag -> {});
            channel.queueUnbind(ring + "-goes", ring, "1");
        }

        await().atMost(Duration.ofMinutes(1)).until(() -> kinds(api), List.of("unbound", "unbound")::equals);
        assertThat(api.get("problems").json().findValuesAsText("command"))
                .containsExactlyInAnyOrder(
                        "jumpmq ring drain ordered ordered-goes --move", "jumpmq ring drain plain plain-goes --move");
        paste("ring drain", "--yes");
        paste("ring drain", "--yes");
        awaitNone();
    }

    @Test
    void aRetirementThatWaitsForAConsumerIsBlocked() throws Exception {
        channel.exchangeDeclare("pair", "x-consistent-hash", false, true, null);
        for (String queue : List.of("stays", "goes")) {
            declare(queue, Map.of());
            channel.queueBind(queue, "pair", "100");
        }
        publish("", "goes", Map.of(), "held", "behind");
        consume("stays", 0);
        Channel holder = consume("goes", 1);
        api.post("rings/%2F/pair/retirements", "{\"queues\": [\"goes\"]}").expect(200);

        assertThat(awaitRow("retirement_blocked").path("cause").asText()).contains("not acknowledged");
        holder.close();
        awaitNone();
    }
}
