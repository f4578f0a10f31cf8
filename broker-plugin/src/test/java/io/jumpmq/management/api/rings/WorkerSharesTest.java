package io.jumpmq.management.api.rings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.jumpmq.broker.queue.stats.HandOverObstacle;
import io.jumpmq.management.api.rings.document.RingWorkers;
import io.jumpmq.management.http.Json;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WorkerSharesTest {
    private static List<String> queues(int count) {
        return IntStream.range(0, count).mapToObj(i -> "q" + i).toList();
    }

    private static long worker(int number) {
        return (long) number << 16;
    }

    /** A node's part, whose workers subscribe to all queues with one priority. */
    private static WorkersPart part(List<String> queues, int priority, Map<String, Long> active, IntStream ids) {
        BitSet all = new BitSet();
        all.set(0, queues.size());
        String encoded = Base64.getEncoder().encodeToString(all.toByteArray());
        List<WorkersPart.Worker> workers = ids.mapToObj(
                        id -> new WorkersPart.Worker(worker(id), "c" + id, "w" + id, "a" + id, encoded, encoded))
                .toList();
        return new WorkersPart(queues, Collections.nCopies(queues.size(), priority), active, List.of(), workers, 0);
    }

    private static WorkerShares shares(List<String> queues, WorkersPart... parts) {
        Map<String, Integer> weights = new LinkedHashMap<>();
        queues.forEach(queue -> weights.put(queue, 1));
        return new WorkerShares(weights, queues.size(), List.of(parts));
    }

    /** Each digit is the worker that is active on one queue. Worker 1 is on one node, and worker 2 on another. */
    @ParameterizedTest
    @CsvSource({
        "1111, 0, true",
        "1112, 0, true",
        "11, 0, true",
        "1, 0, false",
        "112, 0, false",
        "1122, 0, false",
        "1111, -1, false",
        "1111, 1, false"
    })
    void oneWorkerHasMostQueuesOnlyIfSpreadingWouldShareThem(String holders, int secondPriority, boolean isNoted) {
        List<String> queues = queues(holders.length());
        Map<String, Long> active = new HashMap<>();
        queues.forEach(queue -> active.put(queue, worker(holders.charAt(active.size()) - '0')));

        WorkerShares shares = shares(
                queues,
                part(queues, 0, active, IntStream.of(1)),
                part(queues, secondPriority, Map.of(), IntStream.of(2)));

        assertThat(shares.withMostQueues(Set.of()).isPresent()).isEqualTo(isNoted);
    }

    @Test
    void queuesAreMatchedByNameAndOneWhoseLeaderIsSilentCountsForNoWorker() {
        WorkersPart behind = part(
                List.of("gone", "q2", "q1", "q0"),
                0,
                Map.of("gone", worker(1), "q0", worker(1), "q1", worker(7)),
                IntStream.of(1));

        assertThat(shares(queues(3), behind).listed())
                .extracting(RingWorkers.Worker::activeQueues, RingWorkers.Worker::standbyQueues)
                .containsExactly(tuple(List.of("q0"), List.of("q1")));
    }

    @Test
    void aWorkerWithConnectionsToTwoNodesIsListedOnceWithTheQueuesOfAllItsChannels() {
        WorkerShares shares = shares(
                queues(2),
                part(List.of("q0"), 0, Map.of("q0", worker(1) + 1), IntStream.of(1)),
                part(List.of("q1"), 0, Map.of("q1", worker(1) + 2), IntStream.of(1)));

        assertThat(shares.listed()).extracting(RingWorkers.Worker::activeQueues).containsExactly(queues(2));
    }

    @Test
    void theNoteCountsTheDelayedHandOversOfAllNodesAndNamesAFewWorkers() {
        List<String> queues = queues(6);
        Map<String, Long> active = new HashMap<>();
        queues.forEach(queue -> active.put(queue, worker(1 + active.size())));

        WorkerShares shares = shares(
                queues,
                part(queues, 0, active, IntStream.rangeClosed(1, 5)),
                delaying(HandOverObstacle.UNSETTLED_DELIVERIES, "q0", "q1", "gone"),
                delaying(HandOverObstacle.UNSETTLED_DELIVERIES, "q2", "q3"),
                delaying(HandOverObstacle.SUCCESSOR_NOT_READY, "q5"));

        assertThat(HandOverNote.of(shares.delayedHandOvers()).orElseThrow().message())
                .contains("4 queues from 'w1', 'w2', 'w3' and 1 other worker. A queue moves only when")
                .contains("hand over 1 queue. The next worker cannot");
    }

    private static WorkersPart delaying(HandOverObstacle obstacle, String... queues) {
        List<WorkersPart.Delayed> delayed = Stream.of(queues)
                .map(queue -> new WorkersPart.Delayed(queue, obstacle))
                .toList();
        return new WorkersPart(List.of(), List.of(), Map.of(), delayed, List.of(), 0);
    }

    @Test
    void theDocumentOfManyWorkersAndQueuesStaysSmallAndHasTheBusiestWorker() {
        List<String> queues = queues(1_000);
        Map<String, Long> active = new HashMap<>();
        queues.forEach(queue -> active.put(queue, worker(300)));

        WorkerShares shares = shares(
                queues,
                part(queues, 0, active, IntStream.rangeClosed(1, 150)),
                part(queues, 0, Map.of(), IntStream.rangeClosed(151, 300)));

        assertThat(shares.listed())
                .hasSize(200)
                .first()
                .extracting(RingWorkers.Worker::name)
                .isEqualTo("w300");
        assertThat(shares.listed().get(1).standbyCount()).isEqualTo(1_000);
        assertThat(shares.omitted()).isEqualTo(100);
        assertThat(Json.write(shares.listed()).length).isLessThan(60_000);
    }
}
