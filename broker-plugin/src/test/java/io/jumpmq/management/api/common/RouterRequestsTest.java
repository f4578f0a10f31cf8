package io.jumpmq.management.api.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RouterRequestsTest {
    private static MemberState router(int number, boolean isUp) {
        Member member = new Member(new NodeId(new UUID(1, number)), "r" + number, "127.0.0.1", 1, "1");
        return new MemberState(member, MemberState.Role.LEARNER, isUp, null, -1, List.of());
    }

    @Test
    void routersThatAreDownDoNotCountTowardsTheMaximumNumberOfRoutersQueried() {
        List<MemberState> routers =
                IntStream.range(0, 1_000).mapToObj(i -> router(i, i % 2 == 0)).toList();
        assertThat(new RouterRequests()
                        .send(routers, CompletableFuture::completedFuture)
                        .values())
                .hasSize(RouterRequests.MAX_ROUTERS)
                .allMatch(reply -> reply.join().isReachable());
    }
}
