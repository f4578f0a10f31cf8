package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cluster.replication.ReplicaUnderTest.QueueType;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * The queue that holds a delayed exchange's messages publishes them by itself. Its leader starts and stops it so that
 * no message is published twice.
 */
class DelayedExchangeLeaderTest extends ThreeReplicas {

    @Override
    QueueType type() {
        return QueueType.DELAYED_EXCHANGE;
    }

    @Override
    void begin() {
        adopt(next().withInSync(a, b, c), a);
    }

    @Test
    void theQueueStartsOnlyOnceItsDeletionsCanBecomeSafe() {
        assertThat(a.running()).isNull();
        adopt(a.decided(), b);
        assertThat(a.running()).isNotNull();
    }

    @Test
    void aLeaderThatLosesItsMajorityStopsOnlyWhenItsPublishesAreConfirmed() {
        adopt(a.decided(), b, c);
        a.resumeOrigins();
        a.publish(MessageProperties.ofHeaders(FieldTable.of(Map.of("x-delay", 100))), "m");
        pass(200);
        a.run(() -> a.shared.setUnresponsive(Set.of(b.id, c.id)));
        pass(300);
        assertThat(a.running()).isNotNull();

        a.startTarget();
        assertThat(millisUntil(() -> a.running() == null)).isLessThanOrEqualTo(100);
        a.flush();
        assertThat(a.flushed()).isEmpty();
    }

    @Test
    void aPagedOutMessageIsReadAndPublishedWhenItIsDue() {
        adopt(a.decided(), b, c);
        a.resumeOrigins();
        a.startTarget();
        a.publish(MessageProperties.ofHeaders(FieldTable.of(Map.of("x-delay", 500))), "m");
        restartQueue(); // Only the store has the message now.
        a.resumeOrigins();
        assertThat(millisUntil(() -> a.stored() == 0)).isBetween(500L, 600L);
        assertThat(a.purgeTarget()).isEqualTo(1);
    }
}
