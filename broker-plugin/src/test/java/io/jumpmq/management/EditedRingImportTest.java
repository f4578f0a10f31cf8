package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.app.CapturedLog;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An export is edited and imported. Its ring {@code x} has the queues a, b and c, with a history that matters. */
class EditedRingImportTest extends BrokerScene {
    private ObjectNode file;

    @BeforeEach
    void export() {
        declareRing("x", "").expect(201);
        for (String queue : List.of("gone", "a", "b", "c")) {
            bind("x", queue, 10);
        }
        api.delete("queues/%2F/gone").expect(204);
        file = (ObjectNode) get("definitions/%2F");
    }

    private ObjectNode binding(String queue) {
        return (ObjectNode) file.path("bindings")
                .valueStream()
                .filter(one -> one.path("destination").asText().equals(queue))
                .findFirst()
                .orElseThrow();
    }

    private void addBinding(String queue, int weight) {
        file.withArray("bindings")
                .addObject()
                .put("vhost", "/")
                .put("source", "x")
                .put("destination", queue)
                .put("routing_key", Integer.toString(weight));
    }

    private void addShard(String queue, int weight) {
        file.withArray("queues").addObject().put("vhost", "/").put("name", queue);
        addBinding(queue, weight);
    }

    private void remove(String section, String field, String value) {
        file.withArray(section).removeIf(one -> one.path(field).asText().equals(value));
    }

    private JsonNode importInto(String vhost) {
        api.put("vhosts/" + vhost, "{}");
        return api.post("definitions/" + vhost + "?report=true", file.toString())
                .expect(200)
                .json();
    }

    private static List<String> warnings(JsonNode report) {
        return report.path("warnings").findValuesAsText("reason");
    }

    private JsonNode ring(String vhost) {
        return get("rings/" + vhost + "/x/export");
    }

    private String buckets(String vhost) {
        return ring(vhost).path("buckets").toString().replace('"', '\'');
    }

    @Test
    void aNewShardAndANewWeightTakeEffectAlikeEverywhereAndOnlyOnce() {
        binding("a").put("routing_key", "20");
        addShard("d", 10);

        JsonNode report = importInto("%2F");

        assertThat(buckets("%2F")).isEqualTo("[['c',10],['a',10],['b',10],['a',10],['d',10]]");
        assertThat(report.path("summary").asText()).isEqualTo("Imported 4 queues, 1 exchange, 4 bindings.");
        assertThat(warnings(report))
                .singleElement()
                .asString()
                .contains("queue 'a' has weight 20 instead of 10", "queue 'd' joins with weight 10", "moves 33.3%");
        importInto("fresh");
        assertThat(buckets("fresh")).isEqualTo(buckets("%2F"));
        assertThat(get("problems").findValuesAsText("kind")).doesNotContain("weight_undone");

        JsonNode once = ring("%2F");
        assertThat(warnings(importInto("%2F"))).isEmpty();
        restartWith(file.toString());
        assertThat(ring("%2F")).isEqualTo(once);
        assertThat(problems("definition_differs")).isEmpty();
    }

    @Test
    void loadDefinitionsAppliesTheEdits() {
        addShard("d", 10);
        try (CapturedLog log = new CapturedLog("jumpmq.definitions")) {
            restartWith(file.toString());
            assertThat(log.lines()).anyMatch(line -> line.contains("queue 'd' joins with weight 10"));
        }
        assertThat(buckets("%2F")).isEqualTo("[['c',10],['a',10],['b',10],['d',10]]");
    }

    @Test
    void reorderedEntriesAndWeightsAsNumbersGiveTheIdenticalRing() {
        JsonNode before = ring("%2F");
        binding("a").put("routing_key", 10);
        binding("b").put("routing_key", 10.0);
        shuffle(file.withArray("bindings"), new Random(1));

        assertThat(warnings(importInto("%2F"))).isEmpty();
        assertThat(warnings(importInto("fresh"))).isEmpty();

        assertThat(ring("%2F")).isEqualTo(before);
        assertThat(ring("fresh").path("digest")).isEqualTo(before.path("digest"));
        binding("a").put("routing_key", 12.5);
        assertThat(api.post("definitions", file.toString()).expect(400).text()).contains("('a')", "12.5");
    }

    private static void shuffle(ArrayNode section, Random random) {
        List<JsonNode> entries = new ArrayList<>(section.valueStream().toList());
        Collections.shuffle(entries, random);
        section.removeAll().addAll(entries);
    }

