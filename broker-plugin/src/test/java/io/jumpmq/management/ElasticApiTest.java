package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What operators see and change of an elastic queue: over HTTP, on the command line and in the metrics. */
@Tag("slow")
class ElasticApiTest {
    private static final String[] KEYS =
            IntStream.range(0, 200).mapToObj(i -> "customer-" + i).toArray(String[]::new);

    private final Api api = Api.of(Api.embedded());
    private final String queue = Api.unique("elastic");
    private final String members = "queues/%2f/" + queue + "/members";
    private ElasticScene scene;

    @BeforeEach
    void declare() throws Exception {
        scene = new ElasticScene(Api.embedded(), queue, Map.of("x-elastic-buckets", 16, "x-bucket-prefetch", 1));
    }

    @AfterEach
    void delete() {
        scene.close();
        api.delete("queues/%2f/" + queue);
    }

    private JsonNode members() {
        return api.get(members).expect(200).json();
    }

    private static List<String> column(JsonNode rows, String field) {
        return rows.valueStream().map(row -> row.path(field).asText()).toList();
    }

    private void awaitColumn(String field, String... values) {
        await().untilAsserted(() ->
                assertThat(column(members().path("members"), field)).containsExactly(values));
    }

    private String[] arguments(String line) {
        return Stream.concat(
                        Stream.of(("queues " + line).replace("QUEUE", queue).split(" ", -1)),
                        Stream.of("--uri", api.base().toString()))
                .toArray(String[]::new);
    }

    private CommandLineRun run(int code, String line) {
        CommandLineRun run = CommandLineRun.of(arguments(line));
        assertThat(run.code()).as(run.out() + run.err()).isEqualTo(code);
        return run;
    }

    private double metric(String name) throws Exception {
        return Scrape.of(Api.embedded().prometheusPort(), "/metrics")
                .value("jumpmq_elastic_" + name, Map.of("vhost", "/", "queue", queue));
    }

    @Test
    void membersAreListedWithTheirStatesSharesAndBacklogs() throws Exception {
        Channel leaving = scene.join("gone", 1);
        scene.join("heavy", 10_000);
        scene.join(null, 1);
        leaving.close();
        scene.publish(5, "customer-1");

        awaitColumn("state", "absent", "active", "standby");
        awaitColumn("messages_ready", "0", "4", "0");
        JsonNode all = members();
        assertThat(column(all.path("members"), "messages_unacknowledged")).containsExactly("0", "1", "0");
        assertThat(column(all.path("members"), "share")).containsExactly("0.0", "1.0", "0.0");
        assertThat(column(all.path("members"), "named")).containsExactly("true", "true", "false");
        assertThat(all.path("hash_on").asText()).isEqualTo("header customer");
        JsonNode found = api.get(members + "/locate?key=customer-1").expect(200).json();
        assertThat(column(all.path("longest_lines"), "bucket"))
                .containsExactly(found.path("bucket").asText());
        assertThat(run(0, "locate QUEUE customer-1").out())
                .isEqualTo("customer-1\t" + found.path("bucket") + "\theavy\theavy\t4\n");
        assertThat(CommandLineRun.withInput("637573746f6d65722d31\n".getBytes(UTF_8), arguments("locate QUEUE --hex"))
                        .out())
                .endsWith("2d31\t" + found.path("bucket") + "\theavy\theavy\t4\n");
        assertThat(api.get("queues/%2f/" + queue).json().path("elastic").asBoolean())
                .isTrue();
        await().until(() -> metric("largest_backlog_messages") == 4);
        await().until(() -> metric("ready_messages") == 4);
    }

    @Test
    void aMembersWeightCanBeSetBelowTheDefaultWeight() throws Exception {
        scene.join("fast", 1);
        scene.join("slow", 1);
        awaitColumn("buckets", "8", "8");
        assertThat(run(0, "set QUEUE slow=0.33 --yes").out()).contains("1 → 1", "1 → 0.33", "25.0% of all keys move");
        awaitColumn("weight", "1", "0.33");
        awaitColumn("buckets", "12", "4");
        assertThat(run(0, "preview QUEUE --add 1").out()).contains("0 → 1", "0.33 → 0.33");
        assertThat(api.get("definitions").json().findValues("member_weights"))
                .anyMatch(weights -> weights.path("slow").asDouble() == 0.33);

        run(0, "set QUEUE --unset slow --yes");
        awaitColumn("weight", "1", "1");
        awaitColumn("buckets", "8", "8");
    }

