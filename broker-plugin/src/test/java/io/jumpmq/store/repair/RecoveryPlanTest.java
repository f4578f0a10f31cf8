package io.jumpmq.store.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RecoveryPlanTest {
    private static RecoveryPlan.Queue queue(String name, RecoveryPlan.Part part, long messages) {
        return new RecoveryPlan.Queue("/", name, part, messages);
    }

    @Test
    void anOlderNodeMattersForTheQueuesThatTheNewestHasNoCompleteReplicaOf() {
        RecoveryPlan newest = new RecoveryPlan(
                null,
                39,
                0,
                List.of(
                        queue("lost", RecoveryPlan.Part.NONE, 0),
                        queue("behind", RecoveryPlan.Part.BEHIND, 5),
                        queue("whole", RecoveryPlan.Part.COMPLETE, 1),
                        queue("empty", RecoveryPlan.Part.NONE, 0)));
        RecoveryPlan older = new RecoveryPlan(
                null,
                36,
                0,
                newest.queues().stream()
                        .map(one -> queue(
                                one.name(),
                                RecoveryPlan.Part.COMPLETE,
                                one.name().equals("empty") ? 0 : 100))
                        .toList());

        assertThat(older.queuesBeyond(newest))
                .extracting(RecoveryPlan.Queue::name)
                .containsExactly("lost", "behind");
    }
}