    @Test
    void anInvalidWeightIsRefusedByTheNameOfItsBinding() {
        for (String weight : List.of("0", "ten", "10001")) {
            binding("b").put("routing_key", weight);
            assertThat(api.post("definitions", file.toString()).expect(400).text())
                    .contains("bindings[1] ('b'): The binding key must");
        }
    }

    @Test
    void aDeletedBindingIsReportedWithACommandThatWorks() {
        remove("bindings", "destination", "b");

        assertThat(warnings(importInto("%2F")))
                .singleElement()
                .asString()
                .contains("no binding for queue 'b'", "\"jumpmq ring set x b=0\"");
        assertThat(buckets("%2F")).contains("'b'");

        run("ring set x b=0 --yes");
        JsonNode without = ring("%2F");
        assertThat(warnings(importInto("%2F"))).isEmpty();
        assertThat(ring("%2F")).isEqualTo(without);
        assertThat(warnings(importInto("fresh"))).singleElement().asString().contains("queue 'b' leaves the ring");
        assertThat(ring("fresh").path("digest")).isEqualTo(without.path("digest"));

        file = (ObjectNode) get("definitions/%2F");
        assertThat(warnings(importInto("%2F"))).isEmpty();
        assertThat(buckets("%2F")).doesNotContain("'b'");
    }

    @Test
    void aFileWithoutBindingsGivesItsWholeRingOnlyToARingWithoutDestinations() {
        file.remove("bindings");

        assertThat(warnings(importInto("fresh"))).isEmpty();
        assertThat(buckets("fresh")).isEqualTo(buckets("%2F"));
        assertThat(warnings(importInto("%2F"))).isEmpty();

        run("ring set x a=3 --yes");
        JsonNode live = ring("%2F");
        assertThat(warnings(importInto("%2F"))).singleElement().asString().contains("its weights are left out");
        assertThat(ring("%2F")).isEqualTo(live);
    }

    @Test
    void anEditOfAnOlderExportMovesOnlyTheKeysThatItsWeightNeeds() {
        api.delete("queues/%2F/c").expect(204);
        bind("x", "c", 10);
        addShard("d", 10);

        assertThat(warnings(importInto("%2F")))
                .containsExactly("the file's bindings change it: queue 'd' joins with weight 10."
                        + " This import moves 25.0% of all keys");
        assertThat(buckets("%2F")).isEqualTo("[['b',10],['a',10],['c',10],['d',10]]");
    }

    @Test
    void theRefusalOfARingEndsWithARemedyThatWorks() {
        ObjectNode renamed = (ObjectNode) Api.json(file.toString().replace("\"a\"", "\"live.a\""));
        ObjectNode withoutDigest = file.deepCopy();
        ((ObjectNode) withoutDigest.at("/rings/0")).remove("digest");
        ObjectNode cutOut = file.deepCopy();
        List.of("queues", "exchanges", "bindings").forEach(cutOut::putArray);

        for (ObjectNode edited : List.of(renamed, withoutDigest, cutOut)) {
            api.delete("vhosts/copy");
            api.put("vhosts/copy", "{}").expect(201);
            assertThat(api.post("definitions/copy", edited.toString())
                            .expect(400)
                            .json()
                            .path("reason")
                            .asText())
                    .startsWith("rings[0] ('x'): ")
                    .endsWith("delete this entry from \"rings\", or that whole section");
            edited.putArray("rings");
            api.post("definitions/copy", edited.toString()).expect(204);
        }
    }

    @Test
    void aDeletedQueueLeavesTheRingOfANewBroker() {
        remove("bindings", "destination", "c");
        remove("queues", "name", "c");

        assertThat(warnings(importInto("fresh"))).singleElement().asString().contains("queue 'c' leaves the ring");
        assertThat(buckets("fresh")).isEqualTo("[['b',10],['a',10]]");
    }

    @Test
    void theLastOfTwoBindingsWinsAndOnlyItIsCounted() {
        addBinding("a", 20);
        for (boolean hasRing : List.of(true, false)) {
            if (!hasRing) {
                file.remove("rings");
            }
            JsonNode report = importInto("%2F");

            assertThat(report.path("summary").asText()).contains("3 bindings");
            assertThat(warnings(report)).contains("a later element of the file replaces it: bindings[3] ('a')");
            assertThat(buckets("%2F")).isEqualTo("[['c',10],['a',10],['b',10],['a',10]]");
            assertThat(ring("%2F").path("epoch").asInt())
                    .as("one change in all")
                    .isEqualTo(6);
        }
    }

