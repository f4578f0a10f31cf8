package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DeliverCallback;
import io.jumpmq.cli.CommandLineRun;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator finds keys that fail and acts on them, while a consumer runs. */
@Tag("slow")
class StuckKeysTest extends KeyScenario {
    private static final String KEYS = "queues/%2F/work/keys/";
    private static final Map<String, Object> ELASTIC = Map.of("x-elastic", true, "x-hash-header", "customer");
    private static final Map<String, Object> RETRY =
            Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 3_600_000);

    private final List<String> processed = new CopyOnWriteArrayList<>();
    private volatile boolean isRepaired;

    private void declareRetrying(String type) throws Exception {
        Map<String, Object> arguments = new HashMap<>(ELASTIC);
        arguments.putAll(RETRY);
        arguments.put("x-queue-type", type);
        declare("work", arguments);
    }

    private void consume() throws Exception {
        Channel worker = connection.createChannel();
        DeliverCallback process = (tag, delivery) -> {
            String body = new String(delivery.getBody(), UTF_8);
            if (body.equals("poison") && !isRepaired) {
                worker.basicReject(delivery.getEnvelope().getDeliveryTag(), true);
            } else {
                processed.add(body);
                worker.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            }
        };
        worker.basicConsume("work", false, process, tag -> {});
    }

    private JsonNode stick(Object key) throws Exception {
        publish("", "work", Map.of("customer", key), "poison", "2", "3");
        consume();
        return await().until(() -> api.get(KEYS + "stuck").json().at("/keys/0"), JsonNode::isObject);
    }

    private void awaitProcessed(String... bodies) {
        await().untilAsserted(() -> assertThat(processed).containsExactly(bodies));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"stuck", "stuck work", "peek work", "members work", "locate work ada", "preview work --add 1"})
    void everyVerbAcceptsEveryOutputFormatUnderBothOptionNames(String verb) throws Exception {
        declareRetrying("classic");
        stick("ada");
        await().until(() -> queues(0, "stuck").contains("work"));

        for (String option : List.of(" --format ", " --formatter ")) {
            assertThat(Api.json(queues(0, verb + option + "json"))).isNotEmpty();
            assertThat(queues(0, verb + option + "csv")).startsWith("\"");
            assertThat(queues(0, verb + option + "table -s")).contains("\t");
            assertThat(queues(0, verb + option + "pretty_table")).contains("┌");
            assertThat(queues(0, verb + option + "text")).contains("  ").doesNotContain("\t");
        }
    }

    @Test
    void theTextFormatIsAlignedAndTheMembersCommandCountsStuckKeys() throws Exception {
        declareRetrying("classic");
        stick("a-long-key");

        assertThat(queues(0, "stuck work --format text -q"))
                .startsWith("key         state     age")
                .contains("\na-long-key  retrying  ");
        await().untilAsserted(() -> assertThat(queues(0, "members work")).contains("Stuck keys: 1;"));
        queues(64, "stuck work --format json --formatter csv");
        queues(2, "members work --formatter yaml");
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum"})
    void aKeyIsFoundSkippedAndRedriven(String type) throws Exception {
        declareRetrying(type);
        stick("a&b+é");

        assertThat(queues(0, "stuck work"))
                .containsPattern("a&b\\+é\tretrying\t\\d+ s\t1\t3\\d{3} s\t\t2\trejected\t\\d+\n");
        assertThat(queues(0, "peek work --key a&b+é")).contains("payload\tpoison");
        assertThat(queues(0, "peek work 3")).contains("payload\t3");
        assertThat(queues(0, "skip work a&b+é")).contains("dead-lettered");
        awaitProcessed("2", "3");
        assertThat(queues(0, "stuck work")).isEqualTo("Stuck keys: 0\n");

        isRepaired = true;
        assertThat(queues(0, "peek dead --key a&b+é")).contains("payload\tpoison");
        queues(0, "redrive dead");
        awaitProcessed("2", "3", "poison");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ack_requeue_true", "reject_requeue_true"})
    void fetchingAndRequeuingAMessageDoesNotParkItsKey(String mode) throws Exception {
        declareRetrying("quorum");
        publish("", "work", Map.of("customer", "k"), "1", "2");
        await().until(() -> channel.messageCount("work") == 2);
        api.post("queues/%2F/work/get", "{\"count\":1,\"encoding\":\"auto\",\"ackmode\":\"" + mode + "\"}");

        assertThat(api.get(KEYS + "stuck").json().path("total").asInt()).isZero();
        consume();
        awaitProcessed("1", "2");
    }

    @Test
    void theListExplainsWhyANackedKeyNeverReachesTheDeliveryLimit() throws Exception {
        declareRetrying("classic");
        publish("", "work", Map.of("customer", "k"), "1");
        long tag = await().until(() -> channel.basicGet("work", false), got -> got != null)
                .getEnvelope()
                .getDeliveryTag();
        channel.basicNack(tag, false, true);

        JsonNode row = await().until(() -> api.get(KEYS + "stuck").json().at("/keys/0"), JsonNode::isObject);
        assertThat(row.path("note").asText()).contains("basic.nack", "delivery limit");
        assertThat(queues(0, "stuck work")).contains(row.path("note").asText(), "last_outcome", "nacked");
        assertThat(row.path("last_outcome").asText()).isEqualTo("nacked");
    }

    @Test
    void theListOfProblemsSaysThatAMessageCrashesItsConsumers() throws Exception {
        declare(
                "work",
                Map.of(
                        "x-queue-type",
                        "elastic",
                        "x-hash-header",
                        "customer",
                        "x-delayed-retry-min",
                        3_600_000,
                        "x-delayed-retry-max",
                        3_600_000));
        publish("", "work", Map.of("customer", "k"), "fatal");
        for (int start = 0; start < 3; start++) {
            Channel worker = connection.createChannel();
            AtomicBoolean hasMessage = new AtomicBoolean();
            worker.basicConsume("work", false, (tag, delivery) -> hasMessage.set(true), tag -> {});
            await().untilTrue(hasMessage);
            worker.close();
        }

        await().untilAsserted(() -> assertThat(api.get("problems").text())
                .contains("The queue has 1 stuck key. The message of 1 key crashes its consumers"));
    }

    @Test
    void aBinaryKeyIsListedInHexAndCanBeRetriedInThatForm() throws Exception {
        declareRetrying("classic");
        assertThat(stick(new byte[] {-1, '\n'}).path("key").isNull()).isTrue();
        assertThat(queues(0, "stuck work")).contains("--hex ff0a\t");
        assertThat(queues(0, "peek work --key --hex ff0a")).contains("payload\tpoison");

        isRepaired = true;
        queues(0, "retry work --hex ff0a");

        awaitProcessed("poison", "2", "3");
        assertThat(queues(69, "retry work --hex ff0a")).contains("nothing to do");
    }

    @Test
    void aPausedKeyWaitsWhileOthersFlow() throws Exception {
        declare("work", ELASTIC);
        consume();
        queues(0, "pause work 42");
        publish("", "work", Map.of("customer", 42), "1", "2");
        publish("", "work", Map.of("customer", 43), "other");
        awaitProcessed("other");
        assertThat(queues(69, "retry work 42")).contains("resume it instead");

        queues(0, "resume work 42");

        awaitProcessed("other", "1", "2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "missing", "amq.direct"})
    void skippingAMessageWithoutADeadLetterTargetNeedsConfirmation(String deadLetterExchange) throws Exception {
        Map<String, Object> arguments = new HashMap<>(ELASTIC);
        if (!deadLetterExchange.isEmpty()) {
            arguments.put("x-dead-letter-exchange", deadLetterExchange);
        }
        channel.queueDeclare("work", true, false, false, arguments);
        assertThat(stick("k").path("state").asText()).isEqualTo("redelivered");

        assertThat(queues(64, "skip work k")).contains("--yes");
        assertThat(queues(0, "peek work")).contains("payload\tpoison");
        assertThat(queues(0, "skip work k --yes")).contains("dropped");

        awaitProcessed("2", "3");
    }

    @Test
    void aQueueThatRetriesRejectsDoesSoForAGetButNotForAnOperator() throws Exception {
        Map<String, Object> arguments = new HashMap<>(RETRY);
        arguments.put("x-on-reject", "retry");
        declare("work", arguments);
        publish("", "work", Map.of(), "1", "2");
        channel.basicReject(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false);
        await().until(() -> queues(0, "stuck work").contains("retrying"));

        String rejecting = "{\"count\":1,\"ackmode\":\"reject_requeue_false\",\"encoding\":\"auto\"}";
        assertThat(api.post("queues/%2F/work/get", rejecting)
                        .json()
                        .path("reason")
                        .asText())
                .contains("on-reject", "skip");
        assertThat(queues(0, "skip work work")).contains("dead-lettered");
        assertThat(drain("dead")).containsExactly("1");
        assertThat(drain("work")).containsExactly("2");
    }

    private void declareFullTarget(String limit) throws Exception {
        channel.queueDeclare("target", true, false, false, Map.of(limit, 1, "x-overflow", "reject-publish"));
        publish("", "target", Map.of(), "x");
    }

    @ParameterizedTest
    @CsvSource({"false, k", "true, k", "false, --stuck-keys --yes", "true, --stuck-keys --yes"})
    void aSkipSucceedsAndSaysThatItsDeadLetterWaitsForAMissingOrFullTarget(boolean exists, String keys)
            throws Exception {
        if (exists) {
            declareFullTarget("x-max-length");
        }
        Map<String, Object> arguments = new HashMap<>(RETRY);
        arguments.putAll(
                Map.of("x-queue-type", "elastic", "x-hash-header", "customer", "x-dead-letter-routing-key", "target"));
        arguments.put("x-delayed-retry-max", 3_600_000);
        declare("work", arguments);
        stick("k");

        assertThat(queues(0, "skip work " + keys))
                .contains("skipped", "still holds 1 dead letter")
                .doesNotContain("dead-lettered");

        awaitProcessed("2", "3");
        channel.queueDelete("target");
        channel.queueDeclare("target", true, false, false, null);
        await().until(() ->
                api.get("queues/%2F/work").json().path("messages_dlx").asInt(-1) == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"x-max-length", "x-max-length-bytes"})
    void aSkipNeedsConfirmationIfAFullTargetWouldDropTheDeadLetter(String limit) throws Exception {
        declareFullTarget(limit);
        Map<String, Object> arguments = new HashMap<>(ELASTIC);
        arguments.put("x-dead-letter-routing-key", "target");
        declare("work", arguments);
        publish("", "work", Map.of("customer", "k"), "1", "2");

        assertThat(queues(64, "skip work k")).contains("--yes");
        assertThat(queues(0, "skip work k --yes")).contains("dropped");
        assertThat(drain("work")).containsExactly("2");
    }

    private void declareWorkWithUnforeseenDrops(Map<String, Object> more) throws Exception {
        channel.queueDeclare(
                "target", true, false, false, Map.of("x-max-length", 1, "x-overflow", "reject-publish-dlx"));
        publish("", "target", Map.of(), "x");
        Map<String, Object> arguments = new HashMap<>(ELASTIC);
        arguments.putAll(more);
        arguments.put("x-dead-letter-routing-key", "target");
        declare("work", arguments);
    }

    @ParameterizedTest
    @CsvSource({"k, 69, it is lost", "k --yes, 0, was dropped", "--stuck-keys --yes, 0, 1 dropped"})
    void aSkipReportsADropThatItCouldNotForesee(String keys, int code, String report) throws Exception {
        declareWorkWithUnforeseenDrops(RETRY);
        stick("k");

        assertThat(queues(code, "skip work " + keys)).contains(report);
    }

    @ParameterizedTest
    @ValueSource(strings = {"y", "n", ""})
    void skipAsksForConfirmationBeforeItDropsAMessage(String answer) throws Exception {
        channel.queueDeclare("work", true, false, false, ELASTIC);
        publish("", "work", Map.of("customer", "k"), "1", "2");

        CommandLineRun run =
                CommandLineRun.answering(answer + "\n", "queues", "skip", "work", "k", "--uri=" + api.base());

        boolean consents = answer.equals("y");
        assertThat(run.err()).contains("Drop the message? [y/N]");
        assertThat(run.code()).isEqualTo(consents ? 0 : 64);
        assertThat(drain("work")).isEqualTo(consents ? List.of("2") : List.of("1", "2"));
    }

    @Test
    void aRepeatedSkipDoesNotTakeTheNextMessage() throws Exception {
        declare("work", ELASTIC);
        publish("", "work", Map.of("customer", "k"), "1", "2");
        String body = "{\"key\":\"k\",\"if_sequence\":"
                + api.get(KEYS + "first?key=k").json().get("sequence") + "}";

        api.post(KEYS + "skip", body).expect(200);
        api.post(KEYS + "skip", body).expect(409);

        assertThat(drain("work")).containsExactly("2");
    }

    @ParameterizedTest
    @CsvSource({"classic, 1", "classic, 2", "elastic, 1", "elastic, 2"})
    void aRepeatedCommandWithASequenceSaysThatItsMessageIsGone(String type, int messages) throws Exception {
        declare("work", type.equals("classic") ? ELASTIC : Map.of("x-queue-type", type, "x-hash-header", "customer"));
        List<String> bodies = List.of("1", "2").subList(0, messages);
        publish("", "work", Map.of("customer", "k"), bodies.toArray(String[]::new));
        String sequence = firstSequence();

        assertThat(queues(0, "skip work k --sequence " + sequence)).contains("dead-lettered");
        assertThat(queues(65, "skip work k --yes --sequence " + sequence))
                .contains("the message with the sequence " + sequence + " is gone", "Nothing was changed");

        assertThat(api.get(KEYS + "first?key=k&if_sequence=" + sequence).text()).contains("is gone");
        assertThat(drain("dead")).containsExactly("1");
        assertThat(drain("work")).isEqualTo(bodies.subList(1, messages));
    }

    private static String firstSequence() {
        return api.get(KEYS + "first?key=k").json().path("sequence").asText();
    }

    @Test
    void aRepeatDoesNotAskToDropTheNextMessage() throws Exception {
        channel.queueDeclare("work", true, false, false, ELASTIC);
        publish("", "work", Map.of("customer", "k"), "1", "2");
        String skip = "skip work k --sequence " + firstSequence();
        queues(0, skip + " --yes");

        assertThat(queues(65, skip)).contains("is gone");
        assertThat(drain("work")).containsExactly("2");
    }

    @Test
    void aLaterMessageIsNotGoneAndCanBeSkippedInAPausedQueue() throws Exception {
        declare("work", ELASTIC);
        publish("", "work", Map.of("customer", "k"), "1", "2", "3");
        String second = " --sequence "
                + api.get("queues/quorum/%2F/work/peek/2")
                        .json()
                        .path("sequence")
                        .asText();

        assertThat(queues(65, "skip work k" + second))
                .contains("another first message")
                .doesNotContain("gone");
        assertThat(queues(69, "skip work" + second)).contains("is not paused");
        queues(0, "pause work --all");
        queues(0, "skip work" + second);
        assertThat(queues(65, "skip work" + second)).contains("is gone");
        assertThat(queues(65, "skip work k" + second)).contains("is gone");

        queues(0, "resume work --all");
        assertThat(drain("work")).containsExactly("1", "3");
    }

    @Test
    void aSequenceSelectsAmongTheFailingMessagesOfAPlainQueue() throws Exception {
        Map<String, Object> arguments = new HashMap<>(RETRY);
        arguments.put("x-queue-type", "quorum");
        declare("work", arguments);
        publish("", "work", Map.of(), "poison", "poison");
        consume();
        await().until(() -> api.get(KEYS + "stuck").json().path("total").asInt() == 2);
        List<String> sequences = api.get(KEYS + "stuck").json().findValuesAsText("sequence").stream()
                .sorted()
                .toList();
        String later = sequences.get(1);
        assertThat(queues(0, "stuck work")).contains("\tsequence\n", "\t" + later + "\n");

        assertThat(api.get(KEYS + "first?key=work&if_sequence=" + later).text()).contains(later);
        queues(0, "skip work work --sequence " + later);
        assertThat(queues(65, "skip work work --sequence " + later)).contains("is gone");

        assertThat(api.get(KEYS + "stuck").json().findValuesAsText("sequence")).containsExactly(sequences.get(0));
    }

    @Test
    void aFailedSkipPrintsACommandThatIsSafeToRepeat() throws Exception {
        declareWorkWithUnforeseenDrops(Map.of());
        publish("", "work", Map.of("customer", "k"), "1", "2");
        String sequence = firstSequence();

        String error = queues(69, "skip work 6b --hex").strip();
        String command = error.substring(error.indexOf("jumpmq queues skip"));
        assertThat(command).contains("--uri").endsWith(" work 6b --hex --sequence " + sequence);
        CommandLineRun repeat =
                CommandLineRun.of(command.substring("jumpmq ".length()).split(" ", -1));

        assertThat(repeat.err()).contains("is gone");
        assertThat(drain("work")).containsExactly("2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "skip work k --sequence -1",
                "skip work k --sequence first",
                "skip work k --sequence 1 --dry-run",
                "skip work --sequence 1 --stuck-keys",
                "skip work --sequence 1 --position 1",
                "skip work --sequence 1 --tenant a",
                "retry work k --sequence 1"
            })
    void aSequenceIsRefusedWhereItCannotNameAMessage(String line) {
        queues(64, line);
    }

    @Test
    void aSequenceOfADeletedQueueMatchesNothingInItsSuccessor() throws Exception {
        declare("work", ELASTIC);
        publish("", "work", Map.of("customer", "k"), "old");
        JsonNode sequence = api.get(KEYS + "first?key=k").json().get("sequence");
        JsonNode before = api.post(KEYS + "purge", "{\"key\":\"k\",\"dry_run\":true}")
                .json()
                .get("before");

        // Each queue has another offset, so its sequences may be higher or lower.
        for (int successor = 0; successor < 4; successor++) {
            channel.queueDelete("work");
            declare("work", ELASTIC);
            publish("", "work", Map.of("customer", "k"), "new");

            api.post(KEYS + "skip", "{\"key\":\"k\",\"if_sequence\":" + sequence + "}")
                    .expect(409);
            api.post(KEYS + "stuck/skip", "{\"keys\":[{\"key\":\"k\",\"sequence\":" + sequence + "}]}")
                    .expect(200);
            api.post(KEYS + "purge", "{\"key\":\"k\",\"before\":" + before + "}")
                    .expect(409);
            assertThat(drain("work")).containsExactly("new");
        }
    }

    @Test
    void aPlainQueueListsItsFailingMessagesByRoutingKey() throws Exception {
        declare("work", RETRY);
        assertThat(stick("k").path("key").asText()).isEqualTo("work");
        assertThat(queues(69, "pause work work")).contains("only an elastic queue");

        queues(0, "skip work work");

        await().until(() -> channel.messageCount("dead") == 1);
        assertThat(drain("dead")).containsExactly("poison");
    }

    @Test
    void monitoringUsersSeeCountsButKeysNeedReadPermission() throws Exception {
        declareRetrying("classic");
        stick("secret");

        Api monitor = user("^$", ".*");
        assertThat(monitor.get("queues/%2F/work").text())
                .contains("\"stuck_keys\":1")
                .doesNotContain("secret");
        assertThat(monitor.get("overview").json().at("/stuck_queues/0/name").asText())
                .isEqualTo("work");
        monitor.get(KEYS + "stuck").expect(401);
        monitor.get(KEYS + "first?key=secret").expect(401);
        monitor.post(KEYS + "skip", "{\"key\":\"secret\"}").expect(401);
        Api reader = user("work", "^$");
        reader.get(KEYS + "stuck").expect(200);
        reader.post(KEYS + "pause", "{\"key\":\"secret\"}").expect(401);

        Scrape scrape = Scrape.of(broker.prometheusPort(), "/metrics");
        Map<String, String> labels = Map.of("vhost", "/", "queue", "work");
        assertThat(scrape.value("jumpmq_stuck_keys", labels)).isEqualTo(1);
        assertThat(scrape.value("jumpmq_stuck_parked_messages", labels)).isEqualTo(3);
        assertThat(scrape.value("jumpmq_stuck_oldest_seconds", labels)).isPositive();
    }

    @Test
    void invalidRequestsAreRefused() throws Exception {
        declare("work", ELASTIC);
        api.post(KEYS + "pause", "{}").expect(400);
        api.post(KEYS + "skip", "{\"key\":\"k\",\"dry_run\":true}").expect(400);
        assertThat(queues(65, "skip work k")).contains("no message has this key");
        queues(65, "peek dead --key k");
        queues(65, "stuck none");
        queues(64, "skip work k --dry-run");
        queues(64, "peek work 1 --key k");
        queues(64, "pause work");
    }
}
