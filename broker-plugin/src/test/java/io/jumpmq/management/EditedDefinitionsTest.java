package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.CapturedLog;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node starts although {@code load_definitions} differs from its objects. */
@Tag("slow")
class EditedDefinitionsTest extends BrokerScene {
    private static final String KIND = "definition_differs";

    @Test
    void aDifferingQueueIsKeptAndListedUntilItMatches() {
        api.put("queues/%2F/jobs", json("{'durable':true,'arguments':{'x-message-ttl':1000,'x-max-length':5}}"))
                .expect(201);
        String file =
                "{'queues':[{'vhost':'/','name':'jobs','arguments':{'x-message-ttl':2000}},{'vhost':'/','name':'new'}],"
                        + "'bindings':[{'vhost':'/','source':'amq.direct','destination':'jobs','destination_type':'queue','routing_key':'k'}]}";
        api.post("definitions", json(file)).expect(400);
        String command = "jumpmq queues change jobs x-message-ttl=2000 --remove x-max-length";
        try (CapturedLog log = new CapturedLog("jumpmq.definitions")) {
            restartWith(file);
            assertThat(log.lines()).anyMatch(line -> line.startsWith("WARN") && line.endsWith(command));
        }
        assertThat(get("queues/%2F/jobs").at("/arguments/x-message-ttl").asInt())
                .isEqualTo(1000);
        api.get("queues/%2F/new").expect(200);
        assertThat(get("bindings/%2F/e/amq.direct/q/jobs")).hasSize(1);
        assertThat(problems(KIND)).singleElement().satisfies(row -> {
            assertThat(row.path("cause").asText()).contains("x-message-ttl is 1000, and 2000 in the file");
            assertThat(row.path("command").asText()).isEqualTo(command);
        });

        api.delete("queues/%2F/jobs").expect(204);
        api.put("queues/%2F/jobs", json("{'durable':true,'arguments':{'x-message-ttl':2000}}"))
                .expect(201);
        assertThat(problems(KIND)).isEmpty();
    }

    @Test
    void argumentsAreComparedByMeaning() {
        api.put(
                        "queues/%2F/jobs",
                        json("{'durable':true,'arguments':{'x-max-length':4,'x-single-active-consumer':true}}"))
                .expect(201);
        declareRing("x", "'x-hash-on':'key'").expect(201);
        restartWith(
                "{'queues':[{'vhost':'/','name':'jobs','arguments':{'x-max-length':'4','x-single-active-consumer':'true','x-queue-type':'classic'}}],"
                        + "'exchanges':[{'vhost':'/','name':'x','type':'x-consistent-hash','arguments':{'hash-header':'key','hash-seed':0}}]}");
        assertThat(problems(KIND)).isEmpty();
    }

    @Test
    void whatDoesNotFitAKeptObjectIsLeftOut() {
        declareRing("x", "").expect(201);
        join("x", "jobs");
        restartWith(
                "{'queues':[{'vhost':'/','name':'jobs','type':'elastic','member_weights':{'m':2}},{'vhost':'/','name':'new'}],"
                        + "'exchanges':[{'vhost':'/','name':'x','type':'topic'}],"
                        + "'bindings':[{'vhost':'/','source':'x','destination':'new','destination_type':'queue','routing_key':'5'}]}");
        api.get("queues/%2F/new").expect(200);
        assertThat(get("rings/%2F/x").path("bucket_count").asInt()).isEqualTo(1);
        assertThat(problems(KIND))
                .hasSize(2)
                .allMatch(row -> row.path("advice").asText().contains("cannot be changed in place"));
    }

    @Test
    void aRingWithADestinationThatTheFileLacksIsKept() {
        declareRing("x", "").expect(201);
        join("x", "a");
        String earlier = api.get("definitions/%2F").text();
        join("x", "b");
        restartWith(earlier);
        assertThat(problems(KIND)).singleElement().satisfies(row -> {
            assertThat(row.path("severity").asText()).isEqualTo("info");
            assertThat(row.path("cause").asText()).contains("queue 'b' is on its ring");
        });
        run("ring set x b=0 --yes");
        assertThat(problems(KIND)).isEmpty();
    }
}
