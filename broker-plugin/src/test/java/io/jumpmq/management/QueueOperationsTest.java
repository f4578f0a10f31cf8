package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.GetResponse;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator acts on a whole queue, on all its stuck keys, or on a key's whole backlog. */
@Tag("slow")
class QueueOperationsTest extends KeyScenario {
    private static final String QUEUE = "queues/%2F/work";
    private static final String KEYS = QUEUE + "/keys/";

    /** Declares a queue whose key is the routing key, and that retries after an hour. */
    private void declareRetrying(boolean isElastic) throws Exception {
        Map<String, Object> arguments = new HashMap<>();
        arguments.putAll(Map.of("x-queue-type", "quorum", "x-elastic", isElastic));
        arguments.putAll(Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 3_600_000));
        declare("work", arguments);
        channel.queueBind("work", "amq.fanout", "");
    }

    /** Publishes a message to each key, whose body is the key and a suffix. */
    private void publishToEach(List<String> keys, String suffix) throws Exception {
        for (String key : keys) {
            channel.basicPublish("amq.fanout", key, new AMQP.BasicProperties(), (key + suffix).getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    private static List<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(i -> "k" + i).toList();
    }

    /** Rejects the next messages, so that they wait for a retry. */
    private void fail(int messages) throws Exception {
        for (int i = 0; i < messages; i++) {
            GetResponse got = channel.basicGet("work", false);
            channel.basicReject(got.getEnvelope().getDeliveryTag(), true);
        }
        channel.messageCount("work");
    }

    private int stuck() {
        return api.get(KEYS + "stuck").json().path("total").asInt();
    }

    private String state() {
        return api.get(QUEUE).json().path("state").asText();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void lavinMqsRoutesPauseAndResumeEveryType(String type) throws Exception {
        declare("work", Map.of("x-queue-type", type));
        api.put(QUEUE + "/pause", "").expect(204);
        api.put(QUEUE + "/pause", "").expect(204);
        publish("", "work", Map.of(), "1");

        assertThat(state()).isEqualTo("paused");
        assertThat(api.get(QUEUE).json().path("resumes_in_milliseconds").isNull())
                .isTrue();
        assertThat(drain("work")).isEmpty();
        String get = "{\"count\":1,\"encoding\":\"auto\",\"ackmode\":\"ack_requeue_false\"}";
        assertThat(api.post(QUEUE + "/get", get).expect(409).text()).contains("is paused: resume it first");
        assertThat(queues(0, "peek work")).contains("payload\t1");

        api.put(QUEUE + "/resume", "").expect(204);
        api.put(QUEUE + "/resume", "").expect(204);
        assertThat(state()).isEqualTo("running");
        assertThat(drain("work")).containsExactly("1");
        api.put("queues/%2F/missing/pause", "").expect(404);
    }

    @Test
    void aPauseOfAQueueOrKeyEndsAfterItsDuration() throws Exception {
        declareRetrying(true);
        assertThat(queues(0, "pause work --all --for 2h")).startsWith("The queue is paused for 2h.");
        assertThat(queues(0, "pause work k0 --for 1d"))
                .isEqualTo("The key is paused for 1d.\nNo message has this key now.\n");
        assertThat(api.get(QUEUE).json().path("resumes_in_milliseconds").asLong())
                .isBetween(7_000_000L, 7_200_100L);
        assertThat(api.get(KEYS + "stuck")
                        .json()
                        .at("/keys/0/next_attempt_milliseconds")
                        .asLong())
                .isBetween(86_000_000L, 86_400_000L);

        api.put(QUEUE + "/pause", "{\"duration_milliseconds\":1}").expect(204);
        api.post(KEYS + "pause", "{\"key\":\"k0\",\"duration_milliseconds\":1}").expect(204);
        await().until(() -> state().equals("running") && stuck() == 0);
    }

    @Test
    void resumingTheQueueAndResumingItsKeysAreSeparate() throws Exception {
        declareRetrying(true);
        queues(0, "pause work k0");
        assertThat(queues(0, "resume work --all"))
                .contains("was not paused", "Keys that stay paused: 1", "--stuck-keys");
        queues(0, "pause work --all");
        assertThat(queues(0, "resume work --stuck-keys --yes")).endsWith("Keys resumed: 1\n");
        assertThat(state()).isEqualTo("paused");
        assertThat(queues(0, "resume work --all")).isEqualTo("The queue is resumed.\n");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "pause work | a key, or --all for the whole queue",
                "pause work k --all | exactly one",
                "resume work --all --stuck-keys | exactly one",
                "retry work --all | --stuck-keys",
                "skip work k --dry-run | only with --stuck-keys",
                "resume work --all --for 1h | resume has no option --for",
                "pause work --all --for 10 | with the unit s, m, h or d",
                "pause work --all --for 0s | from 1s to 365d",
                "pause work --all --for 366d | from 1s to 365d",
                "peek work --all | add --key",
                "peek work --key k --limit 5 | --limit needs --all",
                "peek work --key k --all --limit 0 | from 1 to 10000",
                "purge work | give a key"
            })
    void aBadCommandLineIsRefusedWithItsCause(String line, String cause) {
        assertThat(queues(64, line)).contains(cause);
    }

    @Test
    void aBadRequestIsRefusedWithItsCause() throws Exception {
        declareRetrying(true);
        for (String value : List.of("0", "-1", "1.5", "\"soon\"", "31536000001")) {
            assertThat(api.put(QUEUE + "/pause", "{\"duration_milliseconds\":" + value + "}")
                            .expect(400)
                            .text())
                    .contains("duration_milliseconds must be");
        }
        assertThat(api.put(QUEUE + "/pause", "{\"duration\":5}").expect(400).text())
                .contains("unknown field");
        api.post(KEYS + "stuck/retry", "{\"dry_run\":true}").expect(400);
        assertThat(api.post(KEYS + "stuck/skip", "{}").expect(400).text()).contains("from 1 to 100 keys");
        assertThat(api.post(KEYS + "stuck/skip", "{\"keys\":[{\"key\":\"k\"}]}")
                        .expect(400)
                        .text())
                .contains("needs the sequence");
        assertThat(api.post(KEYS + "purge", "{}").expect(400).text()).contains("missing key");
        api.post(KEYS + "purge", "{\"key\":\"k\",\"from\":-1}").expect(400);
        assertThat(api.get(KEYS + "messages?key=k&count=1001").expect(400).text())
                .contains("from 1 to 1000");
        assertThat(state()).isEqualTo("running");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void allRetryingKeysAreRetriedOnlyAfterConfirmation(boolean isElastic) throws Exception {
        declareRetrying(isElastic);
        publishToEach(keys(30), "");
        fail(30);

        assertThat(queues(0, "retry work --stuck-keys --dry-run")).startsWith("Keys to retry: 30; these 20 are");
        assertThat(queues(64, "retry work --stuck-keys")).contains("k0\tretrying", "Nothing was changed");
        assertThat(drain("work")).isEmpty();
        CommandLineRun confirmed = CommandLineRun.answering(
                "y",
                "queues",
                "retry",
                "work",
                "--stuck-keys",
                "--uri",
                api.base().toString());
        assertThat(confirmed.out()).endsWith("Keys retried: 30\n");
        assertThat(drain("work")).hasSize(30);
    }

    @Test
    void retryingAllKeysLeavesThePausedOnes() throws Exception {
        declareRetrying(true);
        publishToEach(keys(2), "");
        fail(2);
        queues(0, "pause work k0");
        assertThat(Api.json(queues(0, "retry work --stuck-keys --yes --format json"))
                        .path("total")
                        .asInt())
                .isOne();
        assertThat(drain("work")).containsExactly("k1");
    }

    @Test
    void skippingAllKeysTakesOneFailingMessageOfEachBeyondTheFirstPage() throws Exception {
        declareRetrying(true);
        publishToEach(keys(1_100), " first");
        fail(1_100);
        publishToEach(keys(1_100), " second");
        queues(0, "pause work healthy");
        publishToEach(List.of("healthy"), "");

        assertThat(queues(0, "skip work --stuck-keys --yes"))
                .contains("Keys to skip: 1,100\n", "\nk1099\t")
                .doesNotContain("healthy")
                .endsWith("1,100 dead-lettered\n");
        await().until(() -> channel.messageCount("dead") == 1_100);
        assertThat(drain("dead")).allMatch(body -> body.endsWith("first"));
        assertThat(channel.messageCount("work")).isEqualTo(1_101);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSkipLeavesAMessageThatThePreviewDidNotShow(boolean isElastic) throws Exception {
        declareRetrying(isElastic);
        publishToEach(keys(1), " shown");
        fail(1);
        String sequence =
                api.get(KEYS + "stuck/skip").json().at("/keys/0/sequence").asText();
        queues(0, "retry work k0");
        assertThat(drain("work")).containsExactly("k0 shown");
        publishToEach(keys(1), " later");
        fail(1);

        JsonNode answer = api.post(KEYS + "stuck/skip", "{\"keys\":[{\"key\":\"k0\",\"sequence\":" + sequence + "}]}")
                .json();
        assertThat(answer.at("/results/0").asText()).isEqualTo("other_position");
        assertThat(channel.messageCount("work")).isOne();
    }

    @Test
    void skippingAllKeysDropsNothingWithoutConsent() throws Exception {
        declareRetrying(true);
        channel.queueDelete("dead");
        publishToEach(keys(3), "");
        fail(3);

        CommandLineRun run = CommandLineRun.answering(
                "y",
                "queues",
                "skip",
                "work",
                "--stuck-keys",
                "--uri",
                api.base().toString());
        assertThat(run.code()).isEqualTo(69);
        assertThat(run.out()).contains("3 not skipped, because no queue would receive");
        assertThat(queues(0, "skip work --stuck-keys --yes")).contains("3 dropped");
        assertThat(stuck()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aKeysPagedOutBacklogIsListedAndPurged(boolean isElastic) throws Exception {
        declareRetrying(isElastic);
        for (int i = 0; i < 1_500; i++) {
            for (String key : keys(2)) {
                byte[] body = (key + " " + i + " ".repeat(4_000)).getBytes(UTF_8);
                channel.basicPublish("amq.fanout", key, new AMQP.BasicProperties(), body);
            }
        }
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        await().until(() -> api.get(QUEUE).json().path("messages_paged_out").asInt() > 0);
        fail(1);

        JsonNode all = Api.json(queues(0, "peek work --key k0 --all --limit 2000 --format json"));
        assertThat(all.path("complete").asBoolean()).isTrue();
        assertThat(all.path("messages")
                        .valueStream()
                        .map(one -> one.path("payload").asText().strip()))
                .isEqualTo(IntStream.range(0, 1_500).mapToObj(i -> "k0 " + i).toList());
        assertThat(queues(0, "peek work --key k0 --all")).contains("oldest 100 messages", "may have more");
        assertThat(queues(0, "purge work k0 --dry-run")).isEqualTo("Messages to purge: 1,500\n");
        assertThat(queues(64, "purge work k0")).contains("Nothing was changed");

        assertThat(queues(0, "purge work k0 --yes")).endsWith("Messages purged: 1,500\n");
        assertThat(stuck()).isZero();
        assertThat(channel.messageCount("dead")).isZero();
        assertThat(drain("work")).hasSize(1_500).allMatch(body -> body.startsWith("k1 "));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void purgingKeysOneAfterAnotherLeavesTheOthersInOrder(boolean isElastic) throws Exception {
        declareRetrying(isElastic);
        for (int round = 0; round < 3; round++) {
            publishToEach(keys(3), " " + round);
        }
        assertThat(queues(0, "purge work k2 --yes")).endsWith("Messages purged: 3\n");
        assertThat(queues(0, "purge work k0 --yes")).endsWith("Messages purged: 3\n");
        assertThat(channel.messageCount("work")).isEqualTo(3);
        assertThat(drain("work")).containsExactly("k1 0", "k1 1", "k1 2");
    }

    @Test
    void aPurgeLeavesHeldMessagesAndThosePublishedAfterItsPreview() throws Exception {
        declareRetrying(true);
        publishToEach(List.of("k", "k", "k"), " old");
        GetResponse held = channel.basicGet("work", false);
        String before = api.post(KEYS + "purge", "{\"key\":\"k\",\"dry_run\":true}")
                .json()
                .path("before")
                .asText();
        publishToEach(List.of("k"), " new");

        JsonNode result = api.post(KEYS + "purge", "{\"key\":\"k\",\"before\":\"" + before + "\"}")
                .json();
        assertThat(result.path("purged").asInt()).isEqualTo(2);
        assertThat(result.path("unacknowledged").asInt()).isOne();
        channel.basicAck(held.getEnvelope().getDeliveryTag(), false);
        assertThat(drain("work")).containsExactly("k new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stuckKeysAreSearchedPagedAndRetriedBySearch(boolean isElastic) throws Exception {
        declareRetrying(isElastic);
        publishToEach(keys(25), "");
        fail(25);
        List<String> paged = IntStream.of(0, 10, 20)
                .mapToObj(offset ->
                        api.get(KEYS + "stuck?count=10&offset=" + offset).json())
                .flatMap(page -> page.findValuesAsText("key").stream())
                .toList();
        assertThat(paged).containsExactlyInAnyOrderElementsOf(keys(25));

        JsonNode found = api.get(KEYS + "stuck?search=K2&offset=4").json();
        assertThat(found.path("total").asInt()).isEqualTo(6);
        assertThat(found.findValuesAsText("key")).hasSize(2).allMatch(key -> key.startsWith("k2"));
        assertThat(api.get(KEYS + "stuck/skip?search=k24").json().findValuesAsText("key"))
                .containsExactly("k24");
        api.get(KEYS + "stuck?count=1001").expect(400);
        api.get(KEYS + "stuck?search=" + "k".repeat(2049)).expect(400);
        api.post(KEYS + "stuck/retry?search=k2", "{}").expect(400);

        assertThat(api.post(KEYS + "stuck/retry", "{\"search\":\"k2\"}")
                        .json()
                        .path("total")
                        .asInt())
                .isEqualTo(6);
        assertThat(drain("work")).containsExactlyInAnyOrder("k2", "k20", "k21", "k22", "k23", "k24");
    }

    @Test
    void theLongestLinesNameTheirKeysToThoseWhoMayReadThem() throws Exception {
        declare("work", Map.of("x-elastic", true, "x-elastic-buckets", 16));
        channel.queueBind("work", "amq.fanout", "");
        publishToEach(keys(100), "");
        publishToEach(Collections.nCopies(40, "acme"), "");
        assertThat(api.get(QUEUE + "/members").json().at("/longest_lines/0/key").asText())
                .isEqualTo("acme");
        assertThat(user("", "").get(QUEUE + "/members").expect(200).text()).doesNotContain("acme", "61636d65");
    }
}
