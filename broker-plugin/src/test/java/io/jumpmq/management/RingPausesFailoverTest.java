package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node n3 stops while it leads two elastic queues with a paused key each. One of them has replicas. */
@Tag("slow")
class RingPausesFailoverTest {
    private final List<JumpMq> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(JumpMq::close);
    }

    /** Declares a ring that routes all keys to the queue of the same name. */
    private static void declare(Api api, String name, String type) {
        api.put("exchanges/%2F/" + name, "{\"type\": \"x-consistent-hash\", \"durable\": true}")
                .expect(201);
        api.put("queues/%2F/" + name, """
                {"durable": true, "arguments":
                    {"x-queue-type": "%s", "x-elastic": true, "x-queue-leader-locator": "client-local"}}""".formatted(type)).expect(201);
        api.put("rings/%2F/" + name + "/weights", "{\"weights\": {\"" + name + "\": 1}}")
                .expect(200);
        api.post("queues/%2F/" + name + "/keys/pause", "{\"key\": \"customer\"}");
    }

    private static String leaving(String queue) {
        return "{\"weights\": {\"" + queue + "\": 0, \"spare\": 1}}";
    }

    @Test
    void aRingChangeThatMovesAPausedKeyNeedsConfirmationDuringAFailoverButNotIfItsQueueStaysDown(@TempDir Path folder)
            throws Exception {
        nodes.addAll(EmbeddedCluster.start(
                3,
                folder,
                Map.of("cluster.secret_file", folder.resolve("secret").toString(), "cluster.await", "all")));
        Api api = Api.of(nodes.get(0));
        api.put("queues/%2F/spare", "{\"durable\": true}").expect(201);
        declare(Api.of(nodes.get(2)), "replicated", "quorum");
        declare(Api.of(nodes.get(2)), "single", "classic");
        await().until(() ->
                api.get("queues/%2F/replicated").json().path("online").size() == 3);
        api.put("rings/%2F/single/weights", leaving("single")).expect(409);

        CompletableFuture<?> stopped = CompletableFuture.runAsync(nodes.remove(2)::close);
        for (boolean wasStopped = false; !wasStopped; ) {
            wasStopped = stopped.isDone();
            api.put("rings/%2F/replicated/weights", leaving("replicated")).expect(409);
            assertThat(api.post("rings/%2F/replicated/preview", leaving("replicated"))
                            .json()
                            .path("moved_paused_keys"))
                    .hasSize(1);
        }

        api.put("rings/%2F/single/weights", leaving("single")).expect(200);
    }
}
