package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.cluster.link.LinkedNodes.Node;
import io.jumpmq.cluster.link.Links.Service;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Links through a proxy that injects faults. */
@Tag("slow")
@Tag("timed")
class FaultProxyTest {
    /**
     * The node that is cut off cannot say goodbye. The others continue, and it returns soon after the cut is mended.
     */
    @Test
    void aPartitionIsNoticedAndMended() throws IOException {
        try (LinkedNodes nodes = new LinkedNodes()) {
            Node target = nodes.start(1, 0, "secret", null);
            InetAddress here = InetAddress.getLoopbackAddress();
            try (FaultProxy proxy =
                    new FaultProxy(new InetSocketAddress(here, 0), new InetSocketAddress(here, target.port()), 1)) {
                int port = proxy.address().getPort();
                nodes.members.put(
                        target.self.node(), new Member(target.self.node(), "n1", here.getHostAddress(), port, "1.0"));
                LaneEventQueue cut = open(nodes.start(2, 0, "secret", null), target);
                LaneEventQueue other = open(nodes.start(3, 0, "secret", null), target);
                cut.expect("loop-0");
                other.expect("loop-0");
                proxy.cut("n2");
                cut.expect("closed: missed heartbeats");
                cut.told.clear();
                proxy.slow(20, 10);
                proxy.mend();
                long mended = System.nanoTime();
                cut.expect("loop-0");
                assertThat(System.nanoTime() - mended).isLessThan(4_000_000_000L);
                assertThat(other.told).hasSize(2);
                proxy.reset();
                other.expect("closed");
                await().until(() -> other.told.stream().filter("opened"::equals).count() == 2);
            }
        }
    }

    /** A lane that is opened again whenever it is lost. */
    private static LaneEventQueue open(Node from, Node target) {
        LaneEventQueue lasting = new LaneEventQueue() {
            @Override
            public void closed(String reason) {
                super.closed(reason);
                open(this);
            }

            private void open(LaneEventQueue handler) {
                from.links.open(
                        target.self.node(),
                        Service.QUEUES,
                        0,
                        from.loops.loops().get(0),
                        handler);
            }
        };
        from.links.open(
                target.self.node(), Service.QUEUES, 0, from.loops.loops().get(0), lasting);
        return lasting;
    }
}