    @Test
    void theApiTheCommandAndTheGaugeAgreeOnHowManyConsumersAreNeeded() throws Exception {
        assertThat(members().at("/verdict/kind").asText()).isEqualTo("keeps_up");
        assertThat(metric("needed_consumers")).isZero();
        scene.publish(1, KEYS);
        await().until(() -> metric("needed_consumers") == 1);
        assertThat(members().at("/verdict/kind").asText()).isEqualTo("no_consumers");
        assertThat(run(0, "members QUEUE").out()).contains("The queue has no consumers.");
    }

    @Test
    void aPreviewMatchesTheRealJoinAndItsHandOversAreListed() throws Exception {
        scene.join("first", 1);
        scene.publish(1, KEYS);
        awaitColumn("messages_unacknowledged", "16");
        JsonNode preview =
                Api.json(run(0, "preview QUEUE --add 1 --format json").out());
        assertThat(preview.path("moved").asDouble()).isEqualTo(0.5);

        scene.join("second", 1);

        int moved = preview.path("messages_moved").asInt();
        awaitColumn("messages_ready", String.valueOf(KEYS.length - 16 - moved), String.valueOf(moved));
        JsonNode waiting = members().path("hand_overs");
        assertThat(column(waiting, "holder")).hasSize(8).containsOnly("first");
        assertThat(column(waiting, "owner")).containsOnly("second");
        assertThat(run(0, "members QUEUE").out()).contains("wait for a hand-over: 8", "Longest lines");
        await().until(() -> metric("buckets_waiting") == 8 && metric("longest_wait_seconds") > 0);
        assertThat(metric("longest_wait_seconds")).isLessThan(600);
        assertThat(metric("members")).isEqualTo(2);
        assertThat(metric("buckets_moved_total")).isEqualTo(8);
        assertThat(run(0, "preview QUEUE --remove second").out())
                .contains("50.0% of all keys move, with " + moved + " ready messages");
    }

    @Test
    void anOperatorsWeightOverridesTheConsumersUntilItIsUnset() throws Exception {
        scene.join("a", 1);
        scene.join("b", 3);
        assertThat(run(0, "set QUEUE b=1 --dry-run").out()).contains("75.0% → 50.0%");
        assertThat(run(2, "set QUEUE b=1").err()).contains("use --yes");
        assertThat(members().path("weights")).isEmpty();

        assertThat(run(0, "set QUEUE b=1 later=5 --yes").out()).contains("'later' is not a member now", "Done.");
        awaitColumn("buckets", "8", "8");
        assertThat(run(0, "members QUEUE").out()).contains("Operator weights: b=1 later=5");

        assertThat(run(0, "set QUEUE --unset b --yes").out()).contains("50.0% → 75.0%");
        awaitColumn("buckets", "4", "12");
        assertThat(members().path("weights")).isEqualTo(Api.json("{\"later\":5}"));
    }

    @Test
    void standbyConsumersAreListedWithTheirMember() throws Exception {
        scene.join("a", 1);
        assertThat(run(0, "members QUEUE").out()).doesNotContain("standby");
        scene.join("a", 1);
        assertThat(run(0, "members QUEUE").out()).contains("active (+1 standby)");
    }

    @Test
    void messagesWithoutAKeyAreCountedAndWarnedOf() throws Exception {
        scene.join("a", 1);
        scene.join("b", 1);
        assertThat(members().path("skewed").asBoolean()).isFalse();
        scene.publish(3_000, (String) null);

        assertThat(run(0, "members QUEUE").out()).contains("WARNING: nearly all", "Messages without a key: 3,000");
        await().until(() -> metric("skewed") == 1 && metric("messages_without_key_total") == 3_000);
    }

