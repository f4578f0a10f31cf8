package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.CapturedLog;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Undone and pinned weights, as an operator sees them. The ring {@code x} has the queues a and b, with weight 1. */
@Tag("slow")
class RingPinsTest extends BrokerScene {
    @BeforeEach
    void declare() {
        declareRing("x", "").expect(201);
        join("x", "a");
        join("x", "b");
    }

    private int weight() {
        return get("rings/%2F/x").at("/destinations/0/weight").asInt();
    }

    @Test
    void aBindThatUndoesAWeightIsLoggedAndListedUntilItsCommandIsRun() {
        run("ring set x a=3 --yes");
        restart();
        restart();
        try (CapturedLog log = new CapturedLog("jumpmq.ring")) {
            join("x", "a");
            assertThat(log.lines()).singleElement().asString().contains("WARN", "user 'guest'", "queue 'a' from 3");
        }
        JsonNode row = problems("weight_undone").get(0);
        assertThat(row.path("age_milliseconds").isNumber()).isTrue();
        assertThat(row.path("command").asText()).isEqualTo("jumpmq ring set x a=3 --pin");
        assertThat(run("ring show x")).contains("WARNING: a bind has changed the weight of queue 'a'");

        try (CapturedLog audit = new CapturedLog("jumpmq.audit")) {
            assertThat(run("ring set x a=3 --pin --yes")).contains("Pinned afterwards: a=3");
            assertThat(audit.lines()).anyMatch(line -> line.contains("pin=true"));
        }
        assertThat(problems("weight_undone")).isEmpty();
        restart();
        restart();
        join("x", "a");
        assertThat(weight()).isEqualTo(3);
        assertThat(run("ring show x")).contains("Pinned: a=3");
        assertThat(run("ring preview x a=4")).contains("stay pinned", "Pinned afterwards: a=4");

        assertThat(run("ring unpin x")).isEqualTo("Unpinned: a=3\n");
        api.delete("rings/%2F/x/pins/q/a").expect(404);
        join("x", "a");
        assertThat(weight()).isEqualTo(1);
        run("ring set x a=1");
        assertThat(problems("weight_undone")).isEmpty();
    }

    @Test
    void aToolFindsAndRemovesItsBindingByItsOwnKey() {
        run("ring set x a=3 --pin --yes");
        api.get("bindings/%2F/e/x/q/a/1").expect(200);
        api.delete("bindings/%2F/e/x/q/a/1").expect(204);
        assertThat(get("rings/%2F/x").path("bucket_count").asInt()).isEqualTo(1);
    }

    @Test
    void aPinHoldsAgainstLoadDefinitions() {
        String earlier = api.get("definitions/%2F").text();
        run("ring set x a=3 --pin --yes");
        String digest = get("rings/%2F/x").path("digest").asText();
        restartWith(earlier);
        assertThat(get("rings/%2F/x").path("digest").asText()).isEqualTo(digest);
        assertThat(api.post("definitions", earlier).expect(200).text()).contains("is pinned at 3");
        assertThat(weight()).isEqualTo(3);
    }

    @Test
    void exportsAndRingFilesCarryPins() {
        run("ring set x a=3 b=0 --pin --yes");
        JsonNode pins = get("rings/%2F/x").path("pins");
        assertThat(pins).hasSize(2);
        String definitions = api.get("definitions").text();
        String file = folder.resolve("ring.json").toString();
        run("ring export x " + file);

        api.delete("exchanges/%2F/x").expect(204);
        api.post("definitions", definitions).expect(204);
        assertThat(get("rings/%2F/x").path("pins")).isEqualTo(pins);

        run("ring unpin x a b");
        run("ring import x " + file);
        assertThat(get("rings/%2F/x").path("pins")).isEqualTo(pins);

        run("ring unpin --file " + file + " b");
        run("ring set --file " + file + " a=5 c=1");
        run("ring set --file " + file + " d=2 --pin");
        assertThat(run("ring show --file " + file)).contains("Pinned: a=5, d=2\n");
    }

    @Test
    void theApplicationsKeyOutlastsAnImportOfTheExport() {
        run("ring set x a=3 --pin --yes");
        api.post("definitions", get("definitions").toString());

        api.delete("bindings/%2F/e/x/q/a/1").expect(204);

        assertThat(get("rings/%2F/x").path("destinations")).hasSize(1);
    }
}
