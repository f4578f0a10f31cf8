package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.conformance.TestedBroker;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A client for the management API under test, either of an embedded broker or of a {@link TestedBroker}. */
public final class Api {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    /** Uses HTTP/1.1, as nearly all tools do. RabbitMQ answers an offer of HTTP/2 with connection resets. */
    private static final HttpClient CLIENT = client();

    /** RabbitMQ drops a connection that asks for HTTP/2 together with a body. */
    private static HttpClient client() {
        return HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    }

    /** The broker that tests share until the process exits, since starting one for each test would be slow. */
    private static final class Embedded {
        static final JumpMq BROKER = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .prometheus(0)
                .start();
    }

    private final URI base;
    private final String user;
    private final String password;

    Api(URI base, String user, String password) {
        this.base = base;
        this.user = user;
        this.password = password;
    }

    /** A client for the shared or given broker that logs in as guest. */
    public static Api asGuest() {
        return new Api(
                URI.create(
                        TestedBroker.isGiven()
                                ? TestedBroker.managementUri()
                                : "http://127.0.0.1:" + Embedded.BROKER.managementPort()),
                "guest",
                "guest");
    }

    public static Api of(JumpMq broker) {
        return at("http://127.0.0.1:" + broker.managementPort());
    }

    public static Api at(String uri) {
        return new Api(URI.create(uri), "guest", "guest");
    }

    public static boolean isRabbitMq() {
        return TestedBroker.isRabbitMq();
    }

    static JumpMq embedded() {
        return Embedded.BROKER;
    }

    public Api as(String otherUser, String otherPassword) {
        return new Api(base, otherUser, otherPassword);
    }

    URI base() {
        return base;
    }

    public static Connection connect(String name) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(TestedBroker.isGiven() ? TestedBroker.uri() : Embedded.BROKER.uri());
        factory.setVirtualHost("/");
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection(name);
    }

    public static String unique(String what) {
        return what + "-" + UUID.randomUUID();
    }

    /** Encodes a text as a path segment. */
    public static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }

    /** An HTTP response. */
    public record Answer(int status, String text, HttpResponse<byte[]> response) {
        public JsonNode json() {
            try {
                return text.isEmpty() ? MissingNode.getInstance() : MAPPER.readTree(text);
            } catch (IOException e) {
                throw new AssertionError("no JSON: " + text, e);
            }
        }

        public Answer expect(int wanted) {
            assertThat(status).as("%s: %s", response.request(), text).isEqualTo(wanted);
            return this;
        }

        @Nullable String header(String name) {
            return response.headers().firstValue(name).orElse(null);
        }
    }

    public Answer get(String path) {
        return ask("GET", path, null);
    }

    public Answer put(String path, String body) {
        return ask("PUT", path, body);
    }

    public Answer post(String path, String body) {
        return ask("POST", path, body);
    }

    public Answer delete(String path) {
        return ask("DELETE", path, null);
    }

    Answer ask(String method, String path, @Nullable String body, String... headers) {
        return send(method, path, body == null ? new byte[0] : body.getBytes(UTF_8), headers);
    }

    public Answer send(String method, String path, byte[] body, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(base.resolve("/api/" + path))
                .header(
                        "Authorization",
                        "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8)))
                .method(
                        method,
                        body.length == 0
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofByteArray(body));
        if (body.length > 0) {
            request.header("Content-Type", "application/json");
        }
        if (headers.length > 0) {
            request.headers(headers);
        }
        try {
            return send(request.build());
        } catch (IOException e) {
            throw new AssertionError(method + " " + path, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static Answer send(HttpRequest request) throws IOException, InterruptedException {
        HttpResponse<byte[]> response;
        try {
            response = CLIENT.send(request, HttpResponse.BodyHandlers.ofByteArray());
        } catch (IOException e) {
            if (!isRabbitMq()) {
                throw e;
            }
            // RabbitMQ closes connections that it has just offered to keep alive, so retry once on a new one.
            response = client().send(request, HttpResponse.BodyHandlers.ofByteArray());
        }
        return new Answer(response.statusCode(), new String(response.body(), UTF_8), response);
    }

    /** Fetches a path of the server without logging in. */
    Answer page(String path) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(base.resolve(path)).build());
    }

    public static JsonNode json(String text) {
        try {
            return MAPPER.readTree(text);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
