package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The only consumer has the suspect "first" on trial. The suspect "second" and a healthy message wait. */
class RunningTrialTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.plain()
            .elastic(new ElasticSettings(4096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS)));
    private Delivery first;

    @BeforeEach
    void departTwice() {
        test.consume("c", 0);
        publish("first");
        publish("second");
        test.queue.settle(Settlement.DEPARTURE, test.channel.taken(), test.now);
        test.queue.settle(Settlement.DEPARTURE, test.channel.taken(), test.now);
        publish("healthy");
        List<Delivery> tried = test.channel.taken();
        assertThat(tried).extracting(RecordingChannel::body).containsExactly("first");
        first = tried.get(0);
    }

    private void publish(String key) {
        test.publish(Letter.of(key).key(key));
    }

    @Test
    void theTrialGoesOnWhenAnotherSuspectLeavesTheQueue() {
        Delivery second = test.queue.get(false, test.now);
        assertThat(RecordingChannel.body(second)).isEqualTo("second");

        test.acknowledge(second);
        assertThat(test.channel.taken()).isEmpty();

        test.acknowledge(first);
        assertThat(test.channel.taken()).extracting(RecordingChannel::body).containsExactly("healthy");
    }
}
