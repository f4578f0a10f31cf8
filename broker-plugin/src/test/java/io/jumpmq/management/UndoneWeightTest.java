package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.app.CapturedLog;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the broker reports about weights that binds undo. The ring {@code x} has the queues a, b and c, with weight 10. */
@Tag("slow")
class UndoneWeightTest extends BrokerScene {
    private static final String UNDONE = "weight_undone";
    private static final String RETURNS = "load_definitions binds these queues";
    private static final String STAYS = "stay pinned";

    private ObjectNode file;

    @BeforeEach
    void export() {
        declareRing("x", "").expect(201);
        bind("x", "a", 10);
        bind("x", "b", 10);
        bind("x", "c", 10);
        file = (ObjectNode) get("definitions/%2F");
    }

    private int buckets() {
        return get("rings/%2F/x").path("bucket_count").asInt();
    }

    /** Checks the only row, and runs its command. */
    private void followAdvice(String... cause) {
        assertThat(problems(UNDONE)).hasSize(1);
        JsonNode row = problems(UNDONE).get(0);
        assertThat(row.path("cause").asText()).contains(cause);
        run(row.path("command").asText().substring("jumpmq ".length()) + " --yes");
        assertThat(problems(UNDONE)).isEmpty();
    }

    @Test
    void aWeightOfAnImportIsListedWhenAnApplicationReplacesIt() {
        try (CapturedLog log = new CapturedLog("jumpmq.ring")) {
            for (int weight : new int[] {20, 30}) {
                ((ObjectNode) file.at("/bindings/0")).put("routing_key", weight);
                file.remove("rings");
                api.post("definitions/%2F", file.toString()).expect(200);
            }
            assertThat(log.lines()).as("one file replaces another's weight").noneMatch(line -> line.startsWith("WARN"));
        }

        bind("x", "a", 10);

        followAdvice("from 30, which an import by user 'guest' had set, to 10");
        bind("x", "a", 10);
        assertThat(buckets()).isEqualTo(50);
    }

    @Test
    void theWeightOfLoadDefinitionsIsListedUntilTheFileHasTheApplications() {
        restartWith(file.toString().replaceFirst("\"10\"", "\"30\""));
        bind("x", "a", 10);
        assertThat(problems(UNDONE)).singleElement().satisfies(row -> {
            assertThat(row.path("cause").asText()).contains("from 30, which load_definitions had set, to 10");
            assertThat(row.path("advice").asText()).contains("put it into the file");
        });

        restartWith(file.toString());

        assertThat(problems(UNDONE)).isEmpty();
    }

    @Test
    void aDrainSaysWhetherTheQueueWillStayOffTheRing() {
        restartWith(file.toString());
        bind("x", "not-in-file", 10);
        assertThat(run("ring drain x not-in-file --delete --yes")).doesNotContain(RETURNS);
        run("ring set x a=10 b=10 c=10 --pin --yes");

        assertThat(run("ring drain x a --yes")).contains(STAYS).doesNotContain(RETURNS);
        assertThat(run("ring drain x b --delete --yes"))
                .contains(RETURNS, ": b.")
                .doesNotContain(STAYS);

        restartWith(file.toString());
        assertThat(buckets()).isEqualTo(20);
        followAdvice("A bind in load_definitions", "from 0, which user 'guest' had set, to 10");
        assertThat(buckets()).isEqualTo(10);
        assertThat(run("ring drain x a --delete")).contains(RETURNS);
    }

    @Test
    void anExportCarriesTheAuthors() {
        run("ring set x a=30 --yes");
        run("ring drain x b --delete --yes");
        String export = get("definitions/%2F").toString().replace("\"author\":\"guest\"", "\"author\":\"ann\"");
        api.delete("exchanges/%2F/x").expect(204);

        api.post("definitions/%2F", export.replace("\"weight\":30", "\"weight\":-1"))
                .expect(400);
        api.post("definitions/%2F", export).expect(204);

        assertThat(get("definitions/%2F")).hasToString(export);
        bind("x", "b", 10);
        followAdvice("from 0, which user 'ann' had set, to 10");
        bind("x", "b", 10);
        assertThat(buckets()).isEqualTo(40);
    }
}
