package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.management.Api;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A ring as one node reports it.
 *
 * @param history the newest row first
 */
record RingRecord(long epoch, String digest, Map<String, Integer> weights, List<JsonNode> history) {
    static RingRecord read(JumpMq node, String exchange) {
        Api api = Api.of(node);
        JsonNode ring = api.get("rings/%2F/" + exchange + "/export").expect(200).json();
        Map<String, Integer> weights = new TreeMap<>();
        ring.path("buckets")
                .forEach(run -> weights.merge(run.get(0).asText(), run.get(1).asInt(), Integer::sum));
        JsonNode history =
                api.get("rings/%2F/" + exchange + "/history").expect(200).json();
        return new RingRecord(
                ring.path("epoch").asLong(),
                ring.path("digest").asText(),
                weights,
                history.valueStream().toList());
    }

    /**
     * Checks one event. The digest changes only with a weight, unless the event aligns the ring with another one. The
     * history keeps its rows, and gets rows with this author that account for every weight.
     */
    void assertFollows(RingRecord before, String author, boolean aligns) {
        if (!aligns && weights.equals(before.weights)) {
            assertThat(digest)
                    .as("the digest, while the weights stay %s", weights)
                    .isEqualTo(before.digest);
        }
        List<JsonNode> added = history.stream()
                .filter(row -> row.path("epoch").asLong() > before.epoch)
                .toList();
        assertThat(added.isEmpty()).as("no new row: %s", added).isEqualTo(digest.equals(before.digest));
        assertThat(added)
                .allSatisfy(row -> assertThat(row.path("user").asText()).isEqualTo(author));
        assertThat(history.subList(added.size(), history.size()))
                .isEqualTo(before.history.subList(0, Math.min(before.history.size(), 100 - added.size())));

        Map<String, Integer> undone = new TreeMap<>(weights);
        added.forEach(row -> row.path("changes")
                .forEach(change -> undone.put(
                        change.path("destination").asText(),
                        change.path("weight_before").asInt())));
        undone.values().removeIf(weight -> weight == 0);
        assertThat(undone).as("the weights before the rows %s", added).isEqualTo(before.weights);
    }
}
