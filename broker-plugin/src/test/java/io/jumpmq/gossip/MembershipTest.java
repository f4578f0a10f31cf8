package io.jumpmq.gossip;

import static io.jumpmq.gossip.Member.State.ALIVE;
import static io.jumpmq.gossip.Member.State.DOWN;
import static io.jumpmq.gossip.Member.State.LEFT;
import static io.jumpmq.gossip.Member.State.SUSPECT;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MembershipTest {
    private final TestCluster cluster = new TestCluster().form(6);

    @Test
    void membersThatJoinThroughOneSeedKnowEachOther() {
        assertThat(cluster.get(1).members()).hasSize(6);
        cluster.members
                .values()
                .forEach(member ->
                        assertThat(member.members()).isEqualTo(cluster.get(1).members()));
    }

    @Test
    void aJoinIsRepeatedUntilTheSeedRuns() {
        cluster.start(7, 1, "odd").join(List.of(TestCluster.address(8)), cluster.now);
        cluster.run(2_000);
        cluster.start(8, 1, "even");
        cluster.run(1_000);

        assertThat(cluster.get(8).member(7)).isNotNull();
    }

    @Test
    void aMemberThatIsAloneSetsNoTimer() {
        assertThat(cluster.start(7, 1, "odd").nextTickMillis()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aCrashedMemberIsSuspectThenDownThenForgotten() {
        cluster.members.remove(3);

        cluster.run(2_500);
        assertThat(cluster.viewsOf(3)).containsExactly(SUSPECT);
        cluster.run(4_000);
        assertThat(cluster.viewsOf(3)).containsExactly(DOWN);
        cluster.run(Membership.FORGET_MILLIS + 2_000);
        assertThat(cluster.viewsOf(3)).containsOnlyNulls();
    }

    @Test
    void relaysProbeAMemberThatOnePeerCannotReach() {
        cluster.isCut = (from, to) -> from * to == 2;
        cluster.run(20_000);

        assertThat(cluster.total(Counter.SUSPICIONS)).isZero();
    }

    @Test
    void aSuspectedMemberRefutesTheSuspicionByRaisingItsIncarnationNumber() {
        cluster.isCut = (from, to) -> to == 3;
        cluster.run(2_500);
        assertThat(cluster.viewsOf(3)).contains(SUSPECT);

        cluster.isCut = (from, to) -> false;
        cluster.run(3_000);

        assertThat(cluster.viewsOf(3)).containsExactly(ALIVE);
        assertThat(cluster.get(1).member(3).incarnation()).isPositive();
        assertThat(cluster.get(3).count(Counter.REFUTATIONS)).isPositive();
    }

    @Test
    void aMemberThatLeavesIsNeverSuspected() {
        cluster.get(3).leave(cluster.now);
        cluster.run(10_000);

        assertThat(cluster.viewsOf(3)).containsExactly(LEFT);
        assertThat(cluster.total(Counter.SUSPICIONS)).isZero();
    }

    @Test
    void aMemberRejoinsAfterItHasLeft() {
        cluster.get(3).leave(cluster.now);
        cluster.run(1_000);
        cluster.start(3, 2, "odd").join(List.of(TestCluster.address(2)), cluster.now);
        cluster.run(1_000);

        assertThat(cluster.viewsOf(3)).containsExactly(ALIVE);
        assertThat(cluster.get(6).member(3).metadata()).isEqualTo("generation 2");
    }

    @Test
    void aRestartedMemberWithoutSeedsIsFoundByTheOthers() {
        cluster.start(3, 2, "odd");
        cluster.run(2_000);

        assertThat(cluster.get(3).members()).isEqualTo(cluster.get(1).members());
    }

    @Test
    void aMemberThatRestartsWithItsClockSetBackStillSupersedesItsEarlierRun() {
        cluster.start(3, 0, "odd").join(List.of(TestCluster.address(2)), cluster.now);
        cluster.run(2_000);

        assertThat(cluster.get(6).member(3).metadata()).isEqualTo("generation 0");
        assertThat(cluster.get(6).member(3).generation()).isEqualTo(2);
    }

    @Test
    void aMemberListFromAPeerIncludesTheMembersThatAreDown() {
        cluster.members.remove(3);
        cluster.run(8_000);

        cluster.start(7, 1, "odd").learn(cluster.get(1).members(), cluster.now);

        assertThat(cluster.get(7).members()).hasSize(7);
        assertThat(cluster.viewsOf(3)).containsExactly(DOWN);
    }

    @Test
    void anUpdateIsSentMoreOftenInALargerCluster() {
        assertThat(IntStream.of(6, 14, 100, 1_000).map(GossipSettings::transmissions))
                .containsExactly(4, 8, 12, 16);
    }
}
