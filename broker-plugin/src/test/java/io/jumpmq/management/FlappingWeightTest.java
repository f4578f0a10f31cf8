package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.app.CapturedLog;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Applications disagree about the weight of queue a on the ring {@code x}, which starts at 25. */
@Tag("slow")
class FlappingWeightTest extends BrokerScene {
    private static final String KIND = "weight_flapping";

    @BeforeEach
    void declare() {
        declareRing("x", "").expect(201);
        bind("x", "a", 25);
        bind("x", "b", 25);
    }

    private void bindWith(int... weights) {
        for (int weight : weights) {
            bind("x", "a", weight);
        }
    }

    @Test
    void eachChangeIsLoggedAndASecondReturnIsAProblemUntilItsCommandIsRun() {
        try (CapturedLog log = new CapturedLog("jumpmq.ring")) {
            bindWith(25, 20, 20, 25);
            assertThat(problems(KIND)).as("after a rollback").isEmpty();
            bindWith(20);
            assertThat(log.lines())
                    .satisfiesExactly(
                            first -> assertThat(first).contains("INFO", "user 'guest'", "queue 'a' from 25 to 20"),
                            second -> assertThat(second).contains("INFO", "from 20 to 25"),
                            third -> assertThat(third).contains("WARN", "from 25 to 20", "x a=20 --pin"));
        }
        assertThat(run("ring show x")).contains("WARNING: binds have changed the weight of queue 'a' back and forth");
        restart();
        List<JsonNode> rows = problems(KIND);
        assertThat(rows).singleElement().satisfies(row -> {
            assertThat(row.path("name").asText()).isEqualTo("a");
            assertThat(row.path("cause").asText()).contains("ring 'x'", "from 25 to 20");
        });

        run(rows.get(0).path("command").asText().replace("jumpmq ", ""));

        String digest = get("rings/%2F/x").path("digest").asText();
        bindWith(20, 25, 20);
        assertThat(get("rings/%2F/x").path("digest").asText()).isEqualTo(digest);
        assertThat(problems(KIND)).isEmpty();

        run("ring unpin x a");
        bindWith(25);
        assertThat(problems(KIND)).as("the pin has ended the series").isEmpty();
    }

    @Test
    void aRingHasOneRowWhoseCommandPinsAllOfItsFlappingWeights() {
        for (int weight : List.of(20, 25, 20)) {
            bind("x", "a", weight);
            bind("x", "b", weight);
        }
        List<JsonNode> rows = problems(KIND);
        assertThat(rows).hasSize(1);
        assertThat(rows.get(0).path("cause").asText()).contains("2 of the ring's weights");

        run(rows.get(0).path("command").asText().replace("jumpmq ", ""));

        assertThat(problems(KIND)).isEmpty();
    }

    @Test
    void aCycleOfThreeWeightsIsAProblemButAFallingWeightIsNot() {
        bindWith(20, 16, 14);
        assertThat(problems(KIND)).isEmpty();
        bindWith(20, 16);
        assertThat(problems(KIND)).hasSize(1);
    }

    @Test
    void anOperatorsChangesAreNoneAndEndIt() {
        for (int weight : List.of(30, 25, 30, 25)) {
            run("ring set x a=" + weight + " --yes");
        }
        assertThat(problems(KIND)).isEmpty();

        bindWith(20, 25, 20);
        assertThat(problems(KIND)).hasSize(1);
        run("ring set x a=40 --yes");
        assertThat(problems(KIND)).isEmpty();
    }

    @Test
    void anUnbindBeforeEachBindDoesNotHideIt() {
        int bound = 25;
        for (int weight : List.of(20, 25, 25, 20)) {
            api.delete("bindings/%2F/e/x/q/a/" + bound).expect(204);
            bindWith(weight);
            bound = weight;
        }
        assertThat(problems(KIND)).hasSize(1);

        api.delete("bindings/%2F/e/x/q/a/20").expect(204);
        assertThat(problems(KIND)).isEmpty();
    }
}
