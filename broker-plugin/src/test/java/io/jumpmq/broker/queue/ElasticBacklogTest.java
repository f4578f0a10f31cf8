package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what it costs to page out and work off a backlog that is spread over all buckets. */
class ElasticBacklogTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int MESSAGES = 40_000;
    private static final int MEMBERS = 4;
    private static final int KEEP_BYTES = 1 << 20;

    private final BucketLog log = new BucketLog();
    private final QueueUnderTest test = new QueueUnderTest(
            Rules.plain()
                    .durable()
                    .elastic(new ElasticSettings(256, null, null, ElasticSettings.PER_KEY, 0, 60_000, Map.of())),
            log);
    private final List<RecordingChannel> channels = new ArrayList<>();
    private final List<QueueConsumer> consumers = new ArrayList<>();
    private final Map<String, Long> lastOfKey = new HashMap<>();
    private int processed;
    private int timesOverLimit;

    @BeforeEach
    void fill() {
        System.out.println("seed " + SEED);
        SplittableRandom random = new SplittableRandom(SEED);
        test.output.keepBytes = KEEP_BYTES;
        for (int i = 0; i < MESSAGES; i++) {
            String key = "k" + random.nextInt(10_000);
            test.publish(Letter.of(key).key(key).persistent());
            keepToLimit();
        }
    }

    private void keepToLimit() {
        if (test.queue.statistics().heldFootprint() > KEEP_BYTES) {
            timesOverLimit++;
            test.queue.pageOut(KEEP_BYTES);
        }
    }

    /** Lets the first {@code working} members acknowledge all that they get. The others acknowledge nothing. */
    private void drain(int working) {
        for (int i = 0; i < MEMBERS; i++) {
            channels.add(new RecordingChannel());
            consumers.add(new QueueConsumer(channels.get(i), new Subscription("c" + i, false, false, 10, false, 0)));
            test.queue.join(consumers.get(i), test.now);
        }
        test.queue.tick(test.now);
        for (int before = -1; before < processed || !log.answers.isEmpty(); ) {
            before = processed;
            if (!log.answers.isEmpty()) {
                before = -1;
                test.queue.loaded(log.answers.remove(), test.now);
                keepToLimit();
            }
            for (int i = 0; i < working; i++) {
                for (Delivery delivery : channels.get(i).taken()) {
                    process(consumers.get(i), delivery);
                }
            }
        }
    }

    private void process(QueueConsumer consumer, Delivery delivery) {
        Long last = lastOfKey.put(RecordingChannel.body(delivery), delivery.position());
        assertThat(last == null || last < delivery.position()).as("in order").isTrue();
        processed++;
        test.queue.written(consumer, delivery.message().footprint(), test.now);
        test.acknowledge(delivery);
    }

    @Test
    void messagesBehindALongPagedOutBacklogDoNotPileUpInMemory() {
        assertThat(timesOverLimit).isBetween(1, 2);
    }

    @Test
    void eachMessageIsReadAtMostOnce() {
        drain(MEMBERS);

        assertThat(processed).isEqualTo(MESSAGES);
        assertThat(log.messagesRead).isLessThanOrEqualTo(MESSAGES);
    }

    @Test
    void theBacklogOfAStalledMemberIsNotReadWithThatOfTheOthers() {
        drain(MEMBERS - 1);

        assertThat(processed).isBetween(MESSAGES * 7 / 10, MESSAGES * 8 / 10);
        assertThat(log.messagesRead).isLessThan(processed);
    }
}
