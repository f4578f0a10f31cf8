package io.jumpmq.release;

import static io.jumpmq.release.ConditionWait.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Makes a broker store queues with tenants, and reads them back as clients would, to test upgrades. It covers both ways
 * to name a tenant, the tenants' backlogs, each kind of override, and a tenant's pause.
 */
public final class TenantWorkload {
    private static final String VHOST = "tenants";
    private static final List<String> TENANTS = List.of("", "full", "heavy", "paused", "slow");

    /** The queues store the names of their tenants in pages, and this many need a second page. */
    private static final int MANY_TENANTS = 40;

    private TenantWorkload() {}

    public static void fill(List<NodeEndpoint> nodes) throws Exception {
        WorkloadChannel.createVhost(nodes.get(0), VHOST);
        WorkloadChannel.forEachType(nodes, VHOST, client -> {
            fillByHeader(client);
            fillByWord(client);
        });
    }

    /** Returns what clients observe. This consumes the messages, and resumes the paused tenant. */
    public static ObjectNode observe(NodeEndpoint node) throws Exception {
        return WorkloadChannel.observe(node, VHOST, (client, seen) -> {
            observeByHeader(client, seen.putObject("by header"));
            observeByWord(client, seen.putObject("by word"));
        });
    }

    private static void fillByHeader(WorkloadChannel client) throws Exception {
        client.declareElastic("header", Map.of("x-tenant-header", "account", "x-tenant-max-length", 100));
        String tenants = client.path("header") + "/tenants";
        client.node().require("PUT", tenants + "/overrides", """
                {'overrides':{'full':{'max_length':2,'weight':0.5},'slow':{'rate':'1/h'},
                 'heavy':{'weight':3,'max_unacked':10,'max_length':'unlimited'}}}""");
        client.node().require("POST", tenants + "/pause", "{'tenant':'paused'}");
        for (String tenant : TENANTS) {
            client.publish("", client.name("header"), headers(tenant), tenant + "/1", tenant + "/2");
        }
    }

    private static void observeByHeader(WorkloadChannel client, ObjectNode seen) throws Exception {
        ObjectNode listed = seen.putObject("listed");
        for (JsonNode row : rows(client, "header", TENANTS.size())) {
            String tenant = row.path("tenant").asText();
            listed.set(tenant, ((ObjectNode) row).retain("messages_ready", "overrides"));
        }
        seen.put("the full tenant may publish", client.offer("", client.name("header"), headers("full"), "full/3"));
        // The paused tenant gets no delivery, and the slow one only its first.
        seen.put("delivered", byTenant(client.take("header", 2 * TENANTS.size() - 3)));
        client.node().require("POST", client.path("header") + "/tenants/resume", "{'tenant':'paused'}");
        seen.put("delivered after resuming", byTenant(client.take("header", 2)));
    }

    private static Map<String, Object> headers(String tenant) {
        return tenant.isEmpty() ? Map.of("key", "k") : Map.of("key", "k", "account", tenant);
    }

    private static void fillByWord(WorkloadChannel client) throws Exception {
        client.declareElastic("word", Map.of("x-tenant-word", 2, "x-tenant-rate", "1/h", "x-tenant-max-unacked", 5));
        for (int i = 0; i < MANY_TENANTS; i++) {
            client.publish("", client.name("word"), Map.of("key", "jobs.t" + i + ".k"), i + "/1", i + "/2");
        }
    }

    private static void observeByWord(WorkloadChannel client, ObjectNode seen) throws Exception {
        ObjectNode backlogs = seen.putObject("backlogs");
        rows(client, "word", MANY_TENANTS)
                .forEach(row -> backlogs.set(row.path("tenant").asText(), row.path("messages_ready")));
        seen.put("delivered", byTenant(client.take("word", MANY_TENANTS)));
    }

    private static JsonNode rows(WorkloadChannel client, String queue, int count) throws Exception {
        String path = client.path(queue) + "/tenants?count=" + count;
        await(
                "the tenants of " + client.name(queue) + " are listed",
                () -> client.node().send("GET", path, "").body().path("total").asInt() == count);
        return client.node().get(path).path("tenants");
    }

    /** Sorts bodies of the form {@code TENANT/NUMBER} by tenant, and keeps each tenant's order. */
    private static String byTenant(List<String> bodies) {
        return bodies.stream()
                .sorted(Comparator.comparing(body -> body.substring(0, body.indexOf('/'))))
                .toList()
                .toString();
    }
}
