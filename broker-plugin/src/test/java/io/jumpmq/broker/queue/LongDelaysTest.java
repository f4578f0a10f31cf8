package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.plain;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.BACK_OFF;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.POSTPONE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.LongDelay;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which delays a queue reports as longer than 30 s. */
class LongDelaysTest {
    private ScriptedQueue test = new ScriptedQueue(elastic());

    private void deliver(String... messages) {
        test.consume("c", 10);
        test.publish(messages);
    }

    private List<String> delays(int limit) {
        return test.queue.longDelays(30_000, limit, test.now).stream()
                .map(delay -> delay.scope() + " " + new String(delay.name(), UTF_8) + " "
                        + (delay.millis() == LongDelay.ENDLESS ? "endless" : delay.millis()))
                .toList();
    }

    @Test
    void aPostponedKeyCountsWhileItsRemainingTimeIsLonger() {
        deliver("a", "b");
        test.request(POSTPONE, "a", 40_000);
        test.request(POSTPONE, "b", 30_000);
        assertThat(delays(10)).containsExactly("KEY a 40000");

        test.pass(10_000);
        assertThat(delays(10)).isEmpty();
    }

    @Test
    void aPausedKeyCountsUnlessItsPauseEndsInTime() {
        test.publish("a", "b");
        test.queue.keys().pause(key("a"), test.now);
        test.queue.keys().pause(key("b"), test.now + 5_000, test.now);

        assertThat(delays(10)).containsExactly("KEY a endless");
    }

    @Test
    void oneEntryStandsForTheKeysBeyondTheLimit() {
        deliver("a", "b", "c");
        test.request(POSTPONE, "a", 40_000);
        test.request(POSTPONE, "b", 60_000);
        test.request(POSTPONE, "c", 50_000);

        assertThat(delays(1)).containsExactly("KEY a 40000", "UNLISTED  60000");
    }

    @Test
    void aBackOffCountsForItsTenant() {
        test = new ScriptedQueue(withTenants(Map.of()));
        deliver("t/a", "u/b");
        test.request(BACK_OFF, "t/a", 40_000);
        test.request(BACK_OFF, "u/b", 10_000);

        assertThat(delays(10)).containsExactly("TENANT t 40000");
    }

    @Test
    void aBackOffWithoutTenantsCountsForTheQueue() {
        deliver("a");
        test.request(BACK_OFF, "a", 40_000);

        assertThat(delays(10)).containsExactly("QUEUE  40000");
    }

    @Test
    void aPausedQueueCountsOnlyIfItHasMessages() {
        test = new ScriptedQueue(plain());
        test.queue.pause(QueueEntry.NEVER, test.now);
        assertThat(delays(10)).isEmpty();

        test.publish("a");
        assertThat(delays(10)).containsExactly("QUEUE  endless");
    }
}
