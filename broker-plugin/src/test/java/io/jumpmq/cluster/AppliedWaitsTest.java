package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests how a node waits until the other reachable nodes have applied the catalog's log up to an index. */
class AppliedWaitsTest implements AppliedWaits.Members, LoopThread {
    private static final Member QUICK = new Member(NodeId.of(1, 1), "quick", "quick", 1, "test");
    private static final Member SLOW = new Member(NodeId.of(2, 2), "slow", "slow", 1, "test");

    private final SimulatedTime time = new SimulatedTime();
    private final List<Member> reachable = new ArrayList<>(List.of(QUICK, SLOW));
    private final Map<NodeId, Long> reported = new HashMap<>();
    private final List<NodeId> requests = new ArrayList<>();
    private final AppliedWaits waits = new AppliedWaits(new Loop(0, this), this);

    @Test
    void aNodeThatMissedATimeoutIsNotAwaitedAgainUntilItHasCaughtUp() {
        CompletableFuture<?> first = waits.propagation(1, 900);
        report(QUICK, 2);
        pass(899);
        assertThat(first).isNotDone();
        pass(2);
        assertThat(first).isCompleted();
        assertThat(waits.propagation(2, 900)).isCompleted();

        report(SLOW, 1);
        CompletableFuture<?> third = waits.propagation(2, 900);
        assertThat(third).isNotDone();
        report(SLOW, 2);
        assertThat(third).isCompleted();
    }

    @Test
    void aWaitForAllNodesAlsoAwaitsThoseThatMissedATimeoutAndNamesThem() {
        report(QUICK, 2);
        assertThat(waits.propagation(1, 900)).isNotDone();
        pass(901);
        CompletableFuture<List<String>> behind = waits.all(2, 3_000);
        assertThat(behind).isNotDone();
        pass(3_001);
        assertThat(behind).isCompletedWithValue(List.of("slow"));
    }

    @Test
    void waitEndsWhenTheMissingMemberBecomesUnreachable() {
        report(QUICK, 1);
        CompletableFuture<?> wait = waits.propagation(1, 900);
        reachable.remove(SLOW);
        waits.update();
        assertThat(wait).isCompleted();
    }

    @Test
    void waitsForTheSameIndexRequestOneReportFromEachMember() {
        for (int i = 0; i < 100; i++) {
            assertThat(waits.propagation(1, 900)).isNotDone();
        }
        assertThat(requests).containsExactly(QUICK.id(), SLOW.id());
    }

    @Test
    void timeoutOfZeroTurnsTheWaitOff() {
        assertThat(waits.propagation(1, 0)).isCompleted();
        assertThat(requests).isEmpty();
    }

    private void report(Member member, long index) {
        reported.put(member.id(), index);
        waits.update();
    }

    private void pass(long millis) {
        long until = time.nowMillis() + millis;
        while (time.step(until)) {
            // Each step runs one timer.
        }
    }

    @Override
    public List<Member> reachable() {
        return reachable;
    }

    @Override
    public long appliedIndex(NodeId member) {
        return reported.getOrDefault(member, -1L);
    }

    @Override
    public void requestReport(NodeId member, long index) {
        requests.add(member);
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public Timer schedule(Runnable task, long delayMillis) {
        time.after(delayMillis, task);
        return Timer.NONE;
    }

    @Override
    public long nowMillis() {
        return time.nowMillis();
    }

    @Override
    public void failed(Throwable failure) {
        throw new AssertionError(failure);
    }
}
