package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.demo.DemoCommand;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The commands that generate load, {@code perf} and {@code demo}, against a broker in this process. */
@Tag("slow")
class LoadCommandsTest {
    private static JumpMq broker = start();

    private static JumpMq start() {
        return JumpMq.builder().host("127.0.0.1").port(0).start();
    }

    @BeforeAll
    static void isThere() {
        assertThat(broker.port()).isPositive();
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private record Result(int code, String out, String err) {}

    private static Result run(String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StringWriter err = new StringWriter();
        Console console = new Console(InputStream.nullInputStream(), out, new PrintWriter(err, true), false, false);
        Map<String, Supplier<?>> commands = Main.commands(console);
        commands.put(
                "demo",
                () -> new DemoCommand(console, () -> {
                    throw new AssertionError("somebody answers");
                }));
        int code = JumpMqCommand.run(console, commands, arguments);
        return new Result(code, out.toString(UTF_8), err.toString());
    }

    private static JsonNode perf(String... more) throws Exception {
        List<String> arguments = new ArrayList<>(List.of("perf", "--uri", broker.uri(), "--format", "json"));
        arguments.addAll(List.of(more));
        Result result = run(arguments.toArray(String[]::new));
        assertThat(result.code()).as(result.err()).isZero();
        return new ObjectMapper().readTree(result.out());
    }

    @Test
    void perfCountsEveryMessageOnce() throws Exception {
        JsonNode result = perf("-u", "counted", "-x", "2", "-y", "2", "-C", "5000", "-D", "10000", "-s", "100");
        assertThat(result.get("sent").asLong()).isEqualTo(10_000);
        assertThat(result.get("received").asLong()).isEqualTo(10_000);
        assertThat(result.get("latency_us").get("p50").asLong()).isPositive();
    }

    @Test
    void perfSendsBodiesThatTakeSeveralFrames() throws Exception {
        JsonNode result = perf("-u", "large", "-s", "300000", "-C", "20", "-D", "20");
        assertThat(result.get("received").asLong()).isEqualTo(20);
        assertThat(result.get("latency_us").get("max").asLong()).isPositive().isLessThan(60_000_000);
    }

    @Test
    void perfCountsConfirmsAndReturns() throws Exception {
        JsonNode confirmed = perf("-u", "confirmed", "-y", "0", "-c", "50", "-C", "3000", "-f", "persistent");
        assertThat(confirmed.get("confirmed").asLong()).isEqualTo(3000);
        JsonNode returned = perf("-e", "amq.fanout", "-p", "-y", "0", "-c", "10", "-C", "100", "-f", "mandatory");
        assertThat(returned.get("returned").asLong()).isEqualTo(100);
    }

    @Test
    void perfSpreadsRandomKeysOverAHashExchange() throws Exception {
        JsonNode result = perf(
                "-t",
                "x-consistent-hash",
                "-e",
                "spread",
                "--queue-pattern",
                "spread-%d",
                "--queue-pattern-to",
                "4",
                "-y",
                "4",
                "-K",
                "-C",
                "20000",
                "-D",
                "20000");
        assertThat(result.get("received").asLong()).isEqualTo(20_000);
    }

    @Test
    void perfSpeaksAmqp10AsWell() throws Exception {
        JsonNode confirmed = perf("--amqp10", "-u", "ten", "-c", "50", "-C", "3000", "-D", "3000", "-q", "100");
        assertThat(confirmed.get("received").asLong()).isEqualTo(3000);
        JsonNode spread = perf(
                "--amqp10", "-t", "x-consistent-hash", "-e", "ten", "-u", "ten-1", "-K", "-C", "3000", "-D", "3000");
        assertThat(spread.get("received").asLong()).isEqualTo(3000);
        JsonNode returned = perf("--amqp10", "-e", "amq.fanout", "-p", "-y", "0", "-c", "10", "-C", "100");
        assertThat(returned.get("returned").asLong()).isEqualTo(100);
    }

    @Test
    void perfKeepsToARate() throws Exception {
        JsonNode result = perf("-u", "slow", "-r", "500", "-C", "250", "-D", "250");
        assertThat(result.get("seconds").asDouble()).isGreaterThan(0.45);
    }

    @Test
    void perfReportsAnErrorInOneLine() {
        assertThat(run("perf", "--uri", "http://localhost").err())
                .isEqualTo(
                        "jumpmq: --uri must be an AMQP URI without TLS, such as amqp://guest:guest@localhost:5672\n");
        assertThat(run("perf", "--size", "4").code()).isEqualTo(2);
        Result refused = run("perf", "--uri", broker.uri().replace("guest:guest", "guest:wrong"));
        assertThat(refused.code()).isEqualTo(3);
        assertThat(refused.err()).contains("ACCESS_REFUSED").hasLineCount(1);
        Result nobody = run("perf", "--uri", "amqp://127.0.0.1:1");
        assertThat(nobody.err()).isEqualTo("jumpmq: cannot connect to 127.0.0.1:1; start the broker, or check --uri\n");
    }

    @Test
    void theDemosMeasurementsMatchItsPredictions() throws Exception {
        Result result = run("demo", "ring", "--uri", broker.uri(), "--messages", "20000", "--format", "json");
        assertThat(result.code()).as(result.out() + result.err()).isZero();
        JsonNode json = new ObjectMapper().readTree(result.out());
        assertThat(json.get("steps")).hasSize(4);
        JsonNode leaves = json.get("steps").get(2);
        assertThat(leaves.get("predicted_moved").asDouble())
                .isEqualTo(3.0 / 14, org.assertj.core.data.Offset.offset(1e-9));
        long sum = 0;
        for (JsonNode count : leaves.get("counts")) {
            sum += count.asLong();
        }
        assertThat(sum).isEqualTo(20_000);
    }

    @Test
    void theElasticDemoKeepsOrderWhereAPlainQueueDoesNot() throws Exception {
        Result result = run("demo", "elastic", "--uri", broker.uri(), "--keys", "500", "--format", "json");
        assertThat(result.code()).as(result.out() + result.err()).isZero();
        JsonNode steps = new ObjectMapper().readTree(result.out()).get("steps");
        assertThat(steps.findValuesAsText("consumers")).containsExactly("13", "12", "11", "12");
        assertThat(steps).allSatisfy(step -> {
            assertThat(step.get("observed_moved").asDouble()).isBetween(0.03, 0.15);
            assertThat(step.get("keys_out_of_order").asInt()).isZero();
            assertThat(step.get("plain_queue_keys_out_of_order").asInt()).isPositive();
        });
    }

    @Test
    void theFullDemoMeasuresKeyOrderAndLoadBalanceWithAndWithoutTheirFeatures() throws Exception {
        Result result = run("demo", "--uri", broker.uri(), "--messages", "3000", "--format", "json");
        assertThat(result.code()).as(result.out() + result.err()).isZero();
        JsonNode json = new ObjectMapper().readTree(result.out());
        assertThat(json.fieldNames())
                .toIterable()
                .containsExactlyInAnyOrder("good", "compare", "tenants", "messages", "steps", "ordered", "balance");
        for (String side : List.of("ring", "elastic")) {
            JsonNode measured = json.get("compare").get(side);
            assertThat(measured.get("processed").asInt()
                            + measured.get("backlog").asInt())
                    .isEqualTo(json.at("/compare/messages").asInt());
            assertThat(measured.get("keys_out_of_order").asInt()).isZero();
        }
        // In the demo's run time, the slow consumer cannot process all of its queue's messages, least of all on a busy
        // machine. So a backlog always remains.
        assertThat(json.at("/compare/ring/backlog").asInt()).isPositive();
        // Without tenants, the flood's 1,200 messages take the consumers at least 6 s.
        assertThat(json.at("/tenants/with/longest_wait_ms").asLong())
                .isPositive()
                .isLessThan(json.at("/tenants/without/longest_wait_ms").asLong());
        assertThat(json.at("/tenants/with/keys_out_of_order").asInt(-1)).isZero();
        assertThat(json.get("steps")).hasSize(4);
        assertThat(json.at("/ordered/out_of_order_before").asInt()).isPositive();
        assertThat(json.at("/ordered/out_of_order_after").asInt(-1)).isZero();
        assertThat(json.at("/balance/busiest_before").asDouble()).isGreaterThan(1.4);
        assertThat(json.at("/balance/busiest_after").asDouble()).isBetween(1.0, 1.15);
    }

    @Test
    void demoComparePrintsPlainRowsAndDeletesItsDurableQueue() throws Exception {
        try (JumpMq own =
                JumpMq.builder().host("127.0.0.1").port(0).management(0).start()) {
            Result result = run("demo", "compare", "--uri", own.uri());
            assertThat(result.code()).as(result.out() + result.err()).isZero();
            assertThat(result.out())
                    .contains("x-queue-type=elastic", "other keys held up by it")
                    .containsPattern("14 s( +[0-9,]+ +[0-9.]+ s){2}\n")
                    .containsPattern("keys out of order +0 +0\n")
                    .doesNotContain("\u001b");

            Result queues = run("ctl", "--uri", "http://127.0.0.1:" + own.managementPort(), "list_queues", "name");
            assertThat(queues.code()).as(queues.err()).isZero();
            assertThat(queues.out()).doesNotContain("jumpmq-demo");
        }
    }

    @Test
    void demoCompareRefusesTheMessagesOption() {
        Result result = run("demo", "compare", "--uri", broker.uri(), "--messages", "3000");
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains("'demo compare' does not take --messages");
    }

    @Test
    void theDemosTextOutputHasBarCharts() {
        Result result = run("demo", "ring", "--uri", broker.uri(), "--messages", "3000");
        assertThat(result.out())
                .contains("queue-5 joins with weight 2", "keys that move: predicted 25.00 %", "█")
                .doesNotContain("\u001b");
    }
}
