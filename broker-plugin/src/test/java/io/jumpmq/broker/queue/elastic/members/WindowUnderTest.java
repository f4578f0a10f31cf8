package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.RecordingChannel;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.lines.BucketDemand;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import java.util.Map;

/** A consumer of a queue with tenants, with its profile and its window. */
final class WindowUnderTest {
    private static final ElasticSettings SETTINGS = new ElasticSettings(
            16,
            null,
            null,
            ElasticSettings.PER_KEY,
            0,
            0,
            Map.of(),
            Balance.KEYS,
            new TenantSettings(null, 1, TenantRules.DEFAULT, Map.of()));

    final QueueConsumer consumer = new QueueConsumer(new RecordingChannel(), "c", false, false, 0, false, 0);
    private final ConsumerProfile profile = new ConsumerProfile();
    private final DeliveryWindow window = new DeliveryWindow(consumer, profile);

    WindowUnderTest() {
        window.apply(SETTINGS);
    }

    void delivered(long nowMillis) {
        if (consumer.unacknowledged() == 1) {
            profile.wokeUp(nowMillis);
        }
    }

    void acknowledged(int number, int depth, long latencyMillis, long nowMillis) {
        profile.acknowledged(consumer, number, new BucketDemand(), latencyMillis, nowMillis);
        window.acknowledged(depth, latencyMillis);
        window.apply(SETTINGS);
    }

    boolean widenIfSilent(int first, long nowMillis) {
        boolean widens = window.widenIfSilent(first, nowMillis);
        window.apply(SETTINGS);
        return widens;
    }

    int concurrency() {
        return (int) Math.ceil(profile.concurrency());
    }
}
