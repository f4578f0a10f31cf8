package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.impl.AMQChannel;
import com.rabbitmq.client.impl.AMQConnection;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.LongStringHelper;
import com.rabbitmq.qpid.protonj2.client.Client;
import com.rabbitmq.qpid.protonj2.client.ConnectionOptions;
import com.rabbitmq.qpid.protonj2.client.Message;
import com.rabbitmq.qpid.protonj2.client.Receiver;
import com.rabbitmq.qpid.protonj2.client.ReceiverOptions;
import com.rabbitmq.qpid.protonj2.client.Sender;
import com.rabbitmq.qpid.protonj2.client.SenderOptions;
import com.rabbitmq.qpid.protonj2.types.Binary;
import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.config.Settings;
import io.jumpmq.management.Api;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real clients log in with tokens, over both protocols and HTTP. */
@Tag("slow")
class OAuthLoginTest {
    private static final String ALL = "mq.configure:*/* mq.read:*/*/* mq.write:*/*/*";
    private static final String INTERNAL_TOO = "auth_backends.2 = internal";
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final List<JumpMq> nodes = new ArrayList<>();
    private final long inAnHour = System.currentTimeMillis() / 1000 + 3600;
    private volatile long hoursAhead;

    @TempDir
    private Path directory;

    private TestIssuer issuer;
    private JumpMq broker;

    @BeforeEach
    void startIssuer() throws Exception {
        issuer = new TestIssuer(directory);
    }

    @AfterEach
    void stop() {
        issuer.close();
        nodes.forEach(JumpMq::close);
    }

    private void start(String... more) {
        Settings settings = ConfiguredBroker.settings(issuer.settings(more));
        String name = "n" + nodes.size();
        JumpMq.Builder builder = ConfiguredBroker.builder(settings)
                .management(0)
                .exactNodeName(name)
                .clock(() -> new SteadyClock(
                        () -> System.currentTimeMillis() + TimeUnit.HOURS.toMillis(hoursAhead), System::nanoTime));
        ClusterSettings cluster = ClusterSettings.of(settings, secretFor(settings), "127.0.0.1", name);
        if (cluster != null) {
            builder.cluster(cluster).dataDirectory(directory.resolve(name));
        }
        broker = builder.start();
        nodes.add(broker);
    }

    private static Map<String, String> secretFor(Settings settings) {
        return settings.chosen().contains("cluster.port")
                ? Map.of("JUMPMQ_CLUSTER_SECRET", "a secret for this test only")
                : Map.of();
    }

