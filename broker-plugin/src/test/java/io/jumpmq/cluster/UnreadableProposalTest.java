package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** During an upgrade, a command that an older node cannot read must stay out of the log. */
class UnreadableProposalTest {
    @Test
    void policyWithUnlimitedDeliveriesIsRefusedBeforeItIsAppended() throws IOException {
        ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
        ClusteredNode node = cluster.add();
        cluster.run(5_000);
        Broker broker = node.broker().broker();
        broker.catalog().cluster().members().forEach(member -> broker.catalog().apply(new Change.MemberPut(member, 2)));
        long index = node.cluster().appliedIndex();

        Policy policy = Policy.of("p", ".*", Policy.Target.QUEUES, 0, Map.of("delivery-limit", -1L), false);
        CompletableFuture<?> answer = broker.commands().administer(List.of(new Command.SetPolicy("/", policy)));
        cluster.await("an answer", 5_000, answer::isDone);

        assertThatThrownBy(answer::join).hasMessageContaining("finish the upgrade first");
        assertThat(node.cluster().appliedIndex()).isEqualTo(index);
    }
}
