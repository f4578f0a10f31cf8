package io.jumpmq.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.concurrent.TimeoutException;

/**
 * A node on this machine, of this build or of a release. Needs no test library, so that {@link ReleaseRecorder} can use it.
 *
 * @param httpLogin the user and the password of HTTP requests, separated by a colon
 */
public record NodeEndpoint(int amqpPort, int httpPort, String httpLogin) {
    static final ObjectMapper JSON = new ObjectMapper();

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    public record Response(int status, JsonNode body) {}

    /** A node that gets its HTTP requests from the user guest. */
    public NodeEndpoint(int amqpPort, int httpPort) {
        this(amqpPort, httpPort, "guest:guest");
    }

    public static NodeEndpoint of(JumpMq node) {
        return new NodeEndpoint(node.port(), node.managementPort());
    }

    /** The same node, for the HTTP requests of another user. */
    NodeEndpoint as(String user, String password) {
        return new NodeEndpoint(amqpPort, httpPort, user + ":" + password);
    }

    /** Connects as the user that {@link ReleaseWorkload} creates. */
    public Connection connect() throws IOException, TimeoutException {
        return connect(ReleaseWorkload.VHOST);
    }

    Connection connect(String vhost) throws IOException, TimeoutException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(amqpPort);
        factory.setVirtualHost(vhost);
        factory.setUsername("app");
        factory.setPassword("secret");
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }

    /** Sends a request to a path below {@code /api}. Single quotes in the body stand for double quotes. */
    public Response send(String method, String path, String body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + "/api/" + path))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(httpLogin.getBytes(UTF_8)))
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build();
        HttpResponse<byte[]> response = HTTP.send(request, HttpResponse.BodyHandlers.ofByteArray());
        return new Response(response.statusCode(), JSON.readTree(response.body()));
    }

    /** As {@link #send}, for a request that must succeed. */
    public JsonNode require(String method, String path, String body) throws IOException, InterruptedException {
        Response response = send(method, path, body);
        if (response.status / 100 != 2) {
            throw new IOException(method + " " + path + ": " + response);
        }
        return response.body;
    }

    public JsonNode get(String path) throws IOException, InterruptedException {
        return require("GET", path, "");
    }
}
