package io.jumpmq.bench.suite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import javax.net.ssl.SSLContext;

/** An HTTP listener of a node, which is asked as the user guest. */
record Endpoint(HttpClient client, String base) {
    private static final Duration LONGEST_REQUEST = Duration.ofMinutes(30);
    private static final HttpClient PLAIN = clients().build();

    static Endpoint plain(int port) {
        return new Endpoint(PLAIN, "http://127.0.0.1:" + port);
    }

    static Endpoint secure(int port, SSLContext context) {
        return new Endpoint(clients().sslContext(context).build(), "https://localhost:" + port);
    }

    private static HttpClient.Builder clients() {
        return HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    }

    HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(base + path))
                .timeout(LONGEST_REQUEST)
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)));
    }

    /** Sends JSON, which may be empty, and fails unless the answer is a success. */
    void send(String method, String path, String json) throws IOException, InterruptedException {
        HttpRequest request = request(path)
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json))
                .build();
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() / 100 != 2) {
            throw new IOException(path + " answered " + response.statusCode() + ": " + response.body());
        }
    }
}
