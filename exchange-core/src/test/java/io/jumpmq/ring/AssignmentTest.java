package io.jumpmq.ring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.ring.hash.ElasticHash;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AssignmentTest {
    /** 16 buckets; "a" is named and absent since 7, "b" is anonymous and has weight 3. */
    private static final String STORED = "01" + "0000000000000003" + "02" + "016101020000000000000007" + "01620300"
            + "10" + "0501".repeat(4) + "04".repeat(12);

    private static Assignment named(int buckets, int members) {
        Assignment.Edit edit = Assignment.empty(buckets).edit();
        for (int member = 0; member < members; member++) {
            edit.join("m" + member, 1, true);
        }
        return edit.apply();
    }

    @Test
    void keysMoveOnlyToAJoiningMemberAndOnlyFromALeavingOne() {
        Assignment twelve = named(4_096, 12);

        Movement<String> joined = twelve.join("new", 1, false).movementFrom(twelve);
        Movement<String> left = twelve.leave("m5", 1).movementFrom(twelve);

        assertThat(joined.total()).isEqualTo(315 / 4_096.0);
        assertThat(joined.flows()).hasSize(12).allMatch(flow -> "new".equals(flow.to()));
        assertThat(left.total()).isEqualTo(341 / 4_096.0);
        assertThat(left.flows()).hasSize(11).allMatch(flow -> "m5".equals(flow.from()));
    }

    @Test
    void anAnonymousMemberIsForgottenWhenItLeaves() {
        Assignment before = named(16, 1).join("new", 1, false);

        Assignment after = before.edit().leave("new", 1).apply();

        assertThat(after.member("new")).isNull();
        assertThat(after.bucketCount()).isEqualTo(16);
        assertThat(after.forEachMove(
                        before, (bucket, from, to) -> assertThat(to).isEqualTo("m0")))
                .isEqualTo(8);
    }

    @Test
    void aNewMemberTakesTheBucketsOfAnAbsentMemberFirst() {
        Assignment twelve = named(4_096, 12);

        Assignment replaced = twelve.leave("m5", 1).join("new", 1, false);

        assertThat(replaced.movementFrom(twelve).flows())
                .containsExactly(new Movement.Flow<>("m5", "new", 341 / 4_096.0));
    }

    @Test
    void forgettingAnAbsentMemberMovesNoBucketAndItIsNoLongerTheirHome() {
        Assignment absent = named(64, 4).leave("m1", 10).leave("m2", 20);

        Assignment after = absent.edit().forgetAbsentSince(10).apply();

        assertThat(after.members()).map(Assignment.Member::id).containsExactly("m0", "m2", "m3");
        assertThat(after.table()).isEqualTo(absent.table());
        for (int bucket = 0; bucket < 64; bucket++) {
            String home = absent.homeOf(bucket);
            assertThat(after.homeOf(bucket)).isEqualTo("m1".equals(home) ? after.ownerOf(bucket) : home);
        }
    }

    @Test
    void theLongestAbsentMemberIsForgottenBeyondTheLimit() {
        Assignment.Edit edit = named(16, Assignment.MAX_ABSENT + 1).edit();
        for (int member = 0; member <= Assignment.MAX_ABSENT; member++) {
            edit.leave("m" + member, member == 500 ? 1 : 2);
        }

        Assignment after = edit.apply();

        assertThat(after.members()).hasSize(Assignment.MAX_ABSENT);
        assertThat(after.member("m500")).isNull();
        assertThat(after.ownerOf(0)).isNull();
        assertThat(after.table().bucketCount()).isZero();
    }

    @Test
    void aChangeWithoutEffectReturnsTheSameAssignment() {
        Assignment absent = named(16, 2).leave("m1", 1);

        assertThat(absent.join("m0", 1, true).leave("m1", 2).leave("unknown", 2))
                .isSameAs(absent);
    }

    @Test
    void oneMemberCanOwnTheMaximumNumberOfBuckets() {
        Assignment one = Assignment.empty(Assignment.MAX_BUCKETS).join("a", Ring.MAX_WEIGHT, false);

        assertThat(Assignment.decode(one.encode()).table().weights()).containsEntry("a", Assignment.MAX_BUCKETS);
    }

    @Test
    void argumentsOutOfRangeAreRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> Assignment.empty(15));
        assertThatIllegalArgumentException().isThrownBy(() -> Assignment.empty(65_537));
        assertThatIllegalArgumentException().isThrownBy(() -> named(16, 1).join("a", 0, true));
        assertThatIllegalArgumentException().isThrownBy(() -> named(16, 1).join("a", 10_001, true));
        assertThatIllegalArgumentException().isThrownBy(() -> named(16, 1).join("\ud800", 1, true));
    }

    @Test
    void theStoredEncodingNeverChanges() {
        Assignment assignment =
                Assignment.empty(16).join("a", 1, true).join("b", 3, false).leave("a", 7);

        assertThat(HexFormat.of().formatHex(assignment.encode())).isEqualTo(STORED);
        assertThat(Assignment.decode(HexFormat.of().parseHex(STORED))).isEqualTo(assignment);
    }

    @Test
    void theBucketOfAKeyNeverChanges() {
        assertThat(Stream.of("", "a", "customer-42").map(key -> ElasticHash.bucket(key.getBytes(UTF_8), 65_536)))
                .containsExactly(2_098, 48_877, 64_503);
    }

    @Test
    void damagedBytesAreRefusedOrGiveAUsableAssignment() {
        byte[] stored = HexFormat.of().parseHex(STORED);
        for (int at = 0; at < stored.length; at++) {
            byte[] truncated = Arrays.copyOf(stored, at);
            assertThatThrownBy(() -> Assignment.decode(truncated)).isInstanceOf(RingFormatException.class);
            for (int value : new int[] {0, 1, 2, 3, 6, 7, 0x61, 0x7f, 0xff}) {
                byte[] damaged = stored.clone();
                damaged[at] = (byte) value;
                try {
                    Assignment joined = Assignment.decode(damaged).join("c", 1, false);
                    assertThat(joined.table().bucketCount()).isEqualTo(16);
                } catch (RingFormatException e) {
                    assertThat(e.offset()).isBetween(0, stored.length);
                }
            }
        }
    }
}
