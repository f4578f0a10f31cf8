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

/** A suspect waits for its trial, because the only consumer still has another delivery. */
class WaitingSuspectTest {
    private final QueueUnderTest test = new QueueUnderTest(Rules.plain()
            .elastic(new ElasticSettings(4096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS)));
    private Delivery other;

    @BeforeEach
    void departTwice() {
        test.consume("c", 0);
        publish("other");
        other = test.channel.taken().get(0);
        publish("suspect");
        test.queue.settle(Settlement.DEPARTURE, test.channel.taken(), test.now);
        test.queue.settle(Settlement.DEPARTURE, test.channel.taken(), test.now);
        assertThat(test.channel.taken()).isEmpty();
    }

    private void publish(String key) {
        test.publish(Letter.of(key).key(key));
    }

    @Test
    void itIsStillMarkedAsRedeliveredAtItsTrial() {
        test.acknowledge(other);

        assertThat(test.channel.taken()).singleElement().matches(Delivery::redelivered, "is redelivered");
    }

    @Test
    void theConsumerIsNoLongerHeldBackOnceAGetHasTakenIt() {
        publish("later");
        test.pass(1_000);
        assertThat(test.channel.taken()).isEmpty();

        assertThat(RecordingChannel.body(test.queue.get(false, test.now))).isEqualTo("suspect");

        assertThat(test.channel.taken().stream().map(RecordingChannel::body).toList())
                .isEqualTo(List.of("later"));
    }
}
