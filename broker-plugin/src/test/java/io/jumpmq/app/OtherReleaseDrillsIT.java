package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Drills with the launcher of release 1.0.0, which {@code .ci/run upgrade} builds and names in {@code upgrade.older}. */
@EnabledIfSystemProperty(named = "upgrade.older", matches = ".+")
class OtherReleaseDrillsIT extends DrillScenario {
    private final Path older = Path.of(System.getProperty("upgrade.older")).toAbsolutePath();

    @Drill(refusals = {"cannot share a cluster with", "use the release that wrote it"})
    void anOlderClusterStopsOnceAndServesBeforeItsLastNodeIsBack() throws Exception {
        NodeProcess.startThree(folder, nodes, older);
        NodeProcess first = nodes.get(0);
        declare(first, Q, Map.of("x-queue-type", "quorum"));
        publish(first, 100, 10);
        first.stop();

        assertThat(awaitRefusal(first.use(null).start(), "cannot share a cluster with"))
                .contains("stop all nodes");
        publish(first.use(older).start().awaitReady(), 100, 10);
        for (NodeProcess node : nodes) {
            node.stop();
        }
        first.use(null).start();
        nodes.get(1).use(null).start().awaitReady();
        declare(first.awaitReady(), "tenants", Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
        NodeProcess.await("it has tenants", () -> first.status("GET", "queues/%2F/tenants/tenants", null) == 200);

        NodeProcess last = nodes.get(2).start();
        NodeProcess.await("the old node logs the refusal", () -> last.log().contains("cannot share a cluster with"));
        last.kill();
        last.use(null).start().awaitReady().stop();
        awaitRefusal(last.use(older).start(), "use the release that wrote it");

        jobs.work(last.use(null).start().awaitReady(), Q);
        finish(first);
    }
}
