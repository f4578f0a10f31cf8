package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The backlog and the problems that the broker gives for the ring "busy", and for the empty ring "calm" beside it. */
class RingConditionTest extends BrokerScene {
    @BeforeEach
    void declare() {
        declareRing("busy", "");
        declareRing("calm", "");
        join("calm", "idle");
    }

    private void publish(String exchange, String key) {
        api.post(
                        "exchanges/%2F/" + exchange + "/publish",
                        json("{'properties':{},'routing_key':'" + key + "','payload':'m','payload_encoding':'string'}"))
                .expect(200);
    }

    private void bindToShard(String type, String queue, String arguments) {
        api.put("exchanges/%2F/shard", json("{'type':'" + type + "'}"));
        api.post("bindings/%2F/e/busy/e/shard", json("{'routing_key':'1'}")).expect(201);
        api.put("queues/%2F/" + queue, json("{'durable':true,'arguments':{" + arguments + "}}"));
        api.post("bindings/%2F/e/shard/q/" + queue, json("{'routing_key':'#'}")).expect(201);
    }

    private static JsonNode tenantRow(JsonNode document) {
        return document.path("problems")
                .valueStream()
                .filter(row -> row.path("kind").asText().equals("tenant_paused"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theBacklogCountsEachQueueOfTheRingOnceAndNoOther() {
        bindToShard("topic", "behind", "");
        join("busy", "behind");
        join("busy", "bound");
        api.put("queues/%2F/other", json("{'durable':true}"));
        List.of("behind", "bound", "bound", "other").forEach(queue -> publish("amq.default", queue));

        assertThat(get("rings").findValuesAsText("messages")).containsExactly("3", "0");
        assertThat(get("rings/%2F/busy").path("messages").asInt()).isEqualTo(3);
        assertThat(get("rings?sort=messages&columns=exchange").findValuesAsText("exchange"))
                .containsExactly("calm", "busy");
        assertThat(run("ring list"))
                .containsPattern("digest +backlog +worst problem\n")
                .containsPattern("\ncalm .* [0-9a-f]{16} +0  none\n");
    }

    @Test
    void aProblemBehindAnExchangeBelongsToThatDestinationAndToTheRing() {
        join("busy", "bound");
        bindToShard("topic", "behind", "'x-elastic':true");
        api.put("queues/%2F/behind/pause", "{}").expect(204);

        JsonNode paused = Api.json(json("{'kind':'paused','severity':'info','queue':'behind'}"));
        JsonNode ring = get("rings/%2F/busy");
        assertThat(ring.path("problems").findValuesAsText("kind")).containsExactly("paused");
        assertThat(ring.path("worst_problem")).isEqualTo(paused);
        assertThat(ring.at("/destinations/0/worst_problem").isNull()).isTrue();
        assertThat(ring.at("/destinations/1/worst_problem")).isEqualTo(paused);
        assertThat(get("rings").at("/0/worst_problem")).isEqualTo(paused);
        assertThat(get("rings/%2F/calm").path("problems")).isEmpty();
        assertThat(run("ring list")).containsPattern("\nbusy .*  info: paused in behind\n");
        assertThat(run("ring check busy")).contains("busy is sound");
    }

    @Test
    void aRowAboutAWeightBelongsOnlyToTheRingThatHasTheWeight() {
        join("busy", "idle");
        api.put("rings/%2F/busy/weights", json("{'weights':{'idle':5}}")).expect(200);
        join("busy", "idle");

        assertThat(run("ring list"))
                .containsPattern("\nbusy .*  warning: weight_undone in idle\n")
                .containsPattern("\ncalm .*  none\n");
        assertThat(get("rings/%2F/calm").path("problems")).isEmpty();
    }

    @Test
    void aUserSeesARingsRowsAsInTheListOfProblemsAndNoOtherVirtualHost() {
        bindToShard("fanout", "behind", "'x-elastic':true,'x-tenant-header':'tenant'");
        api.post("queues/%2F/behind/tenants/pause", json("{'tenant':'secret'}")).expect(204);
        api.post(
                        "exchanges/%2F/busy/publish",
                        json(
                                "{'properties':{'headers':{'tenant':'secret'}},'routing_key':'k','payload':'m','payload_encoding':'string'}"))
                .expect(200);
        await().untilAsserted(() ->
                assertThat(get("rings/%2F/busy").path("problems").toString()).contains("secret"));
        api.put("vhosts/shop", "{}");
        api.put("exchanges/shop/hidden", json("{'type':'x-consistent-hash'}"));
        api.put("users/blind", json("{'password':'p','tags':'management'}"));
        api.put("permissions/%2F/blind", json("{'configure':'^$','write':'^$','read':'^$'}"));
        Api blind = api.as("blind", "p");

        JsonNode ring = blind.get("rings/%2F/busy").expect(200).json();

        assertThat(ring.toString()).doesNotContain("secret", "\"needs\"");
        JsonNode listed = tenantRow(blind.get("problems").json());
        for (String field : List.of("cause", "advice", "permitted")) {
            assertThat(tenantRow(ring).path(field)).isEqualTo(listed.get(field));
        }
        assertThat(blind.get("rings").json().findValuesAsText("exchange")).containsExactly("busy", "calm");
    }
}
