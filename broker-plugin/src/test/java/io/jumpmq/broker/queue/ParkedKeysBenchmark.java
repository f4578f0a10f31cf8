package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the queue core's CPU time for each message of a healthy key while other keys are parked. The log stores
 * nothing.
 */
@Tag("sweep")
class ParkedKeysBenchmark {
    private static final int KEYS = 100_000;
    private static final int BACKLOG = 1_000_000;
    private static final int MEMBERS = 12;
    private static final int IN_FLIGHT = 500;
    private static final int WARM_UP = 10;
    private static final int ROUNDS = 15;

    private final List<Message> messages = IntStream.range(0, KEYS)
            .mapToObj(key -> Letter.of("x").key("key-" + key).message())
            .toList();

    private static final class DiscardingLog extends SlowLog {
        @Override
        public boolean append(QueueEntry entry, boolean persistent) {
            return true;
        }

        @Override
        public boolean loads() {
            return true;
        }

        @Override
        public void saveTable(byte[] table) {}
    }

    private final class Subject implements ConsumerEndpoint {
        private final ArrayDeque<Delivery> unsettled = new ArrayDeque<>();
        private final MessageQueue queue;
        private final int parked;

        Subject(int parked) {
            this.parked = parked;
            RetrySettings retry = parked == 0
                    ? RetrySettings.NONE
                    : new RetrySettings(RetrySettings.Type.ALL, 1, 1, RetrySettings.LINEAR, false);
            queue = new MessageQueue(
                    "q",
                    Rules.plain().elastic(ElasticSettings.DEFAULT).retry(retry).settings(),
                    new RecordingOutput(),
                    new DiscardingLog(),
                    0);
            IntStream.range(0, MEMBERS)
                    .forEach(member -> queue.add(new QueueConsumer(this, "c" + member, false, false, 0, false, 0), 0));
            for (int i = 0; parked > 0 && i < parked + BACKLOG; i++) {
                queue.publish(messages.get(i % parked), null, 0);
                if (i < parked) {
                    queue.settle(Settlement.NACK, List.of(unsettled.remove()), 0);
                }
            }
        }

        /** Publishes, delivers and acknowledges a message of each healthy key. */
        double nanosPerMessage() {
            int backlog = queue.ready();
            long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            for (int key = parked; key < KEYS; key++) {
                queue.publish(messages.get(key), null, 0);
                while (unsettled.size() > (key == KEYS - 1 ? 0 : IN_FLIGHT)) {
                    queue.acknowledge(unsettled.remove(), 0);
                }
            }
            long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start;
            assertThat(queue.ready()).as("no healthy key is held").isEqualTo(backlog);
            return (double) nanos / (KEYS - parked);
        }

        @Override
        public void deliver(QueueConsumer consumer, Delivery delivery) {
            consumer.written(delivery.message().footprint());
            unsettled.add(delivery);
        }

        @Override
        public void cancelled(QueueConsumer consumer) {}

        @Override
        public void wantsCredit(QueueConsumer consumer) {}

        @Override
        public void creditReturned(QueueConsumer consumer, int count) {}
    }

    @Test
    @SuppressWarnings("SystemOut")
    void measureCpuTimePerMessageWithAndWithoutParkedKeys() {
        List<Subject> subjects = List.of(new Subject(0), new Subject(1_000), new Subject(10_000));
        double[][] nanos = new double[subjects.size()][ROUNDS];
        for (int round = -WARM_UP; round < ROUNDS; round++) {
            for (int i = 0; i < subjects.size(); i++) {
                nanos[i][Math.max(0, round)] = subjects.get(i).nanosPerMessage();
            }
        }
        for (int i = 0; i < subjects.size(); i++) {
            Arrays.sort(nanos[i]);
            System.out.printf(
                    Locale.ROOT, "%d parked keys: %.0f ns a message%n", subjects.get(i).parked, nanos[i][ROUNDS / 2]);
        }
    }
}
