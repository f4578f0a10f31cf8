package io.jumpmq.broker.queue.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class IdHeapTest {
    private static final int BUCKETS = 100;

    @Test
    void behavesLikeASortedMap() {
        SplittableRandom random = new SplittableRandom(1);
        IdHeap heap = new IdHeap(new IdHeap.Slots());
        TreeMap<Long, Integer> model = new TreeMap<>();
        for (int step = 0; step < 3_000; step++) {
            int bucket = random.nextInt(BUCKETS);
            model.values().remove(bucket);
            if (random.nextInt(3) == 0) {
                heap.remove(bucket);
            } else {
                long position = random.nextLong(1L << 60);
                heap.put(bucket, position);
                model.put(position, bucket);
            }
            int limit = 1 + random.nextInt(BUCKETS);
            List<Integer> visited = new ArrayList<>();
            heap.visit(one -> visited.add(one) && visited.size() < limit);
            assertThat(visited).isEqualTo(model.values().stream().limit(limit).toList());
            assertThat(heap.first(one -> one % 7 == 0))
                    .isEqualTo(model.values().stream()
                            .filter(one -> one % 7 == 0)
                            .findFirst()
                            .orElse(IdHeap.NONE));
        }
    }
}
