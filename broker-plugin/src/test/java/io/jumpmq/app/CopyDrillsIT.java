package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** Drills for a copy of a cluster node's data directory. */
class CopyDrillsIT extends DrillScenario {
    private NodeProcess original;
    private NodeProcess copy;

    @BeforeEach
    void startClusterWithJobs() throws Exception {
        NodeProcess.startThree(folder, nodes);
        original = nodes.get(2);
        declare(original, Q, Map.of());
        publish(original, 50, 10);
        copy = add("copy");
    }

    private void backUp() throws Exception {
        paste("jumpmq store backup " + copy.directory() + " --uri=" + original.uri());
    }

    @Drill(refusals = "would take its place")
    @Tag("slow")
    void aRehearsalLeavesTheOriginalItsPlace() throws Exception {
        backUp();
        publish(original, 30, 10);
        original.stop();

        String refusal = awaitRefusal(copy.start(), "would take its place");
        paste(quoted(refusal, "store recover"));
        assertThat(jobs.channel(copy.startAlone().awaitReady()).messageCount(Q)).isEqualTo(50);

        jobs.work(original.start().awaitReady(), Q);
        finish(original);
    }

    @Drill(refusals = "would take its place")
    @Tag("sweep")
    void aBackupReplacesALostNodeAtAnOperatorsWord() throws Exception {
        backUp();
        original.kill();

        paste(quoted(awaitRefusal(copy.start(), "would take its place"), "store mark-restored"));

        jobs.work(copy.start().awaitReady(), Q);
        finish(nodes.get(0));
    }

    private void stopAndCopy() throws Exception {
        original.stop();
        Process cp = new ProcessBuilder(
                        "cp",
                        "-a",
                        original.directory().toString(),
                        copy.directory().toString())
                .start();
        assertThat(cp.waitFor()).isZero();
    }

    @Drill(refusals = "is outdated")
    @Tag("slow")
    void anOlderUnmarkedCopyLeavesTheOriginalItsPlace() throws Exception {
        stopAndCopy();
        publish(original.start().awaitReady(), 30, 10);
        original.stop();

        assertThat(awaitRefusal(copy.start(), "is outdated")).contains("Start the node on that one");

        jobs.work(original.start().awaitReady(), Q);
        finish(original);
    }

    @Drill(refusals = {"runs on a copy of", "is outdated"})
    @Tag("sweep")
    void theOriginalTakesItsPlaceBackFromAnUnmarkedCopy() throws Exception {
        stopAndCopy();
        publish(copy.start().awaitReady(), 30, 10);

        assertThat(awaitRefusal(original.start(), "runs on a copy of"))
                .contains("stop the other process", "may hold confirmed messages")
                .doesNotContain("empty");
        copy.stop();
        awaitRefusal(original.start(), "is outdated");
        String refusal = awaitRefusal(original.start(), "is outdated");
        assertThat(refusal).contains("may hold confirmed messages");
        paste(quoted(refusal, "store mark-restored"));
        jobs.work(original.start().awaitReady(), Q);
        paste("jumpmq store recover " + copy.directory());
        jobs.work(copy.startAlone().awaitReady(), Q);

        finish(original);
    }
}
