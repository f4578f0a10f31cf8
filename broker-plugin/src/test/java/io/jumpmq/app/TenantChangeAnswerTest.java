package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cluster.link.FaultProxy;
import io.jumpmq.management.Api;
import io.jumpmq.testing.Timeouts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A tenant's pause, resume or override succeeds only once the queue's leader has applied it. The node n1 leads the
 * catalog, and n2 leads the queue.
 */
@Tag("slow")
class TenantChangeAnswerTest {
    private static final String QUEUE = "queues/%2F/jobs";
    private static final String TENANTS = QUEUE + "/tenants";
    private static final String ACME = "{\"tenant\": \"acme\"}";

    private final List<JumpMq> nodes = new ArrayList<>();
    private final List<FaultProxy> proxies = new ArrayList<>();
    private final List<JumpMq> routers = new ArrayList<>();
    private Path secret;

    @BeforeEach
    void startThreeNodesBehindProxies(@TempDir Path folder) throws Exception {
        secret = folder.resolve("secret");
        for (int number = 1; number <= 3; number++) {
            int port = Ports.free();
            proxies.add(new FaultProxy(
                    new InetSocketAddress("127.0.0.2", port),
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                    1));
            Map<String, String> settings = Map.of(
                    "cluster.port",
                    "127.0.0.1:" + port,
                    "cluster.host",
                    "127.0.0.2",
                    "cluster.secret_file",
                    secret.toString(),
                    "cluster.propagation_timeout",
                    "0");
            nodes.add(EmbeddedCluster.startNode(
                    number, folder, settings, number == 1 ? null : EmbeddedCluster.address(nodes.get(0))));
        }
        EmbeddedCluster.awaitVoters(nodes);
    }

    @AfterEach
    void stop() {
        proxies.forEach(FaultProxy::mend);
        routers.forEach(JumpMq::close);
        nodes.forEach(JumpMq::close);
        proxies.forEach(FaultProxy::close);
    }

    private Api node(int number) {
        return Api.of(nodes.get(number - 1));
    }

    private Api startRouter() throws Exception {
        routers.add(EmbeddedRouter.builder("r1", EmbeddedCluster.address(nodes.get(0)), secret)
                .management(0)
                .start());
        return Api.of(routers.get(0));
    }

    private void declareOnTheSecondNode(String type) {
        node(2).put(QUEUE + "?await=all", """
                        {"durable": true, "arguments": {"x-queue-type": "%s", "x-elastic": true, "x-tenant-word": 1}}""".formatted(type)).expect(201);
    }

    private void cut(int one, int other) {
        proxies.get(one - 1).cut("n" + other);
        proxies.get(other - 1).cut("n" + one);
    }

    /** The tenants with a pause or an override, as the queue's leader lists them. */
    private static List<String> listed(Api through) {
        return through.get(TENANTS).expect(200).json().findValuesAsText("tenant");
    }

    private boolean hasStoredAChange(int number) {
        return !nodes.get(number - 1)
                .running()
                .node()
                .broker()
                .catalog()
                .vhost("/")
                .queue("jobs")
                .tenantOverrides()
                .isEmpty();
    }

    @Test
    void changesGet504WhileTheLeaderIsDownAndTakeEffectWhenItReturns() {
        declareOnTheSecondNode("classic");
        node(1).post(TENANTS + "/pause", "{\"tenant\": \"resumed\"}").expect(204);
        cut(1, 2);

        JsonNode error = node(1).post(TENANTS + "/pause", ACME).expect(504).json();
        assertThat(error.path("error").asText()).isEqualTo("outcome_unknown");
        assertThat(error.path("reason").asText()).contains("the change is stored", "queue 'jobs'");
        node(1).post(TENANTS + "/resume", "{\"tenant\": \"resumed\"}").expect(504);
        node(1).put(TENANTS + "/overrides?await=all", "{\"overrides\": {\"full\": {\"max_length\": 0}}}")
                .expect(504);
        CommandLineRun repeated = CommandLineRun.of(("queues pause jobs --tenant acme --uri http://127.0.0.1:"
                        + nodes.get(0).managementPort())
                .split(" "));
        assertThat(repeated.code()).isEqualTo(75);
        assertThat(repeated.err()).contains("the change is stored");
        assertThat(repeated.out()).doesNotContain("is paused");

        proxies.forEach(FaultProxy::mend);
        await().until(() -> node(1).post(TENANTS + "/pause", ACME).status() == 204);
        assertThat(listed(node(2))).containsExactly("acme", "full");
    }

    @Test
    void aPauseWaitsForALeaderThatAnswersButLacksTheChange() throws Exception {
        declareOnTheSecondNode("classic");
        cut(1, 2);

        CompletableFuture<Api.Answer> answer =
                CompletableFuture.supplyAsync(() -> node(3).post(TENANTS + "/pause", ACME));
        await().until(() -> hasStoredAChange(3));
        await().during(Duration.ofMillis(500))
                .failFast(answer::isDone)
                .until(() -> listed(node(3)).isEmpty());

        proxies.forEach(FaultProxy::mend);
        answer.get(Timeouts.SECONDS, TimeUnit.SECONDS).expect(204);
        assertThat(listed(node(2))).containsExactly("acme");
    }

    @Test
    void aPauseGets504IfTheLeaderIsReplacedBeforeItHasTheChange() {
        declareOnTheSecondNode("quorum");
        await().until(() -> node(1).get(QUEUE).json().path("in_sync").size() == 3);
        cut(1, 2);

        node(1).post(TENANTS + "/pause", ACME).expect(504);

        await().until(() -> node(1).post(TENANTS + "/pause", ACME).status() == 204);
        assertThat(node(1).get(QUEUE).json().path("leader").asText()).isNotEqualTo("n2");
        assertThat(listed(node(1))).containsExactly("acme");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLeaderOnASlowLinkHasEachChangeBeforeItIsAnswered(boolean throughRouter) throws Exception {
        Api api = throughRouter ? startRouter() : node(1);
        declareOnTheSecondNode("quorum");
        await().until(() -> api.get(TENANTS).status() == 200);
        proxies.get(1).slow(100, 0);

        api.post(TENANTS + "/pause", ACME).expect(204);
        assertThat(hasStoredAChange(2)).isTrue();
        api.post(TENANTS + "/resume", ACME).expect(200);
        assertThat(hasStoredAChange(2)).isFalse();
    }
}
