package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequeueDuringFailoverTest extends ReplicationScenario {
    @Test
    void aMessageThatIsRequeuedWithoutALeaderStaysAheadOfTheNext() throws IOException {
        start(3);
        List<String> names = publish(leader, 2);
        QueueClient consumer = hold(otherFollower, 1);
        faults.crash(leader);
        faults.isolate(follower);
        cluster.run(300);
        consumer.requeue(consumer.held().get(0));
        cluster.run(100);
        faults.healNetwork();
        cluster.await("the next delivery", () -> !consumer.held().isEmpty());
        assertThat(consumer.received()).containsExactly(names.get(0), names.get(0));
    }
}
