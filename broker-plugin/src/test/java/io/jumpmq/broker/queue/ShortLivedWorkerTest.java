package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Workers that stop in order after a number of jobs, and are started again, fail no healthy message. */
class ShortLivedWorkerTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int MESSAGES = 300;

    private final QueueUnderTest test = new QueueUnderTest(Rules.plain().elastic(ElasticSettings.DEFAULT));
    private final List<Delivery> done = new ArrayList<>();

    private final class Worker {
        private final RecordingChannel channel = new RecordingChannel();
        private final ArrayDeque<Delivery> prefetched = new ArrayDeque<>();
        private final QueueConsumer consumer;
        private int jobsLeft;

        Worker(int jobs, int prefetch) {
            jobsLeft = jobs;
            consumer = new QueueConsumer(channel, "c" + done.size(), false, false, prefetch, false, 0);
            test.queue.add(consumer, test.now);
        }

        /** Does a job or stops, and returns whether it still runs. */
        boolean step() {
            prefetched.addAll(channel.taken());
            if (jobsLeft == 0) {
                test.queue.remove(List.of(consumer), List.copyOf(prefetched), test.now);
                return false;
            } else if (!prefetched.isEmpty()) {
                jobsLeft--;
                done.add(prefetched.element());
                test.acknowledge(prefetched.remove());
            }
            return true;
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1, 1, 20, 300",
        "1, 1, 20, 1",
        "1, 5, 20, 3",
        "1, 3, 0, 300",
        "3, 1, 20, 300",
        "3, 1, 1, 300",
        "3, 2, 20, 10",
        "3, 5, 20, 300",
        "8, 3, 4, 300"
    })
    @Tag("slow")
    void noMessageFails(int size, int jobs, int prefetch, int keys) {
        IntStream.range(0, MESSAGES)
                .forEach(i -> test.publish(Letter.of("m" + i).key("k" + i % keys)));
        List<Worker> fleet = new ArrayList<>();
        IntStream.range(0, size).forEach(unused -> fleet.add(new Worker(jobs, prefetch)));
        SplittableRandom random = new SplittableRandom(SEED);
        for (int step = 0; step < 100_000 && done.size() < MESSAGES; step++) {
            int next = random.nextInt(size);
            if (!fleet.get(next).step()) {
                fleet.set(next, new Worker(jobs, prefetch));
            }
            test.pass(10);
        }

        assertThat(done).as("seed %d", SEED).hasSize(MESSAGES);
        assertThat(done.stream().filter(one -> one.deliveryCount() > 0).count())
                .as("seed %d", SEED)
                .isZero();
    }
}