    @Test
    void aPinOverridesAnEditedWeightButNotTheOtherEdits() {
        run("ring set x a=10 --pin --yes");
        file = (ObjectNode) get("definitions/%2F");
        binding("a").put("routing_key", "20");
        addShard("d", 10);

        assertThat(warnings(importInto("%2F"))).contains("its weight is pinned at 10; 'jumpmq ring unpin' ends that");
        assertThat(warnings(importInto("fresh")))
                .anyMatch(warning -> warning.matches("its weight is pinned at 10; .* remove the pin from the file.*"));
        for (String vhost : List.of("%2F", "fresh")) {
            assertThat(buckets(vhost)).isEqualTo("[['c',10],['a',10],['b',10],['d',10]]");
        }
    }

    @Test
    void onlyARingWithoutDestinationsGetsTheFilesPins() {
        run("ring set x a=10 --pin --yes");
        file = (ObjectNode) get("definitions/%2F");
        run("ring unpin x a");

        assertThat(warnings(importInto("%2F"))).singleElement().asString().contains("'jumpmq ring set --pin' adds it");
        assertThat(get("rings/%2F/x").path("pins")).isEmpty();

        run("ring set x a=10 --pin --yes");
        unbindAll();
        binding("a").put("routing_key", "20");
        ((ArrayNode) file.at("/rings/0/pins/0")).set(1, 20);
        assertThat(warnings(importInto("%2F"))).anyMatch(warning -> warning.contains("stays pinned at 10, not 20"));

        unbindAll();
        run("ring unpin x a");
        importInto("%2F");
        assertThat(get("rings/%2F/x").at("/pins/0/weight").asInt()).isEqualTo(20);
    }

    /** Empties the ring, which keeps its pins and retirements. */
    private void unbindAll() {
        for (JsonNode binding : get("exchanges/%2F/x/bindings/source")) {
            api.delete("bindings/%2F/e/x/q/" + binding.path("destination").asText() + "/"
                            + binding.path("routing_key").asText())
                    .expect(204);
        }
    }

    @Test
    void anOrderedRingWaitsForTheKeysThatAnEditMoves() {
        run("ctl set_policy ordered ^x$ {\"ordered\":true} --apply-to exchanges");
        api.post(
                        "exchanges/%2F/amq.default/publish",
                        json("{'routing_key':'a','payload':'','payload_encoding':'string','properties':{}}"))
                .expect(200);
        addShard("d", 10);

        importInto("%2F");

        assertThat(get("rings/%2F/x").path("waits").toString()).contains("\"a\"", "\"d\"");
    }

    /** Begins the retirement of the queue c, which lasts until the queue is resumed. */
    private void retireC() {
        api.post(
                        "exchanges/%2F/amq.default/publish",
                        json("{'routing_key':'c','payload':'','payload_encoding':'string','properties':{}}"))
                .expect(200);
        run("queues pause c --all");
        api.post("rings/%2F/x/retirements", json("{'queues':['c']}")).expect(200);
    }

    private static List<String> skipped(JsonNode report) {
        return report.path("skipped").findValuesAsText("reason");
    }

    @Test
    void theEditedRingAndNotTheWrittenOneDecidesWhetherARetirementIsInTheWay() {
        retireC();
        unbindAll();
        remove("bindings", "destination", "c");

        assertThat(skipped(importInto("%2F"))).as("only the buckets have c").isEmpty();
        assertThat(get("rings/%2F/x/retirements")).hasSize(1);

        file = (ObjectNode) get("definitions/%2F");
        assertThat(file.at("/rings/0/buckets").toString()).contains("\"a\"").doesNotContain("\"c\"");
        addBinding("c", 10);
        unbindAll();

        assertThat(skipped(importInto("%2F")))
                .as("only the bindings have c")
                .singleElement()
                .asString()
                .contains("queue 'c' is retiring");
        assertThat(get("rings/%2F/x/retirements")).hasSize(1);
        assertThat(buckets("%2F")).doesNotContain("'c'");
    }

    @Test
    void aPinKeepsTheFilesBucketsOutUnlessTheBucketsOrTheBindingAgreeWithIt() {
        run("ring set x a=3 --pin --yes");
        unbindAll();

        JsonNode report = importInto("%2F");

        assertThat(skipped(report)).singleElement().asString().startsWith("the weight of 'a' is pinned at 3");
        assertThat(warnings(report)).containsExactly("its weight is pinned at 3; 'jumpmq ring unpin' ends that");
        assertThat(buckets("%2F")).isEqualTo("[['a',3],['b',10],['c',10]]");

        unbindAll();
        binding("a").put("routing_key", "3");
        report = importInto("%2F");

        assertThat(skipped(report)).isEmpty();
        assertThat(warnings(report)).noneMatch(warning -> warning.contains("is pinned"));

        run("ring set x a=10 --pin --yes");
        unbindAll();
        assertThat(skipped(importInto("%2F"))).isEmpty();
        assertThat(buckets("%2F")).isEqualTo("[['c',10],['a',10],['b',10]]");
    }

