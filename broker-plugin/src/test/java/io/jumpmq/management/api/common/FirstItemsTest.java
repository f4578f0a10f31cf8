package io.jumpmq.management.api.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FirstItemsTest {
    private static final int LIMIT = 10;
    private static final Comparator<Integer> BY_LAST_DIGIT = Comparator.comparingInt(number -> number % 10);

    @ParameterizedTest(name = "count and seed {0}")
    @ValueSource(ints = {0, 9, 10, 11, 19, 20, 21, 1_000})
    void itKeepsWhatAStableSortPutsFirst(int count) {
        List<Integer> all =
                new SplittableRandom(count).ints(count, 0, 10_000).boxed().toList();
        FirstItems<Integer> first = new FirstItems<>(LIMIT, BY_LAST_DIGIT);

        all.forEach(first::add);

        assertThat(first.sorted())
                .isEqualTo(all.stream().sorted(BY_LAST_DIGIT).limit(LIMIT).toList());
        assertThat(first.omitted()).isEqualTo(count - first.sorted().size());
    }
}
