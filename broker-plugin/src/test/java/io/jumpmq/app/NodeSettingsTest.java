package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.jumpmq.testing.BrokerProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Administrators can read a server's settings and its log, without secrets. */
@Tag("slow")
class NodeSettingsTest {
    private static final String SECRET = "s3cr3t-of-anna";
    private static final Pattern ADDRESS = Pattern.compile("management on (http://127\\.0\\.0\\.1:\\d+)");

    @TempDir
    private Path folder = Path.of("");

    private Process process;
    private String address = "";

    @BeforeEach
    void start() throws IOException {
        process = BrokerProcess.java(
                        folder.resolve("log"),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        "io.jumpmq.app.Main",
                        "server",
                        "--host=127.0.0.1",
                        "--port=0",
                        "--management-port=0",
                        "--prometheus-port=none",
                        "--set=default_user=anna",
                        "--set=default_pass=" + SECRET,
                        "--set=vm_memory_high_watermark.absolute=64MB",
                        "--set=listeners.tcp.more=127.0.0.1:0",
                        "--set=node_tags.az=eu-1a",
                        "--set=node_tags.rack=",
                        "--set=hipe_compile=false",
                        "--set=jumpmq.quorum_queue.default_delivery_limit=1",
                        "--data-dir=" + folder.resolve("data"))
                .start();
        try (BufferedReader out = process.inputReader(UTF_8)) {
            Matcher ready = ADDRESS.matcher(out.readLine());
            assertThat(ready.find()).isTrue();
            address = ready.group(1);
        }
    }

    @AfterEach
    void stop() {
        process.destroyForcibly();
    }

    private HttpResponse<String> send(String method, String user, String path, String body) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create(address + "/api/" + path))
                                .header(
                                        "Authorization",
                                        "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8)))
                                .header("Content-Type", "application/json")
                                .method(method, HttpRequest.BodyPublishers.ofString(body))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private JsonNode get(String path) throws Exception {
        HttpResponse<String> answer = send("GET", "anna:" + SECRET, path, "");
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        assertThat(answer.body()).doesNotContain(SECRET);
        return new ObjectMapper().readTree(answer.body());
    }

    @Test
    void theDefaultDeliveryLimitReachesQuorumQueues() throws Exception {
        String user = "anna:" + SECRET;
        send("PUT", user, "queues/%2F/q", "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"quorum\"}}");
        send(
                "POST",
                user,
                "exchanges/%2F/amq.default/publish",
                "{\"routing_key\":\"q\",\"payload\":\"x\",\"payload_encoding\":\"string\",\"properties\":{}}");
        String requeue = "{\"count\":1,\"ackmode\":\"reject_requeue_true\",\"encoding\":\"auto\"}";
        send("POST", user, "queues/%2F/q/get", requeue);
        assertThat(get("overview").at("/message_drops/delivery_limit").asInt(-1))
                .isZero();
        send("POST", user, "queues/%2F/q/get", requeue);
        assertThat(get("overview").at("/message_drops/delivery_limit").asInt()).isEqualTo(1);
        await().untilAsserted(() -> assertThat(
                        get("nodes/" + get("overview").path("node").asText() + "/log")
                                .toString())
                .contains("Dropped 1 message (delivery_limit)", "queue 'q' in vhost '/'"));
    }

    @Test
    void onlyAdministratorsReadTheSettingsAndTheLogOfARunningServer() throws Exception {
        assertThat(get("overview").path("node_tags")).hasToString("{\"az\":\"eu-1a\"}");
        String node = "nodes/" + get("nodes").path(0).path("name").asText();
        Map<String, String> values = new HashMap<>();
        Map<String, Boolean> set = new HashMap<>();
        for (JsonNode setting : get(node + "/settings")) {
            values.put(setting.path("key").asText(), setting.path("value").asText());
            set.put(setting.path("key").asText(), setting.path("is_set").asBoolean());
        }
        assertThat(values)
                .containsEntry("default_user", "anna")
                .containsEntry("default_pass", "********")
                .containsEntry("listeners.tcp.more", "127.0.0.1:0")
                .containsEntry("heartbeat", "60");
        assertThat(set).containsEntry("default_user", true).containsEntry("heartbeat", false);
        assertThat(get(node).path("mem_limit").asLong()).isEqualTo(64_000_000);
        assertThat(get(node + "/log").path("lines").toString())
                .containsPattern(
                        "\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{3} INFO +server .*hipe_compile has no effect in JumpMQ and is ignored");

        assertThat(send("PUT", "anna:" + SECRET, "users/bob", "{\"password\":\"b\",\"tags\":\"monitoring\"}")
                        .statusCode())
                .isEqualTo(201);
        for (String path : new String[] {node, node + "/settings", node + "/log"}) {
            assertThat(send("GET", "bob:b", path, "").statusCode()).isEqualTo(path.equals(node) ? 200 : 401);
        }
        assertThat(send("GET", "anna:" + SECRET, "nodes/other/log", "").statusCode())
                .isEqualTo(404);
    }
}
