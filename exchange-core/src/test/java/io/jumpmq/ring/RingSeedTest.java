package io.jumpmq.ring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RingSeedTest {
    private static final RingState<String> PLAIN =
            RingState.of(HashAlgorithm.JUMP, 2, List.of(new RingState.Run<>("a", 1), new RingState.Run<>("b", 1)));

    /** The buckets come from a separate implementation in Python. They must never change. */
    @ParameterizedTest
    @CsvSource({"1, 0, 549", "1, 1, 755", "1, 7, 319", "123456789, 7, 17", "0, 4294967295, 254"})
    void aSeededBucketNeverChanges(long hash, long seed, int bucket) {
        assertThat(HashAlgorithm.JUMP.bucket(hash, seed, 1_000)).isEqualTo(bucket);
    }

    @Test
    void theSeedIsPartOfTheSnapshotAndTheDigestAndOutlastsChanges() {
        RingState<String> seeded = PLAIN.withSeed(7);
        assertThat(RingSnapshot.decode(RingSnapshot.encode(seeded, DestinationCodec.TEXT), DestinationCodec.TEXT))
                .isEqualTo(seeded)
                .isNotEqualTo(PLAIN);
        assertThat(RingSnapshot.digest(seeded, DestinationCodec.TEXT))
                .isNotEqualTo(RingSnapshot.digest(PLAIN, DestinationCodec.TEXT));
        assertThat(new Ring<>(seeded).bind("c", 1).after().seed()).isEqualTo(7);
    }

    @Test
    void anotherSeedMovesKeysAsChanceWould() {
        assertThat(Movement.between(PLAIN, PLAIN.withSeed(7)).total()).isEqualTo(0.5);
    }

    @Test
    void aSeedOutOfRangeIsRefused() {
        assertThatThrownBy(() -> PLAIN.withSeed(-1)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> PLAIN.withSeed(Ring.MAX_SEED + 1)).isInstanceOf(IllegalArgumentException.class);
    }
}
