package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.management.Api;
import io.jumpmq.management.ElasticScene;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Any node or router answers API requests about an elastic queue, whichever node leads it. */
@Tag("slow")
class ElasticMembersTest {
    private static final String MEMBERS = "queues/%2f/orders/members";

    @Test
    void queriesAndWeightChangesReachTheLeader(@TempDir Path folder) throws Exception {
        Path secret = folder.resolve("secret");
        List<JumpMq> nodes = EmbeddedCluster.start(3, folder, Map.of("cluster.secret_file", secret.toString()));
        try (JumpMq router = EmbeddedRouter.builder("r1", EmbeddedCluster.address(nodes.get(0)), secret)
                        .management(0)
                        .start();
                ElasticScene scene = new ElasticScene(nodes.get(1), "orders", Map.of())) {
            scene.join("a", 1);
            scene.join("b", 1);
            int weight = 1;
            for (Api api : List.of(Api.of(nodes.get(0)), Api.of(router))) {
                await().until(() -> api.get(MEMBERS).status() == 200);
                assertThat(api.get(MEMBERS).json().path("node").asText()).isEqualTo("n2");
                assertThat(api.get(MEMBERS + "/locate?key=k")
                                .expect(200)
                                .json()
                                .path("owner")
                                .asText())
                        .isIn("a", "b");
                assertThat(api.post(MEMBERS + "/preview", "{\"remove\":[\"c\"]}")
                                .expect(400)
                                .text())
                        .contains("no member 'c'");
                String changed = String.valueOf(++weight);
                api.put(MEMBERS + "/weights?await=all", "{\"weights\":{\"b\":" + changed + "}}")
                        .expect(204);
                await().untilAsserted(() -> assertThat(api.get(MEMBERS).json().findValuesAsText("weight"))
                        .containsExactly("1", changed));
            }
            nodes.remove(1).close();
            await().untilAsserted(() -> Api.of(nodes.get(0)).get(MEMBERS).expect(503));
        } finally {
            nodes.forEach(JumpMq::close);
        }
    }
}
