package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class KeySearchTest extends KeyScenario {
    @Test
    void aLetterMatchesWhereverItIsInAWord() throws Exception {
        declare("work", Map.of("x-queue-type", "elastic"));
        List<String> keys = List.of("ΟΔΟΣ", "ΟΔΟΣΑ", "οδος");
        keys.forEach(key -> queues(0, "pause work " + key));
        assertThat(api.get("queues/%2F/work/keys/stuck?search=" + Api.encoded("ΟΔΟΣ"))
                        .json()
                        .findValuesAsText("key"))
                .containsExactlyInAnyOrderElementsOf(keys);
    }
}
