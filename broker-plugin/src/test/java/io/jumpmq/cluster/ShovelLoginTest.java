package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.shovel.Shovels;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.security.Mechanisms;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShovelLoginTest extends ReplicationScenario {
    @Test
    void eachRefusedLoginDoublesTheDelayUpToAMinute() throws IOException {
        cluster.start(3, node -> {});
        List<Long> attempts = new ArrayList<>();
        Authenticator withoutUsers = new Authenticator(
                name -> {
                    attempts.add(cluster.nowMillis());
                    return null;
                },
                Set.of(),
                Mechanisms.DEFAULT,
                new LoginGuard(cluster::nowMillis));
        Shovels.Wiring wiring = new Shovels.Wiring(
                withoutUsers,
                (request, owner) -> {
                    throw new AssertionError("a local shovel connects");
                },
                BasicFormat.INSTANCE,
                () -> "cluster",
                (shovel, status) -> {});
        for (ClusteredNode node : cluster.nodes()) {
            Shovels.attach(node.broker().broker(), wiring).startAfter(CompletableFuture.completedFuture(null));
        }
        Map<String, Object> keys =
                Map.of("src-uri", "amqp://", "src-queue", "a", "dest-uri", "amqp://ann:old@", "reconnect-delay", 1);
        cluster.command(cluster.nodes().get(0), new Command.SetShovel(new Shovel(VHOST, "s", "", FieldTable.of(keys))));
        cluster.run(200_000);

        assertThat(IntStream.range(1, attempts.size())
                        .mapToObj(i -> Math.round((attempts.get(i) - attempts.get(i - 1)) / 1000.0)))
                .containsExactly(2L, 4L, 8L, 16L, 32L, 60L, 60L);
    }
}
