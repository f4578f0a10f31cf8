package io.jumpmq.management;

import static io.jumpmq.conformance.TestedBroker.expected;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The cluster name, global parameters, feature flags, versions and health checks. */
class ManagementApiClusterTest extends ManagementApiScenario {
    @Test
    void theClusterHasANameThatCanBeSet() throws Exception {
        String before = api.get("cluster-name").json().path("name").asText();
        made.add("global-parameters/cluster_name");
        api.put("cluster-name", "{\"name\":\"shop\"}").expect(204);
        assertThat(api.get("cluster-name").json().path("name").asText()).isEqualTo("shop");
        assertThat(api.get("overview").json().path("cluster_name").asText()).isEqualTo("shop");
        assertThat(api.get("global-parameters/cluster_name")
                        .json()
                        .path("value")
                        .asText())
                .isEqualTo("shop");
        assertThat(api.get("definitions").json().path("global_parameters").toString())
                .contains("\"shop\"");
        try (Connection connection = Api.connect("management test")) {
            assertThat(connection.getServerProperties().get("cluster_name")).hasToString("shop");
        }
        api.as(user("monitoring"), "secret")
                .put("cluster-name", "{\"name\":\"x\"}")
                .expect(401);
        api.put("cluster-name", "{}").expect(400);
        api.delete("global-parameters/cluster_name").expect(204);
        assertThat(api.get("cluster-name").json().path("name").asText()).isNotEqualTo("shop");
        assertThat(before).isNotEmpty();
    }

    @Test
    void globalParametersAreStoredAndReadBack() {
        String name = Api.unique("g");
        made.add("global-parameters/" + name);
        api.put("global-parameters/" + name, "{\"value\":{\"a\":1}}").expect(201);
        api.put("global-parameters/" + name, "{\"value\":{\"a\":2}}").expect(204);
        assertThat(api.get("global-parameters/" + name)
                        .json()
                        .path("value")
                        .path("a")
                        .asInt())
                .isEqualTo(2);
        assertThat(api.get("global-parameters").json().findValuesAsText("name")).contains(name);
        api.delete("global-parameters/" + name).expect(204);
        api.get("global-parameters/" + name).expect(404);
        api.delete("global-parameters/" + name).expect(404);
    }

    @Test
    void featureFlagsListTheSupportedFeatures() {
        JsonNode flags = api.get("feature-flags").expect(200).json();
        assertThat(fields(flags.get(0))).contains("name", "desc", "doc_url", "state", "stability", "provided_by");
        assertThat(flags.findValuesAsText("name")).contains("quorum_queue", "user_limits", "implicit_default_bindings");
        api.put("feature-flags/quorum_queue/enable", "{}").expect(204);
        api.put("feature-flags/nonsense/enable", "{}").expect(400);
        assertThat(fields(api.get("extensions").expect(200).json().get(0))).contains("javascript");
    }

    @Test
    void theVersionIsTheSameOverAmqpAndHttp() throws Exception {
        try (Connection connection = Api.connect("management test")) {
            assertThat(connection.getServerProperties().get("version"))
                    .hasToString(
                            api.get("overview").json().path("rabbitmq_version").asText());
        }
    }

    @Test
    void theApiReferenceAndTheToolsPageAreServed() throws Exception {
        for (String path : List.of("/api", "/api/", "/cli", "/cli/")) {
            Api.Answer moved = api.page(path);
            assertThat(moved.status()).as(path).isEqualTo(301);
            assertThat(moved.header("location")).endsWith(path.replaceFirst("/$", "") + "/index.html");
        }
        for (String path : List.of("/api/index.html", "/cli/index.html")) {
            assertThat(api.page(path).expect(200).header("content-type")).startsWith("text/html");
        }
        assertThat(api.page("/cli/rabbitmqadmin").expect(200).text()).startsWith("#!");
        assertThat(api.page("/cli/nonsense").status()).isEqualTo(404);
    }

    @Test
    void healthChecksRespond() {
        for (String check : List.of(
                "alarms", "local-alarms", "virtual-hosts", "node-is-quorum-critical", "protocol-listener/amqp")) {
            assertThat(api.get("health/checks/" + check)
                            .expect(200)
                            .json()
                            .path("status")
                            .asText())
                    .isEqualTo("ok");
        }
        JsonNode mirrors = api.get("health/checks/node-is-mirror-sync-critical")
                .expect(expected(200, 404))
                .json();
        assertThat(mirrors.path("status").asText()).isEqualTo(expected("ok", ""));
        JsonNode missing = api.get("health/checks/port-listener/1").expect(503).json();
        assertThat(missing.path("reason").asText()).isEqualTo("No active listener");
        assertThat(missing.path("missing").asInt()).isEqualTo(1);
        assertThat(api.get("aliveness-test/%2f")
                        .expect(200)
                        .json()
                        .path("status")
                        .asText())
                .isEqualTo("ok");
        made.add("queues/%2f/aliveness-test");
    }

    @Test
    void miscellaneousGetRoutesReturn200AndUnknownOnesAreRefused() {
        for (String path : List.of(
                "cluster-name",
                "extensions",
                "feature-flags",
                "global-parameters",
                "parameters",
                "topic-permissions",
                "user-limits",
                "vhost-limits",
                "operator-policies",
                "consumers",
                "channels",
                "bindings",
                "exchanges",
                "exchanges/%2f/amq.topic",
                "permissions")) {
            api.get(path).expect(200);
        }
        api.get("nonsense").expect(404);
        api.put("parameters/nonsense/%2f/x", "{\"value\":{}}").expect(400);
    }
}
