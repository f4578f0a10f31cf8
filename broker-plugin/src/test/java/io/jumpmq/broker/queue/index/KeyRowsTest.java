package io.jumpmq.broker.queue.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The table behaves as a map does, and each group stays ordered, while it grows and shrinks. */
class KeyRowsTest {
    private record Group(IdHeap rows, TreeMap<Long, Long> keysByRank) implements KeyRows.Group {}

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void itAgreesWithAMap(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        KeyRows<Group, String> rows = new KeyRows<>();
        List<Group> groups = Stream.generate(() -> new Group(rows.newHeap(), new TreeMap<>()))
                .limit(3)
                .toList();
        Map<Long, Long> ranks = new HashMap<>();

        for (int step = 0; step < 40_000; step++) {
            long key = random.nextLong(600) << 20;
            Group group = groups.get((int) (key % 3));
            int row = rows.find(key);
            assertThat(row != IdHeap.NONE).isEqualTo(ranks.containsKey(key));
            if (row != IdHeap.NONE) {
                assertThat(rows.value(row)).isEqualTo("v" + key);
                assertThat(rows.group(row)).isSameAs(group);
                rows.remove(row);
                group.keysByRank.remove(ranks.remove(key));
            } else if (step / 5_000 % 2 == 0) {
                long rank = random.nextLong(1L << 50);
                rows.add(key, group, rank, "v" + key);
                ranks.put(key, rank);
                group.keysByRank.put(rank, key);
            }
            assertThat(rows.size()).isEqualTo(ranks.size());
            if (!group.keysByRank.isEmpty()) {
                assertThat(rows.key(group.rows.first()))
                        .isEqualTo(group.keysByRank.firstEntry().getValue());
            }
        }
    }

    @Test
    void rowsThatLeaveTheirGroupsKeepTheirKeysButNotTheirValues() {
        KeyRows<KeyRows.Group, String> table = new KeyRows<>();
        IdHeap heap = table.newHeap();
        table.add(7, () -> heap, 0, "value");

        table.leaveGroups();

        assertThat(table.group(table.find(7))).isNull();
        assertThatNullPointerException().isThrownBy(() -> table.value(0));
    }
}
