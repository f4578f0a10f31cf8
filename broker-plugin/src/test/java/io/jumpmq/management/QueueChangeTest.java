package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.CapturedLog;
import io.jumpmq.cli.CommandLineRun;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes a queue in place, and takes a message out of a paused one, as an operator does. */
@Tag("slow")
class QueueChangeTest extends BrokerScene {
    private static final String QUEUE = "queues/%2F/q";

    private Api.Answer declare(String arguments) {
        return api.put(QUEUE, json("{'durable':true,'arguments':{" + arguments + "}}"));
    }

    private Api.Answer patch(String body) {
        return api.ask("PATCH", QUEUE, json(body));
    }

    private void publish(String payload, String account) {
        api.post(
                        "exchanges/%2F/amq.default/publish",
                        json("{'routing_key':'q','payload_encoding':'string','payload':'" + payload
                                + "','properties':{'delivery_mode':2,'headers':{'account':'" + account + "'}}}"))
                .expect(200);
    }

    private List<String> take(int count) {
        List<String> payloads = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            api.post(QUEUE + "/get", json("{'count':1,'ackmode':'ack_requeue_false','encoding':'auto'}"))
                    .expect(200)
                    .json()
                    .forEach(one -> payloads.add(one.path("payload").asText()));
        }
        return payloads;
    }

    private CommandLineRun fail(String line) {
        CommandLineRun run = CommandLineRun.of((line + " --uri " + api.base()).split(" ", -1));
        assertThat(run.code()).as(run.out()).isNotZero();
        return run;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aQuorumQueueGetsTenantsWithItsBacklog(boolean restarts) {
        declare("'x-queue-type':'quorum'").expect(201);
        List.of("big1", "big2", "big3").forEach(payload -> publish(payload, "big"));
        publish("small1", "small");
        try (CapturedLog audit = new CapturedLog("jumpmq.audit")) {
            assertThat(run("queues change q x-queue-type=elastic x-tenant-header=account"))
                    .contains(
                            "x-queue-type: \"quorum\" -> \"elastic\"",
                            "overflow: \"drop-head\" -> \"reject-publish\"",
                            "(ready messages: 4)",
                            "Terraform",
                            "Done.");
            assertThat(audit.lines()).last().asString().contains("user 'guest'", "x-tenant-header", "-> 200");
        }
        publish("small2", "small");
        if (restarts) {
            restart();
        }
        declare("'x-queue-type':'quorum'").expect(204);
        declare("'x-queue-type':'quorum','x-max-length':1").expect(400);
        assertThat(get(QUEUE).path("arguments"))
                .isEqualTo(Api.json(json("{'x-queue-type':'elastic','x-tenant-header':'account'}")));
        assertThat(take(4))
                .containsExactlyInAnyOrder("big1", "big2", "small1", "small2")
                .containsSubsequence("big1", "big2")
                .containsSubsequence("small1", "small2");
        assertThat(take(2)).containsExactly("big3");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "'x-tenant-header':'account' | 'x-tenant-header':'name' | true",
                "'x-tenant-header':'account' | 'x-tenant-header':null,'x-tenant-word':1 | true",
                "'x-tenant-word':1 | 'x-tenant-word':2 | true",
                "'x-tenant-word':1 | 'x-hash-header':'order' | true",
                "'x-tenant-header':'account' | 'x-hash-header':'order' | false"
            })
    void aNewSourceOfTheTenantAsksIfATenantIsPaused(String declared, String change, boolean asks) {
        declare("'x-queue-type':'elastic'," + declared).expect(201);
        publish("1", "q");
        assertThat(patch("{'arguments':{" + change + "},'dry_run':true}").json().path("losses"))
                .isEmpty();
        api.post(QUEUE + "/tenants/pause", json("{'tenant':'q'}"));

        String answer =
                patch("{'arguments':{" + change + "}}").expect(asks ? 409 : 200).text();
        assertThat(answer.contains("paused tenant")).isEqualTo(asks);
        assertThat(take(1)).isEmpty();
    }

    @Test
    void aChangeThatDropsMessagesSaysHowManyAndAsks() {
        declare("").expect(201);
        List.of("1", "2", "3").forEach(payload -> publish(payload, "a"));
        assertThat(patch("{'arguments':{'x-max-length':1},'dry_run':true}")
                        .expect(200)
                        .json()
                        .path("messages_dropped")
                        .asInt())
                .isEqualTo(2);
        assertThat(patch("{'arguments':{'x-max-length':1}}").expect(409).text())
                .contains("drops the oldest messages at once: 2 of 3");
        assertThat(patch("{'arguments':{'x-expires':60000}}").expect(409).text())
                .contains("deleted with its messages: 3");
        assertThat(fail("queues change q x-max-length=1").err()).contains("2 of 3", "use --yes");
        assertThat(CommandLineRun.answering(
                                "n",
                                "queues",
                                "change",
                                "q",
                                "x-max-length=1",
                                "--uri",
                                api.base().toString())
                        .code())
                .isEqualTo(1);
        assertThat(get(QUEUE).path("arguments")).isEmpty();

        run("queues change q x-max-length=2 --yes");
        patch("{'arguments':{'x-max-length':null}}").expect(200);
        publish("4", "a");
        assertThat(take(4)).containsExactly("2", "3", "4");
    }

    @Test
    void thePreviewNamesPausedKeysAndAPolicyThatWins() {
        declare("'x-queue-type':'elastic'").expect(201);
        api.put("policies/%2F/p", json("{'pattern':'q','definition':{'max-unacked':3}}"))
                .expect(201);
        run("queues pause q k");
        assertThat(run("queues change q x-hash-header=007 x-max-unacked=9 --dry-run"))
                .contains(
                        "x-hash-header: none -> \"007\"",
                        "paused ones are resumed: 1",
                        "The policy 'p' sets max-unacked to 3");
        assertThat(get(QUEUE).path("arguments")).hasSize(1);
    }

    @Test
    void anExportKeepsTheEarlierArgumentsValid() {
        declare("'x-queue-type':'quorum'").expect(201);
        patch("{'arguments':{'x-queue-type':'elastic'}}").expect(200);
        String definitions = get("definitions").toString();
        api.delete(QUEUE).expect(204);
        api.post("definitions", definitions);
        declare("'x-queue-type':'quorum'").expect(204);
        assertThat(get(QUEUE).path("queue_type").asText()).isEqualTo("elastic");
    }

    @Test
    void theCommandOfAnEditedDefinitionAppliesIt() {
        String file = "{'queues':[{'name':'q','vhost':'/','durable':true,'arguments':{'x-queue-type':'%s'}}]}";
        restartWith(file.formatted("quorum"));
        restartWith(file.formatted("elastic"));
        run(problems("definition_differs").get(0).path("command").asText().replace("jumpmq ", ""));
        assertThat(problems("definition_differs")).isEmpty();

        restartWith(file.formatted("quorum"));
        JsonNode outdated = problems("definition_differs").get(0);
        assertThat(outdated.toString()).contains("from before the queue was changed");
        assertThat(run(outdated.path("command").asText().replace("jumpmq ", "")))
                .contains("elastic");
    }

    @Test
    void valuesAreReportedAsTheyWereDeclared() {
        String arguments = "'x-queue-type':'elastic','x-delivery-limit':'4','x-member-grace':'5000','x-elastic':'true'";
        String definition = "{'outage-detection':'true','delayed-retry-multiplier':3,'max-unacked':'7'}";
        declare(arguments).expect(201);
        api.put("policies/%2F/p", json("{'pattern':'q','definition':" + definition + "}"))
                .expect(201);
        restart();
        declare(arguments.replace("'4'", "4")).expect(204);
        JsonNode queue = get(QUEUE);
        assertThat(queue.path("arguments")).isEqualTo(Api.json(json("{" + arguments + "}")));
        assertThat(queue.path("delivery_limit").intValue()).isEqualTo(4);
        assertThat(List.of(
                        queue.path("effective_policy_definition"),
                        get("policies/%2F/p").path("definition")))
                .containsOnly(Api.json(json(definition)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "quorum", "elastic"})
    void anyMessageCanBeTakenOutOfAPausedQueue(String type) {
        declare("'x-queue-type':'" + type + "'").expect(201);
        List.of("1", "2", "3", "4").forEach(payload -> publish(payload, "a"));
        assertThat(fail("queues skip q --position 3 --yes").err()).contains("is not paused");
        run("queues pause q --all");
        restart();
        JsonNode third = get("queues/quorum/%2F/q/peek/3").path("sequence");
        assertThat(run("queues skip q --position 3 --yes")).contains("dropped");
        api.post(QUEUE + "/keys/skip", json("{'key':'q','drop':true,'if_sequence':" + third + "}"))
                .expect(404);
        api.post(QUEUE + "/keys/skip", json("{'key':'q','drop':true}")).expect(200);
        run("queues resume q --all");
        assertThat(take(3)).containsExactly("2", "4");
    }

    @Test
    void aRestartedQueueNeverRunsWithItsEarlierArguments() {
        declare("'x-max-length':1").expect(201);
        run("queues change q x-elastic=true x-max-length=5");
        List.of("1", "2", "3").forEach(payload -> publish(payload, "a"));
        run("queues pause q q");

        restart();

        assertThat(get(QUEUE + "/keys/stuck").path("total").asInt()).isEqualTo(1);
        run("queues resume q q");
        assertThat(take(3)).startsWith("1");
    }

    @Test
    void aChangeThatEndsDeduplicationByMessageIdAsks() {
        declare("'x-queue-type':'quorum','x-deduplication-window':60000").expect(201);

        assertThat(patch("{'arguments':{'x-queue-type':'elastic'}}").expect(409).text())
                .contains("may miss duplicates");
        patch("{'arguments':{'x-elastic':true}}").expect(200);
    }
}