    @Test
    void userSuppliedTextCannotControlTheTerminal() {
        String other = "queues/%2f/" + queue + "-odd";
        api.put(other, "{\"arguments\":{\"x-elastic\":true,\"x-hash-header\":\"h\\u001b[2J\"}}")
                .expect(201);
        assertThat(run(0, "members QUEUE-odd").out()).contains("header h\uFFFD[2J", "No members.");
        assertThat(run(0, "locate QUEUE-odd a\tb").out()).matches("a\uFFFDb\t\\d+\t\t\t0\n");
        api.delete(other).expect(204);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            members nowhere                | 3 | no queue 'nowhere' in vhost '/'
            members                        | 2 | QUEUE
            -p other members QUEUE         | 2 | put --vhost after 'members'
            locate QUEUE --hex xyz         | 2 | not hexadecimal
            preview QUEUE                  | 2 | no change given
            preview QUEUE --add 1001       | 3 | from 0 to 1000 members
            preview QUEUE --remove nobody  | 3 | no member 'nobody' is present
            set QUEUE                      | 2 | no weights given
            set QUEUE a=0                  | 2 | from 1 to 10000
            set QUEUE a=1 --unset a        | 2 | both a weight and --unset
            set QUEUE amq.member-1=2       | 3 | anonymous member
            """)
    void theCommandsUseTheExitCodesOfTheRingCommands(String line, int code, String error) {
        assertThat(run(code, line).err()).contains(error).hasLineCount(1);
    }

    @Test
    void badRequestsAreRefused() {
        for (String weights : List.of(
                "{}",
                "[1]",
                "{\"a\":0}",
                "{\"a\":1.5}",
                "{\"a\":0.005}",
                "{\"a\":-0.5}",
                "{\"a\":1e999}",
                "{\"a\":10001}",
                "{\"\":1}")) {
            api.put(members + "/weights", "{\"weights\":" + weights + "}").expect(400);
        }
        for (String body : List.of("{\"add\":-1}", "{\"remove\":\"a\"}", "{\"remove\":[1]}", "{\"weights\":3}")) {
            api.post(members + "/preview", body).expect(400);
        }
        api.post(members + "/preview", " ".repeat(1 << 20) + "{}").expect(413);
        api.get(members + "/locate").expect(400);
        String plain = "queues/%2f/" + queue + "-plain";
        api.put(plain, "{}").expect(201);
        assertThat(api.get(plain + "/members").expect(400).text()).contains("not an elastic queue");
        api.delete(plain).expect(204);
    }

    @Test
    void viewingNeedsAccessToTheVirtualHostAndSettingNeedsReadAndWritePermission() {
        String name = Api.unique("user");
        Api user = api.as(name, "p");
        String weights = "{\"weights\":{\"a\":2}}";
        api.put("users/" + name, "{\"password\":\"p\",\"tags\":\"management\"}").expect(201);
        user.get(members).expect(401);
        user.get(members + "/locate?key=k").expect(401);
        user.post(members + "/preview", weights).expect(401);
        for (String[] allowed : new String[][] {{"", ".*"}, {".*", ""}, {".*", ".*"}}) {
            api.put(
                    "permissions/%2f/" + name,
                    "{\"configure\":\"\",\"write\":\"" + allowed[0] + "\",\"read\":\"" + allowed[1] + "\"}");
            user.post(members + "/preview", weights).expect(200);
            user.put(members + "/weights", weights).expect(allowed[0].equals(allowed[1]) ? 204 : 401);
        }
        api.delete("users/" + name).expect(204);
    }

    @Test
    void definitionsAndTheDataDirectoryKeepTheQueueAndItsWeights(@TempDir Path data) throws Exception {
        api.put(members + "/weights", "{\"weights\":{\"a\":3}}").expect(204);
        JsonNode exported = api.get("definitions/%2f")
                .json()
                .path("queues")
                .valueStream()
                .filter(one -> one.path("name").asText().equals(queue))
                .findAny()
                .orElseThrow();
        JumpMq.Builder builder =
                JumpMq.builder().host("127.0.0.1").port(-1).management(0).dataDirectory(data);
        try (JumpMq other = builder.start()) {
            Api.of(other).post("definitions", "{\"queues\":[" + exported + "]}").expect(204);
            assertThat(Api.of(other)
                            .post("definitions/%2f", "{\"queues\":[{\"name\":\"p\",\"member_weights\":{\"a\":1}}]}")
                            .expect(400)
                            .text())
                    .contains("queues[0] ('p')", "not an elastic queue");
        }
        try (JumpMq restarted = builder.start()) {
            JsonNode kept = Api.of(restarted).get(members).expect(200).json();
            assertThat(kept.path("weights")).isEqualTo(Api.json("{\"a\":3}"));
            assertThat(kept.path("bucket_count").asInt()).isEqualTo(16);
        }
    }
}
