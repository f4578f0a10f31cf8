package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cluster.link.FaultProxy;
import io.jumpmq.management.Api;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Route;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.User;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that has missed changes says neither "gone" nor "done" from its own catalog. */
@Tag("slow")
class NodeBehindTest {
    private static final Path ROUTES = Path.of("src/test/resources/releases/routes.txt");

    /** The routes that change nothing, or only a node, and look up no object in the catalog first. */
    private static final Pattern NEEDS_NO_CATALOG = Pattern.compile(
            "GET .*|HEAD .*|.*preview.*|.*/drained|\\w+ /api/(ctl/|backups|cluster/|feature-flags|connections/username).*");

    private final List<JumpMq> nodes = new ArrayList<>();
    private final List<FaultProxy> proxies = new ArrayList<>();
    private JumpMq behind;

    @BeforeEach
    void startThreeNodesBehindProxies(@TempDir Path folder) throws Exception {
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
                    folder.resolve("secret").toString());
            nodes.add(EmbeddedCluster.startNode(
                    number, folder, settings, number == 1 ? null : EmbeddedCluster.address(nodes.get(0))));
        }
        EmbeddedCluster.awaitVoters(nodes);
        behind = nodes.get(2);
    }

    @AfterEach
    void stop() {
        proxies.forEach(FaultProxy::mend);
        nodes.forEach(JumpMq::close);
        proxies.forEach(FaultProxy::close);
    }

    private void isolateTheThirdNode() {
        for (int other = 0; other < 2; other++) {
            proxies.get(other).cut("n3");
            proxies.get(2).cut("n" + (other + 1));
        }
        await().until(behind.running().node().broker().commands()::isCutOff);
    }

    /** One test covers all of this, because it takes seconds until a node knows that it is cut off. */
    @Test
    void aNodeThatIsCutOffRefusesChangesButServesItsQueuesAndCatchesUpBeforeItsNextAnswer() throws Exception {
        Api majority = Api.of(nodes.get(0));
        Api minority = Api.of(behind);
        String user = "{\"password\": \"p\", \"tags\": \"\"}";
        minority.put("queues/%2F/known", "{\"durable\": true}").expect(201);
        minority.put("global-parameters/setting", "{\"value\": 1}").expect(201);
        minority.put("vhosts/closed", "{}").expect(201);
        minority.delete("permissions/closed/guest").expect(204);
        String message = """
                {"properties": {}, "routing_key": "known", "payload": "", "payload_encoding": "string"}""";
        minority.post("exchanges/%2F/amq.default/publish", message).expect(200);
        isolateTheThirdNode();
        majority.put("permissions/closed/guest", "{\"configure\": \".*\", \"write\": \"\", \"read\": \"\"}")
                .expect(201);
        majority.put("global-parameters/setting", "{\"value\": 2}").expect(204);
        majority.put("users/new", user).expect(201);
        majority.put("vhosts/new", "{}").expect(201);
        majority.put("queues/new/new", "{\"durable\": true}").expect(201);

        minority.put("global-parameters/setting", "{\"value\": 1}").expect(503);
        minority.put("queues/closed/q", "{}").expect(503);
        assertEveryChangingRouteRefuses("%2F");
        assertEveryChangingRouteRefuses("new");
        assertCommandsRefuse(
                "ctl delete_user new",
                "ctl set_user_tags new monitoring",
                "ctl change_password new secret",
                "ctl delete_queue new",
                "ctl update_vhost_metadata new --description text",
                "ring set new q=1 --yes");
        assertAmqpMethodsRefuse();
        minority.post("queues/%2F/known/move", "{\"exchange\": \"\", \"routing_key\": \"new\", \"count\": 1}")
                .expect(503);
        minority.delete("queues/%2F/known/contents").expect(204);
        minority.get("queues/%2F/new").expect(404);
        minority.post("ctl/revive", "{}").expect(204);

        proxies.forEach(FaultProxy::mend);
        await().until(() -> minority.put("queues/new/other", "{}"), answer -> answer.status() != 503)
                .expect(201);
        minority.delete("queues/new/new").expect(204);
        minority.delete("queues/new/new").expect(404);
        minority.put("queues/none/q", "{}").expect(404);
    }

    @Test
    void aChangeIsCheckedAgainstThePermissionsThatItsUserHasAfterTheNodeHasCaughtUp() throws Exception {
        Api majority = Api.of(nodes.get(0));
        Node node = behind.running().node();
        User atLogin = node.broker().catalog().user("guest");
        Call call = new Call(
                node.broker(), node.cluster(), atLogin, Map.of("vhost", "new"), Map.of(), name -> null, null, null);
        Route route = new Route(Call::vhost, 0, false, Route.Effect.CATALOG, unused -> null);

        majority.put("vhosts/new", "{}").expect(201);
        assertThat(route.admitAfterCatchingUp(call).user().mayEnter("new")).isTrue();

        majority.delete("users/guest").expect(204);
        assertThatThrownBy(() -> route.answer(call)).hasMessageContaining("the user has been deleted");
    }

    private void assertEveryChangingRouteRefuses(String vhost) throws IOException {
        String body = """
                {"ackmode": "ack_requeue_true", "count": 1, "encoding": "auto", "exchange": "new", "properties": {},
                 "routing_key": "new", "payload": "", "payload_encoding": "string"}""";
        List<String> routes = Files.readAllLines(ROUTES).stream()
                .filter(line -> line.contains(" /api/") && !line.startsWith("#"))
                .filter(NEEDS_NO_CATALOG.asMatchPredicate().negate())
                .toList();
        assertThat(routes).hasSizeGreaterThan(50).allSatisfy(route -> {
            String[] request = route.replace("{vhost}", vhost)
                    .replaceAll("\\{\\w+}", "new")
                    .split(" ", -1);
            var response = RouterScenario.ask(behind.managementPort(), request[0], request[1], body);
            assertThat(response.body()).as(route).contains("no_quorum");
            assertThat(response.statusCode()).as(route).isEqualTo(503);
        });
    }

    private void assertCommandsRefuse(String... commands) {
        assertThat(commands).allSatisfy(command -> {
            CommandLineRun run =
                    CommandLineRun.of((command + " --uri http://127.0.0.1:" + behind.managementPort()).split(" "));
            assertThat(run.err()).as(command).contains("cluster metadata cannot be changed now");
        });
    }

    private void assertAmqpMethodsRefuse() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(behind.uri());
        try (Connection connection = factory.newConnection()) {
            assertThatThrownBy(() -> connection.createChannel().queueDelete("new"))
                    .rootCause()
                    .hasMessageContaining("reply-code=406");
            assertThatThrownBy(() -> connection.createChannel().queuePurge("new"))
                    .rootCause()
                    .hasMessageContaining("reply-code=406");
            connection.createChannel().queueDeclare("known", true, false, false, null);
        }
    }
}
