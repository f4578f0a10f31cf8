package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stored.Inventory;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link Difference}: the deletions, updates and missing messages that make a follower's replica equal to the
 * leader's.
 */
class DifferenceTest {
    private static final long EPOCH = 1L << 36;
    private static final long BASE = 1L << 62;

    @Test
    void applyingTheDifferenceMakesTheFollowerEqual() {
        for (long seed = 0; seed < 300; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Inventory leader = random(random);
            Inventory follower = random(random);
            Difference difference = Difference.of(leader, follower);

            NavigableMap<Long, String> replica = contents(follower, "follower");
            long below = Long.MAX_VALUE;
            for (Difference.Range range : difference.surplus()) {
                assertThat(range.last()).as("seed %d: the highest first", seed).isLessThan(below);
                below = range.first();
                replica.subMap(range.first(), true, range.last(), true).clear();
            }
            difference
                    .states()
                    .forEach((position, state) -> replica.computeIfPresent(
                            position, (unused, old) -> old.replaceFirst("state \\d+", "state " + state)));
            NavigableMap<Long, String> wanted = contents(leader, "leader");
            difference.missing().forEach(position -> {
                assertThat(replica.put(position, wanted.get(position)))
                        .as("sent without need")
                        .isNotEqualTo(wanted.get(position));
            });

            NavigableMap<Long, String> before = contents(follower, "follower");
            // If the leader's copy of a message is damaged, the follower keeps its own. A follower without one gets
            // nothing yet.
            leader.damaged().forEach(position -> wanted.compute(position, before::getOrDefault));
            assertThat(replica).as("seed %d", seed).isEqualTo(wanted);
        }
    }

    @Test
    void extraMessagesBelowTheLeadersFirstAreDeletedAsOneRange() {
        Inventory leader = Inventory.empty();
        leader.live().add(BASE + EPOCH);
        Inventory follower = Inventory.empty();
        follower.live().add(3, 7, BASE + 5, BASE + 9, BASE + EPOCH);

        assertThat(Difference.of(leader, follower).surplus()).containsExactly(new Difference.Range(3, BASE + 9));
    }

    @Test
    void theLastMissingPositionIsCorrectWhenItIsInAnEarlierEpoch() {
        Inventory leader = Inventory.empty();
        leader.live().addLong(BASE + 1);
        leader.live().addLong(BASE + EPOCH);
        Inventory follower = Inventory.empty();
        follower.live().add(BASE + EPOCH);

        assertThat(Difference.of(leader, follower).missing().last()).isEqualTo(BASE + 1);
    }

    private static Inventory random(SplittableRandom random) {
        Inventory empty = Inventory.empty();
        Map<Long, Integer> states = new HashMap<>();
        for (int left = random.nextInt(40); left > 0; left--) {
            long position = BASE + random.nextInt(2) * EPOCH + random.nextInt(20);
            if (empty.live().contains(position) || empty.damaged().contains(position)) {
                continue;
            }
            (random.nextInt(10) == 0 ? empty.damaged() : empty.live()).add(position);
            if (empty.live().contains(position) && random.nextBoolean()) {
                empty.annotated().add(position);
            }
            if (random.nextInt(4) == 0) {
                states.put(position, 1 + random.nextInt(2));
            }
        }
        long[] checksums =
                random.longs(empty.annotated().getLongCardinality(), 0, 3).toArray();
        return new Inventory(empty.live(), empty.annotated(), checksums, empty.damaged(), states, 0, null);
    }

    private static NavigableMap<Long, String> contents(Inventory inventory, String owner) {
        NavigableMap<Long, String> contents = new TreeMap<>();
        inventory
                .live()
                .forEach(position ->
                        contents.put(position, "state " + inventory.states().getOrDefault(position, 0)));
        long[] annotated = inventory.annotated().toArray();
        for (int i = 0; i < annotated.length; i++) {
            long checksum = inventory.checksums()[i];
            String annotation = checksum == Inventory.NO_CHECKSUM ? " annotated by the " + owner : " with " + checksum;
            contents.merge(annotated[i], annotation, String::concat);
        }
        inventory.damaged().forEach(position -> contents.put(position, "damaged"));
        return contents;
    }
}