    private Connection connect(String user, String password) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(broker.port());
        factory.setUsername(user);
        factory.setPassword(password);
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }

    /**
     * Sends connection.update-secret directly on channel 0, because the Java client sends it only through a credentials
     * refresh service.
     */
    private static void updateSecret(Connection connection, String token) throws Exception {
        Field field = AMQConnection.class.getDeclaredField("_channel0");
        field.setAccessible(true);
        ((AMQChannel) field.get(connection))
                .exnWrappingRpc(new AMQImpl.Connection.UpdateSecret(LongStringHelper.asLongString(token), "test"));
    }

    /** Sends a request, and returns the status, a space and the body. */
    private String http(String method, String path, String authorization) throws Exception {
        HttpResponse<String> response = HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + broker.managementPort() + "/api/" + path))
                        .header("Authorization", authorization)
                        .method(method, HttpRequest.BodyPublishers.ofString(method.equals("PUT") ? "{}" : ""))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    private static String basic(String credentials) {
        return "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
    }

    private static void publish(Channel channel, String exchange, String key) throws IOException {
        channel.basicPublish(exchange, key, null, new byte[0]);
        channel.basicQos(0); // A round trip, which fails if the publish has closed the channel.
    }

    @Test
    void aTokenHasOnlyItsScopesEvenUnderTheNameOfAnAdministrator() throws Exception {
        start(INTERNAL_TOO);
        String scope = "mq.configure:%2F/mine-* mq.write:%2F/amq.topic/eu.*";
        String token = issuer.token("sub", "guest", "scope", scope, "groups", "g".repeat(9_000));
        try (Connection connection = connect("ignored", token)) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("mine-1", false, true, false, null);
            publish(channel, "amq.topic", "eu.orders");

            assertThatThrownBy(() -> publish(channel, "amq.topic", "us.orders"))
                    .hasStackTraceContaining("write access to topic 'us.orders'");
            assertThatThrownBy(() -> connection.createChannel().queueDeclare("yours", false, true, false, null))
                    .hasStackTraceContaining("access to queue 'yours' in vhost '/' refused for user 'guest'");
        }
        assertThat(http("GET", "whoami", "Bearer " + token)).startsWith("401").contains("no management tag");
        assertThatThrownBy(() -> connect("", issuer.token("scope", "mq.read:other/*")))
                .hasStackTraceContaining("access to vhost '/' refused");
    }

    @Test
    void onlyListedBackendsAdmitClients() throws Exception {
        start();
        assertThatThrownBy(() -> connect("guest", "guest")).isInstanceOf(AuthenticationFailureException.class);
        assertThat(http("GET", "whoami", basic("guest:guest"))).startsWith("401");

        start("http_dispatch.auth_backends.1 = internal");
        assertThat(http("GET", "whoami", basic("guest:guest"))).startsWith("200");
        assertThat(http("GET", "whoami", "Bearer " + issuer.token("scope", "mq.tag:management")))
                .startsWith("401");

        start(INTERNAL_TOO, "management.disable_basic_auth = true");
        connect("guest", "guest").close();
        assertThat(http("GET", "whoami", basic("guest:guest"))).startsWith("401");
    }

    @Test
    void theFirstBackendThatAdmitsAClientDeterminesItsUserName() throws Exception {
        String token = issuer.token("scope", "mq.tag:management");
        for (String[] backendAndUser : new String[][] {{"auth_backends.0 = internal", "bob"}, {INTERNAL_TOO, "ada"}}) {
            start(backendAndUser[0]);
            Api.of(broker)
                    .put("users/bob", "{\"tags\": \"management\", \"password\": \"" + token + "\"}")
                    .expect(201);
            assertThat(http("GET", "whoami", basic("bob:" + token))).contains("200", '"' + backendAndUser[1] + '"');
        }
    }

    @Test
    void theHttpApiTakesATokenAsBearerOrAsPasswordEvenAfterManyFailures() throws Exception {
        start("auth_backends.0 = internal");
        String token = issuer.token("scope", "mq.tag:administrator");
        for (int i = 0; i < LoginGuard.MAX_FAILURES; i++) {
            assertThat(http("GET", "whoami", basic(":wrong"))).startsWith("401");
        }
        assertThat(http("GET", "whoami", basic(":wrong"))).startsWith("429");

        assertThat(http("GET", "whoami", basic(":" + token))).contains("200", "\"ada\"", "administrator");
        String longest = issuer.token("scope", "mq.tag:management", "groups", "x".repeat(10_800));
        assertThat(http("GET", "whoami", basic(":" + longest))).startsWith("200");
        assertThat(http("PUT", "vhosts/shop", "Bearer " + token)).startsWith("201");
        assertThat(http("PUT", "queues/shop/q", "Bearer " + token)).startsWith("401");
        assertThat(http("PUT", "queues/shop/q", "Bearer " + issuer.token("scope", "mq.tag:management " + ALL)))
                .startsWith("201");
    }

    @Test
    void aConnectionIsClosedWhenItsTokenExpiresWithoutARefresh() throws Exception {
        start();
        String token = issuer.token("scope", ALL, "exp", inAnHour);
        Connection refreshed = connect("", token);
        Connection expiring = connect("", token);
        updateSecret(refreshed, issuer.token("scope", ALL, "exp", inAnHour + 7200));

        hoursAhead = 2;
        await().until(() -> !expiring.isOpen());
        assertThat(expiring.getCloseReason()).hasMessageContainingAll("403", "credential expired");
        assertThat(refreshed.createChannel().isOpen()).isTrue();

        hoursAhead = 4;
        await().until(() -> !refreshed.isOpen());
    }

    @Test
    void aRefreshWithFewerScopesStopsPublishersAndConsumers() throws Exception {
        start();
        try (Connection connection = connect("", issuer.token("scope", ALL))) {
            Channel publisher = connection.createChannel();
            Channel consumer = connection.createChannel();
            consumer.queueDeclare("kept", true, false, false, null);
            consumer.basicConsume("kept", new DefaultConsumer(consumer));
            publish(publisher, "amq.direct", "key");

            updateSecret(connection, issuer.token("scope", "mq.configure:*/*"));

            assertThatThrownBy(() -> publish(publisher, "amq.direct", "key")).hasStackTraceContaining("ACCESS_REFUSED");
            assertThat(consumer.getCloseReason()).hasMessageContaining("ACCESS_REFUSED");
        }
    }

    @Test
    void anUnacceptableRefreshClosesTheConnection() throws Exception {
        start();
        for (String token : List.of(
                "password",
                issuer.token("scope", ALL, "sub", "eve"),
                issuer.token("scope", ALL, "aud", "other"),
                issuer.token("scope", "mq.read:other/*"))) {
            Connection connection = connect("", issuer.token("scope", ALL));
            assertThatThrownBy(() -> updateSecret(connection, token)).hasStackTraceContaining("reply-code=530");
        }
    }

    @Test
    void anAmqp10ClientLogsInRefreshesAndExpires() throws Exception {
        start();
        String token = issuer.token("scope", "mq.read:*/*", "exp", inAnHour, "groups", "g".repeat(9_000));
        try (Client client = Client.create()) {
            com.rabbitmq.qpid.protonj2.client.Connection connection = client.connect(
                    "127.0.0.1",
                    broker.port(),
                    new ConnectionOptions().user("ignored").password(token));
            Sender requests = connection.openSender(
                    "/management", new SenderOptions().linkName("pair").properties(Map.of("paired", true)));
            Receiver responses = connection.openReceiver(
                    "/management", new ReceiverOptions().linkName("pair").properties(Map.of("paired", true)));
            responses.openFuture().get(Timeouts.SECONDS, TimeUnit.SECONDS);
            byte[] next = issuer.token("scope", ALL, "exp", inAnHour + 7200).getBytes(UTF_8);
            requests.send(Message.create(new Binary(next)).to("/auth/tokens").subject("PUT"));
            assertThat(responses
                            .receive(Timeouts.SECONDS, TimeUnit.SECONDS)
                            .message()
                            .subject())
                    .isEqualTo("204");

            hoursAhead = 2;
            connection.openSender("/exchanges/amq.fanout").openFuture().get(Timeouts.SECONDS, TimeUnit.SECONDS);

            hoursAhead = 4;
            await().untilAsserted(() -> assertThatThrownBy(connection::openSession)
                    .hasMessageContainingAll("credential expired", "unauthorized-access"));
        }
    }

    @Test
    void aLoginThatWaitsForTheIssuerBlocksNoOtherClient() throws Exception {
        start(INTERNAL_TOO);
        issuer.gate = new CompletableFuture<>();
        String token = issuer.token("scope", "mq.tag:management " + ALL);
        connect("guest", "guest").close(); // Loads the clients' classes before the request's timeout begins.
        http("GET", "whoami", basic("guest:guest"));
        FutureTask<Connection> amqp = new FutureTask<>(() -> connect("", token));
        FutureTask<String> api = new FutureTask<>(() -> http("GET", "whoami", "Bearer " + token));
        new Thread(amqp).start();
        new Thread(api).start();
        await().until(() -> issuer.keyRequests.get() > 0);

        connect("guest", "guest").close();
        assertThat(http("GET", "whoami", basic("guest:guest"))).startsWith("200");

        issuer.gate.complete(null);
        amqp.get().close();
        assertThat(api.get()).startsWith("200");
    }

    @Test
    void otherNodesAnswerWithTheTokensRightsAndNotWithThoseOfACatalogUser() throws Exception {
        start(INTERNAL_TOO, "cluster.port = 0");
        try (Connection ada = connect("", issuer.token("scope", ALL))) {
            start("cluster.port = 0", "cluster.join = " + EmbeddedCluster.address(broker));
            ada.createChannel().queueDeclare("q", true, false, false, null);

            String monitor = "Bearer " + issuer.token("sub", "grace", "scope", "mq.tag:monitoring");
            await().untilAsserted(() ->
                    assertThat(http("GET", "connections", monitor)).contains("\"user\":\"ada\""));
            String member = "Bearer " + issuer.token("scope", "mq.tag:management mq.read:*/*");
            assertThat(http("GET", "vhosts/%2F/connections", member)).contains("\"user\":\"ada\"");
            String namesake = "Bearer " + issuer.token("sub", "guest", "scope", "mq.tag:management");
            assertThat(http("GET", "connections", namesake)).isEqualTo("200 []");
        }
    }
}
