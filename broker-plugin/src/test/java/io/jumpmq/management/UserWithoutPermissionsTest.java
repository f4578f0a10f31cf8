package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What a user without permissions can learn about messages, and how much work that user can ask for. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UserWithoutPermissionsTest {
    private static final String RING = "rings/%2f/ring";
    private static final String KEY = "private-key";
    private static final int QUEUES = 5_000;

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api admin = Api.of(broker);
    private final Api nobody = admin.as("nobody", "p");

    private static String list(int from, int to, IntFunction<String> item) {
        return IntStream.range(from, to).mapToObj(item).collect(Collectors.joining(","));
    }

    private static String weights(int from, int to, int weight) {
        return "{\"weights\":{" + list(from, to, i -> "\"q" + i + "\":" + weight) + "}}";
    }

    @BeforeAll
    void setUp() throws Exception {
        admin.post("definitions", """
                {"users": [{"name": "nobody", "password": "p", "tags": "management"},
                           {"name": "reader", "password": "p", "tags": "management"},
                           {"name": "monitor", "password": "p", "tags": "monitoring"}],
                 "permissions": [{"user": "nobody", "vhost": "/", "configure": "^$", "write": "^$", "read": "^$"},
                                 {"user": "reader", "vhost": "/", "configure": "^$", "write": "^$", "read": "^ring$"}],
                 "exchanges": [{"name": "ring", "vhost": "/", "type": "x-consistent-hash"},
                               {"name": "wide", "vhost": "/", "type": "x-consistent-hash"}],
                 "queues": [QUEUES]}
                """.replace(
                                "QUEUES", list(0, QUEUES, i -> "{\"name\":\"q" + i + "\",\"vhost\":\"/\"}")))
                .expect(204);
        admin.put(RING + "/weights", weights(0, 1, 1)).expect(200);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setVirtualHost("/");
        try (Connection connection = factory.newConnection()) {
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            for (int i = 0; i < 2_000; i++) {
                channel.basicPublish("ring", KEY, null, new byte[0]);
            }
            channel.waitForConfirmsOrDie();
        }
    }

    @AfterAll
    void stop() {
        broker.close();
    }

    private static List<JsonNode> answers(Api api) {
        return List.of(
                api.get(RING).expect(200).json(),
                api.get(RING + "/uniformity").expect(200).json(),
                api.get(RING + "/history/1/revert").expect(200).json(),
                api.post(RING + "/preview", "{\"weights\":{\"q0\":0,\"q1\":1}}")
                        .expect(200)
                        .json());
    }

    @Test
    void hotKeysAndTheirHashesNeedReadPermission() {
        String hash = admin.get(RING).json().at("/hot_keys/0/hash").asText();
        assertThat(answers(admin.as("reader", "p")))
                .allSatisfy(answer -> assertThat(answer.toString()).contains(KEY));
        for (Api api : List.of(nobody, admin.as("monitor", "p"))) {
            assertThat(answers(api))
                    .allSatisfy(answer ->
                            assertThat(answer.toString()).contains("(hidden)").doesNotContain(KEY, hash));
        }
    }

    @Test
    void ringPreviewOmitsTheShareOfMovedMessagesIfTheUserMayNotSeeTheKeys() {
        String uri = "http://nobody:p@127.0.0.1:" + broker.managementPort();
        CommandLineRun preview = CommandLineRun.of("ring", "preview", "ring", "q1=1", "--uri", uri);
        assertThat(preview.out()).contains("50.0% of all keys move").doesNotContain("of the messages");
    }

    @Test
    @Tag("slow")
    void aPreviewThatMovesKeysBetweenMillionsOfQueuePairsListsOnlyTheLargestFlows() {
        admin.put("rings/%2f/wide/weights", weights(0, QUEUES / 2, 1)).expect(200);
        Api.Answer preview = nobody.post("rings/%2f/wide/preview", weights(QUEUES / 2, QUEUES, 1));
        assertThat(preview.expect(200).json().path("flows").size()).isEqualTo(10_000);
        assertThat(preview.json().path("flows_omitted").asInt()).isEqualTo(QUEUES / 2 * (QUEUES / 2) - 10_000);
        nobody.post("rings/%2f/wide/preview", weights(0, 1, 2)).expect(200);
    }

    @Test
    void theNumberOfQueuesInADrainStatusRequestIsLimited() {
        IntFunction<String> mark = i -> "{\"name\":\"gone" + i + "\",\"position\":1}";
        Api.Answer refused = nobody.post(RING + "/drained", "{\"queues\":[" + list(0, 20_000, mark) + "]}");
        assertThat(refused.expect(400).text()).contains("at most 15000 marks");
    }

    @Test
    void anUnauthorizedRingChangeIsRefusedBeforeItsBodyIsParsed() {
        nobody.put(RING, "no JSON").expect(401);
        nobody.put(RING + "/weights", "no JSON").expect(401);
    }

    @Test
    @Tag("slow")
    void aListRequestWithTooManyColumnsOrSortKeysOrACostlyRegexIsRefused() {
        nobody.get("queues?columns=" + "a,".repeat(5_000)).expect(400);
        nobody.get("queues?sort=" + "a.".repeat(5_000)).expect(400);
        String costlyForAll = Api.encoded(".?".repeat(28) + "[!?]");
        assertThat(nobody.get("queues?use_regex=true&name=" + costlyForAll)
                        .expect(400)
                        .text())
                .contains("too long to match all names");
    }

    @Test
    void errorsDoNotRepeatALargeRequest() {
        assertThat(nobody.get(RING + "/locate?hex=" + "z".repeat(10_000))
                        .expect(400)
                        .text())
                .hasSizeLessThan(200);
        assertThat(nobody.post(RING + "/preview", "{\"weights\":{\"q0\":\"" + "z".repeat(500_000) + "\"}}")
                        .expect(400)
                        .text())
                .hasSizeLessThan(5_000);
    }

    @Test
    void aRequestWithBothKeyAndHexIsRefused() {
        assertThat(nobody.get(RING + "/locate?key=a&hex=62").expect(400).text()).contains("not both");
    }
}
