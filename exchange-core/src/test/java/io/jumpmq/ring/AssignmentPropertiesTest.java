package io.jumpmq.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.ring.Assignment.Member;
import io.jumpmq.testing.RandomCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Random membership changes. {@code -Dassignment.runs} runs more of them. */
class AssignmentPropertiesTest {
    private static final long SEED = Long.getLong("seed", 20_261_226);
    private static final int RUNS = Integer.getInteger("assignment.runs", 40);

    /**
     * One membership change. A positive weight is a join or a change of weight, 0 is a leave, and -1 forgets the
     * member.
     */
    private record Step(int member, int weight, boolean named) {
        Assignment applyTo(Assignment before, String prefix) {
            String id = prefix + member;
            return switch (weight) {
                case -1 -> before.edit().forget(id).apply();
                case 0 -> before.leave(id, 1);
                default -> before.join(id, weight, named);
            };
        }
    }

    private static Function<SplittableRandom, Step> steps(boolean named) {
        return random -> {
            int weight = random.nextInt(5) < 2 ? -random.nextInt(6) / 5 : weight(random);
            return new Step(random.nextInt(24), weight, named && random.nextInt(4) > 0);
        };
    }

    private static int weight(SplittableRandom random) {
        return 1 + random.nextInt(random.nextInt(12) == 0 ? Ring.MAX_WEIGHT : 4);
    }

    @ParameterizedTest
    @ValueSource(ints = {16, 97, 1_100})
    void eachMemberOwnsItsShareToWithinOneBucket(int buckets) {
        forEachChange(buckets, true, (before, after) -> {
            long total = totalWeight(after);
            int owned = 0;
            for (Member member : after.members()) {
                double share = member.present() ? (double) buckets * member.weight() / total : 0;
                assertThat(Math.abs(after.bucketsOf(member.id()) - share)).isLessThan(1);
                owned += after.bucketsOf(member.id());
            }
            assertThat(owned).isEqualTo(total == 0 ? 0 : buckets);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {16, 97, 1_100})
    void withoutAbsentMembersAChangeMovesAsFewBucketsAsPossible(int buckets) {
        forEachChange(buckets, false, (before, after) -> {
            if (totalWeight(after) > 0) {
                assertThat(after.forEachMove(before, (bucket, from, to) -> {})).isEqualTo(minimum(before, after));
            }
        });
    }

    /**
     * The fewest buckets that must move. Each member can keep its share rounded down, and each bucket left over by
     * rounding lets one member keep one more.
     */
    private static int minimum(Assignment before, Assignment after) {
        long total = totalWeight(after);
        int spare = after.bucketCount();
        int kept = 0;
        int couldKeepOneMore = 0;
        for (Member member : after.members()) {
            long scaled = (long) after.bucketCount() * member.weight();
            int floor = (int) (scaled / total);
            spare -= floor;
            kept += Math.min(floor, before.bucketsOf(member.id()));
            couldKeepOneMore += scaled % total != 0 && before.bucketsOf(member.id()) > floor ? 1 : 0;
        }
        return after.bucketCount() - kept - Math.min(spare, couldKeepOneMore);
    }

    @Test
    void theReportedShareMatchesTheMovedBucketsAndTheEpochRisesOnlyIfAnyMoved() {
        forEachChange(1_100, true, (before, after) -> {
            int moved = after.forEachMove(before, (bucket, from, to) -> {});
            assertThat(after.movementFrom(before).total()).isEqualTo(moved / 1_100.0);
            assertThat(after.epoch()).isEqualTo(before.epoch() + Math.min(moved, 1));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {16, 97, 1_100})
    void everyBucketHasItsFormerOwnerOnceAllNamedMembersAreBack(int buckets) {
        SplittableRandom random = new SplittableRandom(SEED);
        for (int run = 0; run < RUNS; run++) {
            Assignment first = Assignment.empty(buckets);
            for (int member = random.nextInt(100); member >= 0; member--) {
                first = first.join("m" + member, run % 2 == 0 ? 1 : weight(random), true);
            }
            Assignment now = first;
            for (int step = random.nextInt(100); step > 0; step--) {
                Member member = now.members().get(random.nextInt(now.members().size()));
                now = member.present() ? now.leave(member.id(), step) : now.join(member.id(), member.weight(), true);
            }
            List<Member> returning = new ArrayList<>(first.members());
            while (!returning.isEmpty()) {
                Member member = returning.remove(random.nextInt(returning.size()));
                now = now.join(member.id(), member.weight(), true);
            }
            assertThat(now.forEachMove(first, (bucket, from, to) -> {}))
                    .as("buckets with another owner, seed %d, run %d", SEED, run)
                    .isZero();
        }
    }

    /**
     * A preview of membership changes runs on a copy and must invent the ids of future members, so neither may affect
     * the result.
     */
    @Test
    void aDecodedCopyWithOtherMemberIdsMovesTheSameBuckets() {
        new RandomCommands<>(steps(true), steps -> {
                    Assignment real = Assignment.empty(97);
                    Assignment preview = real;
                    for (Step step : steps) {
                        real = step.applyTo(real, "m");
                        Assignment copy = Assignment.decode(preview.encode());
                        assertThat(copy).isEqualTo(preview);
                        preview = new Step(99 - step.member, step.weight, step.named).applyTo(copy, "p");
                        assertThat(numbers(preview, id -> 99 - id)).isEqualTo(numbers(real, id -> id));
                    }
                })
                .check(SEED, RUNS, 60);
    }

    private static List<Integer> numbers(Assignment assignment, Function<Integer, Integer> renumber) {
        return RingTest.array(assignment.table()).stream()
                .map(id -> renumber.apply(Integer.parseInt(id.substring(1))))
                .toList();
    }

    private static long totalWeight(Assignment assignment) {
        return assignment.members().stream()
                .filter(Member::present)
                .mapToLong(Member::weight)
                .sum();
    }

    private static void forEachChange(int buckets, boolean named, BiConsumer<Assignment, Assignment> check) {
        new RandomCommands<>(steps(named), steps -> {
                    Assignment before = Assignment.empty(buckets);
                    for (Step step : steps) {
                        Assignment after = step.applyTo(before, "m");
                        check.accept(before, after);
                        before = after;
                    }
                })
                .check(SEED, RUNS, 80);
    }
}
