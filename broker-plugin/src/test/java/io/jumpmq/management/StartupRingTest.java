package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.app.CapturedLog;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node starts with an export as {@code load_definitions}. Its ring {@code x} has the queues a, b and c. */
@Tag("slow")
class StartupRingTest extends BrokerScene {
    private static final String UNDONE = "weight_undone";

    private ObjectNode file;

    @BeforeEach
    void export() {
        declareRing("x", "").expect(201);
        for (String queue : List.of("gone", "a", "b", "c")) {
            bind("x", queue, 10);
        }
        api.delete("queues/%2F/gone").expect(204);
        exportAgain();
    }

    private void exportAgain() {
        file = (ObjectNode) get("definitions/%2F");
    }

    private JsonNode ring() {
        return get("rings/%2F/x/export");
    }

    private static String bindingOfA(int weight) {
        return "{'exchanges':[{'vhost':'/','name':'x','type':'x-consistent-hash'}],'queues':[{'vhost':'/','name':'a'}],"
                + "'bindings':[{'vhost':'/','source':'x','destination':'a','routing_key':'" + weight + "'}]}";
    }

    @Test
    void aRingWithTheFilesWeightsAndAnotherHistoryStaysAsItIs() {
        api.delete("queues/%2F/c").expect(204);
        bind("x", "c", 10);
        JsonNode before = ring();
        assertThat(before.path("digest")).isNotEqualTo(file.at("/rings/0/digest"));

        try (CapturedLog log = new CapturedLog("jumpmq.definitions")) {
            restartWith(file.toString());
            assertThat(log.lines())
                    .noneMatch(line -> line.startsWith("WARN"))
                    .anyMatch(line -> line.contains("ring 'x'") && line.contains("gets only the file's bindings"));
        }

        assertThat(ring()).isEqualTo(before);
        assertThat(get("problems").path("problems")).isEmpty();
    }

    @Test
    void aRingWithoutDestinationsGetsTheFilesBuckets() {
        run("ring set x a=0 b=0 c=0 --yes");

        restartWith(file.toString());

        assertThat(ring().path("digest")).isEqualTo(file.at("/rings/0/digest"));
    }

    @Test
    void aRemovedShardStaysOff() {
        api.delete("bindings/%2F/e/x/q/b/10").expect(204);
        JsonNode before = ring();
        file.withArray("bindings")
                .removeIf(one -> one.path("destination").asText().equals("b"));

        restartWith(file.toString());

        assertThat(ring()).isEqualTo(before);
    }

    @Test
    void anEarlierFileMovesNoKeyOfADestinationThatALaterOneBinds() {
        JsonNode before = ring();

        restartWith(bindingOfA(3), file.toString());
        assertThat(ring()).isEqualTo(before);

        restartWith(file.toString(), bindingOfA(20));
        JsonNode raised = ring();
        assertThat(get("rings/%2F/x").path("bucket_count").asInt()).isEqualTo(40);
        restartWith(file.toString(), bindingOfA(20));
        assertThat(ring()).isEqualTo(raised);
    }

    @Test
    void aNewRingGetsTheBucketsOfALaterFile() {
        api.delete("exchanges/%2F/x").expect(204);
        ObjectNode rings = file.objectNode().set("rings", file.remove("rings"));

        restartWith(file.toString(), rings.toString());

        assertThat(ring().path("digest")).isEqualTo(rings.at("/rings/0/digest"));
    }

    @Test
    void aPinOfTheFileThatTheRingLacksIsReported() {
        run("ring set x a=10 --pin --yes");
        exportAgain();
        run("ring unpin x a");

        try (CapturedLog log = new CapturedLog("jumpmq.definitions")) {
            restartWith(file.toString());
            assertThat(log.lines()).anyMatch(line -> line.matches("WARN.*the pin of queue 'a' at 10 is left out.*"));
        }

        assertThat(ring().has("pins")).isFalse();
    }

    @Test
    void anOperatorsWeightThatTheFileReplacesIsListedUntilItIsPinned() {
        run("ring set x a=30 --yes");

        restartWith(file.toString());

        assertThat(get("rings/%2F/x/history").at("/0/user").asText()).isEqualTo("(load_definitions)");
        assertUndone("from 30, which user 'guest' had set, to 10");
        run(problems(UNDONE).get(0).path("command").asText().substring("jumpmq ".length()) + " --yes");
        JsonNode pinned = ring();
        restartWith(file.toString());
        assertThat(ring()).isEqualTo(pinned);
        assertThat(problems(UNDONE)).isEmpty();
    }

    private void assertUndone(String change) {
        assertThat(problems(UNDONE))
                .singleElement()
                .satisfies(row -> assertThat(row.path("cause").asText()).contains("in load_definitions", change));
        assertThat(ring().has("pins")).isFalse();
    }

    @Test
    void aWeightThatWasSetBackToTheApplicationsIsListedTooUntilTheFilesIsAccepted() {
        run("ring set x a=30 --yes");
        exportAgain();
        run("ring set x a=10 --yes");

        restartWith(file.toString());

        assertUndone("from 10, which user 'guest' had set, to 30");
        run("ring set x a=30 --yes");
        restartWith(file.toString());
        assertThat(problems(UNDONE)).isEmpty();
    }

    @Test
    void aRemovedQueueThatNoApplicationBindsIsListedWhenItReturns() {
        api.put("queues/%2F/d", json("{'durable':true}")).expect(201);
        run("ring set x d=10 --yes");
        exportAgain();
        run("ring set x d=0 --yes");

        restartWith(file.toString());

        assertUndone("from 0, which user 'guest' had set, to 10");
    }

    @Test
    void editsOfTheFileAreNoProblem() {
        for (int weight : List.of(20, 30, 10)) {
            ((ObjectNode) file.at("/bindings/0")).put("routing_key", weight);

            restartWith(file.toString());

            assertThat(get("rings/%2F/x").path("bucket_count").asInt()).isEqualTo(20 + weight);
            assertThat(problems(UNDONE)).isEmpty();
        }
    }

    @Test
    void bindsThatMoveNoKeyDisplaceNoRowOfTheHistory() {
        JsonNode before = get("rings/%2F/x/history");

        for (int i = 0; i < 101; i++) {
            api.post("bindings/%2F/e/x/q/a", json("{'routing_key':'10','arguments':{'instance':" + i + "}}"))
                    .expect(201);
        }

        assertThat(get("rings/%2F/x/history")).hasSize(5).isEqualTo(before);
    }
}
