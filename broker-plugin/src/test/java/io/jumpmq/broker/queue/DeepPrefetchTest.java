package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer has prefetched five keys, and takes 20 s for each. */
class DeepPrefetchTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.plain().elastic(ElasticSettings.DEFAULT));
    private List<Delivery> prefetched;

    @BeforeEach
    void prefetch() {
        test.consume("c", 250);
        for (int i = 0; i < 5; i++) {
            test.publish(Letter.of("m").key("k" + i));
            test.pass(1);
        }
        prefetched = test.channel.taken();
        assertThat(prefetched).hasSize(5);
    }

    private void process(int... indexes) {
        for (int index : indexes) {
            test.pass(20_000);
            test.acknowledge(prefetched.get(index));
        }
    }

    private List<StuckKey> stuck() {
        return test.queue
                .keys()
                .stuck(KeyOperations.OVERDUE_MILLIS, 1_000, test.now)
                .oldestFirst();
    }

    @Test
    void keysThatWaitForTheirTurnAreNeitherStuckNorSkipped() {
        process(0, 1);

        assertThat(stuck()).isEmpty();
        assertThat(test.queue
                        .keys()
                        .affected(KeyOperations.Action.SKIP, 0, 1_000, test.now)
                        .oldestFirst())
                .isEmpty();
    }

    @Test
    void aKeyThatTheConsumerHasPassedIsStuck() {
        process(1, 2);

        assertThat(stuck()).singleElement().returns(prefetched.get(0).position(), StuckKey::position);
    }

    @Test
    void theKeysAreStuckOnceTheConsumerStopsAcknowledging() {
        process(0, 1);
        test.pass(KeyOperations.OVERDUE_MILLIS);

        assertThat(stuck()).hasSize(3);
    }
}
