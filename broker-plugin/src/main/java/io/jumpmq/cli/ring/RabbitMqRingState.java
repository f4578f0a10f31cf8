package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The output of {@code rabbitmq-diagnostics consistent_hash_exchange_ring_state --formatter json}. RabbitMQ's bucket
 * order depends on the history of its bindings, and its exported definitions do not record it.
 */
final class RabbitMqRingState {
    private RabbitMqRingState() {}

    /** Whether RabbitMQ's command wrote the document, even to report an error. */
    static boolean matches(JsonNode document) {
        return document.has("result");
    }

    /**
     * Builds the ring that the output describes. It uses RabbitMQ's hash algorithm unless the output names another, as
     * that of JumpMQ's version of the command can.
     *
     * @throws IllegalArgumentException when the document is an error report, or lacks a bucket
     */
    static RingState<String> parse(JsonNode document) {
        JsonNode buckets = document.path("buckets");
        if (!buckets.isObject()) {
            throw new IllegalArgumentException("RabbitMQ's output has no buckets; it says " + document.get("message"));
        }
        List<RingState.Run<String>> runs = new ArrayList<>(buckets.size());
        for (int bucket = 0; bucket < buckets.size(); bucket++) {
            JsonNode queue = buckets.path(Integer.toString(bucket));
            if (!queue.isTextual()) {
                throw new IllegalArgumentException("RabbitMQ's output names no queue for bucket " + bucket);
            }
            runs.add(new RingState.Run<>(queue.textValue(), 1));
        }
        String algorithm = document.path("algorithm").asText(HashAlgorithm.RABBITMQ.toString());
        return RingState.of(HashAlgorithm.named(algorithm), 0, runs)
                .withSeed(document.path("seed").asLong());
    }

    /**
     * The change that RabbitMQ makes for new weights, applied in their order. It cannot change a weight in place: an
     * unbind shifts all later buckets down, and a bind appends buckets.
     */
    static RingChange<String> change(RingState<String> before, Map<String, Integer> weights) {
        Map<String, Integer> current = before.weights();
        Map<String, Integer> changed = new LinkedHashMap<>(weights);
        changed.entrySet().removeAll(current.entrySet());
        List<RingState.Run<String>> runs = new ArrayList<>();
        before.forEachRun((queue, length) -> runs.add(new RingState.Run<>(queue, length)));
        runs.removeIf(run -> changed.containsKey(run.destination()));
        changed.forEach((queue, weight) -> runs.add(new RingState.Run<>(queue, weight)));
        runs.removeIf(run -> run.length() == 0);
        return new RingChange<>(before, RingState.of(before.algorithm(), before.epoch(), runs));
    }
}