    @Test
    void aQueueThatWasBoundAfterTheExportStays() {
        bind("x", "d", 10);
        JsonNode live = ring("%2F");

        api.post("definitions/%2F", file.toString()).expect(204);

        assertThat(ring("%2F")).isEqualTo(live);
    }

    @Test
    void aMissingQueueLosesItsBucketsAndItsPinAlsoInAFileWithoutBindings() {
        run("ring set x c=10 --pin --yes");
        file = (ObjectNode) get("definitions/%2F");
        file.remove("bindings");
        remove("queues", "name", "c");

        assertThat(warnings(importInto("fresh")))
                .contains("the pin of queue 'c' is left out, because that does not exist");
        assertThat(buckets("fresh")).isEqualTo("[['b',10],['a',10]]");
    }

    @Test
    void theBucketsAreSkippedWithTheirExchangeOrWithOneOfTheirDestinations() {
        api.put("exchanges/%2F/e", json("{'type':'fanout','durable':true}")).expect(201);
        api.post("bindings/%2F/e/x/e/e", json("{'routing_key':'10'}")).expect(201);
        String exported = get("definitions/%2F").toString();

        file = (ObjectNode) Api.json(exported.replace("fanout", "x-unknown"));
        assertThat(skipped(importInto("one")))
                .contains("one of its destinations was skipped, so the ring is built from the other bindings");
        assertThat(buckets("one")).contains("'a'", "'b'", "'c'").doesNotContain("'e'");

        file = (ObjectNode) Api.json(exported.replace("x-consistent-hash", "x-unknown"));
        assertThat(skipped(importInto("two"))).contains("its exchange was skipped");
    }

    @Test
    void anImportDoesNotCancelARetirement() {
        retireC();
        addShard("d", 10);

        JsonNode report = importInto("%2F");

        assertThat(warnings(report))
                .anyMatch(warning -> warning.contains("the queue is retiring"))
                .noneMatch(warning -> warning.contains("queue 'c' joins"));
        assertThat(get("rings/%2F/x/retirements")).hasSize(1);
        assertThat(buckets("%2F")).contains("'d'").doesNotContain("'c'");
        run("queues resume c --all");
        await().until(() -> buckets("%2F").contains("'c'"));
    }

    /** Either the import restores the empty ring before the bind, or it starts again and applies only its bindings. */
    @Test
    @Tag("slow")
    void anImportDoesNotUndoAConcurrentBind() {
        api.put("queues/%2F/z", "{}").expect(201);
        for (int round = 0; round < 60; round++) {
            unbindAll();
            binding("a").put("routing_key", 11 + round);
            CompletableFuture<?> importing =
                    CompletableFuture.runAsync(() -> api.post("definitions/%2F", file.toString()));
            api.post("bindings/%2F/e/x/q/z", json("{'routing_key':'3'}")).expect(201);
            importing.join();

            assertThat(buckets("%2F")).as("round %d", round).contains("'z'");
        }
    }

    /** The reference is what a client would get who binds as the file says, in its order. */
    @Test
    @Tag("slow")
    void randomEditsGiveTheRingOfOrdinaryBinds() {
        ObjectNode exported = file;
        for (int seed = 1; seed <= 12; seed++) {
            Random random = new Random(seed);
            file = exported.deepCopy();
            importInto("existing-" + seed);
            importInto("reference-" + seed);
            for (int edit = 0; edit <= random.nextInt(4); edit++) {
                if (random.nextBoolean()) {
                    addShard("new-" + edit, 1 + random.nextInt(20));
                } else {
                    binding("" + "abc".charAt(random.nextInt(3))).put("routing_key", 1 + random.nextInt(20));
                }
            }
            shuffle(file.withArray("bindings"), random);
            for (JsonNode binding : file.path("bindings")) {
                String queue = binding.path("destination").asText();
                api.put("queues/reference-" + seed + "/" + queue, json("{'durable':true}"));
                api.post(
                                "bindings/reference-" + seed + "/e/x/q/" + queue,
                                json("{'routing_key':'"
                                        + binding.path("routing_key").asText() + "'}"))
                        .expect(201);
            }

            for (String vhost : List.of("existing-" + seed, "fresh-" + seed)) {
                importInto(vhost);
                assertThat(buckets(vhost)).as("%s: %s", vhost, file).isEqualTo(buckets("reference-" + seed));
            }
        }
    }
}
