package io.jumpmq.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.within;

import io.jumpmq.ring.ScaledWeights.Fit;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ScaledWeightsTest {
    private static final List<HashAlgorithm> ALGORITHMS = List.of(HashAlgorithm.values());

    private static Map<String, Integer> weights(int... weights) {
        Map<String, Integer> all = new LinkedHashMap<>();
        for (int weight : weights) {
            all.put("q" + all.size(), weight);
        }
        return all;
    }

    private static long sum(Map<String, Integer> weights) {
        return weights.values().stream().mapToLong(Integer::longValue).sum();
    }

    @Test
    void destinationsThatAreNotNamedCountWithTheirPresentWeights() {
        ScaledWeights<String> scaled = ScaledWeights.of(weights(900, 100), weights(800));

        assertThat(scaled.wanted()).isEqualTo(weights(800, 100));
        assertThat(scaled.weights()).isEqualTo(weights(889, 111));
        assertThat(scaled.roundingError()).isCloseTo(0.001, within(1e-12));
    }

    @Test
    void aNewDestinationTakesItsWeightFromTheOthers() {
        assertThat(ScaledWeights.of(weights(100, 100, 100), Map.of("q3", 100)).weights())
                .isEqualTo(weights(75, 75, 75, 75));
    }

    @Test
    void equalRemaindersAreRoundedSoThatNoKeyMoves() {
        assertThat(ScaledWeights.of(weights(33, 33, 34), weights(1, 1, 1)).weights())
                .isEqualTo(weights(33, 33, 34));
    }

    @Test
    void aRingThatIsEmptyBeforeOrAfterGetsTheWantedWeights() {
        assertThat(ScaledWeights.of(Map.of(), weights(3, 4)).weights()).isEqualTo(weights(3, 4));
        assertThat(ScaledWeights.of(weights(3, 4), weights(0, 0)).weights()).isEqualTo(weights(0, 0));
    }

    @Test
    void aRingIsTooSmallIfAShareIsOffByMoreThanATenth() {
        assertThat(ScaledWeights.of(weights(1, 1, 1, 1), weights(0)).fit()).isEqualTo(Fit.RING_TOO_SMALL);
        assertThat(ScaledWeights.of(weights(100, 100), weights(10_000, 1)).fit())
                .isEqualTo(Fit.RING_TOO_SMALL);
        assertThat(ScaledWeights.of(weights(3, 3, 3, 3), weights(0)).fit()).isEqualTo(Fit.FITS);
    }

    @Test
    void theLimitsOfAWeightAndOfARingApply() {
        assertThat(ScaledWeights.of(weights(5_000, 5_000), weights(0)).fit()).isEqualTo(Fit.FITS);
        assertThat(ScaledWeights.of(weights(5_001, 5_000), weights(0)).fit()).isEqualTo(Fit.WEIGHT_TOO_LARGE);
        assertThatIllegalArgumentException().isThrownBy(() -> ScaledWeights.of(weights(1), weights(-1)));

        Map<String, Integer> full = new LinkedHashMap<>();
        while (full.size() < Ring.MAX_BUCKETS / 4_096) {
            full.put("q" + full.size(), 4_096);
        }
        assertThat(ScaledWeights.of(full, weights(0)).fit()).isEqualTo(Fit.RING_TOO_LARGE);
    }

    @Test
    void randomChangesKeepTheSumAndTakeKeysOnlyFromShrinkingDestinations() {
        Set<Fit> seen = EnumSet.noneOf(Fit.class);
        long first = Long.getLong("seed", 1);
        LongStream.range(first, first + 400).forEach(seed -> {
            SplittableRandom random = new SplittableRandom(seed);
            int heaviest = seed % 40 == 0 ? Ring.MAX_WEIGHT : seed % 2 == 0 ? 200 : 12;
            Ring<String> ring = new Ring<>(ALGORITHMS.get(random.nextInt(ALGORITHMS.size())));
            for (int i = 0; i < 8; i++) {
                ring.bind("q" + random.nextInt(6), 1 + random.nextInt(heaviest));
            }
            Map<String, Integer> named = new LinkedHashMap<>();
            for (int i = random.nextInt(4); i >= 0; i--) {
                named.put("q" + random.nextInt(8), random.nextInt(3) == 0 ? 0 : 1 + random.nextInt(heaviest));
            }
            ScaledWeights<String> scaled = ScaledWeights.of(ring.state().weights(), named);
            seen.add(scaled.fit());
            if (scaled.fit() == Fit.FITS && sum(scaled.wanted()) > 0) {
                check("seed " + seed, ring, scaled);
            }
        });
        assertThat(seen).contains(Fit.FITS, Fit.RING_TOO_SMALL);
    }

    private static void check(String seed, Ring<String> ring, ScaledWeights<String> scaled) {
        Map<String, Integer> present = ring.state().weights();
        long sum = sum(present);
        long wantedSum = sum(scaled.wanted());
        assertThat(sum(scaled.weights())).as(seed).isEqualTo(sum);
        Movement<String> movement = ring.setWeights(scaled.weights()).movement();
        long lost = 0;
        for (Map.Entry<String, Integer> one : scaled.wanted().entrySet()) {
            int before = present.getOrDefault(one.getKey(), 0);
            int after = ring.weight(one.getKey());
            double exact = (double) (one.getValue() * sum) / wantedSum;
            assertThat(after).as(seed).isBetween((int) Math.floor(exact), (int) Math.ceil(exact));
            assertThat(Math.abs(after - exact)).as(seed).isLessThanOrEqualTo(scaled.roundingError() * exact + 1e-9);
            assertThat(after > 0).as(seed).isEqualTo(one.getValue() > 0);
            if (exact >= before) {
                assertThat(movement.losing()).as(seed).doesNotContain(one.getKey());
            }
            lost += Math.max(0, before - after);
        }
        assertThat(movement.total()).as(seed).isCloseTo((double) lost / sum, within(1e-12));
        assertThat(ScaledWeights.of(ring.state().weights(), scaled.wanted()).weights())
                .as("%s, scaled again", seed)
                .isEqualTo(scaled.weights());
    }
}
