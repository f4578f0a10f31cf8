package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Beyond {@link Capacities#lines}, a tenant's messages wait unsorted. None of them is left behind or passed by its key. */
class LineLimitTest {
    private static final long NOW = QueueUnderTest.START;

    private final BucketLog log = new BucketLog();
    private final RecordingChannel channel = new RecordingChannel();
    private MessageQueue queue = withLines(2, log);

    @Test
    void sortingResumesWhenLinesBecomeFree() {
        publish("t.a:1", "t.a:2", "t.b:1", "t.b:2", "t.c:1", "t.d:1");
        join(1); // The first delivery frees no line, so nothing can be sorted yet.

        assertThat(workOff()).hasSize(6);
    }

    @Test
    void aTenantWorksOffItsMessagesInItsOwnShareWhileAnotherKeepsAllLines() {
        publishTwice("stuck.a", "stuck.b");
        publish("t.a:1", "t.a:2", "t.b:1", "t.b:2", "t.c:1", "t.d:1");
        join(3);

        assertThat(workOff(name -> name.startsWith("t."))).hasSize(6);
    }

    @Test
    void aTenantThatHasUsedItsShareGetsTheLinesThatAnotherFrees() {
        queue = withLines(8, log);
        publishTwice("other.a", "other.b", "other.c", "t.a", "t.b", "t.c", "t.d", "t.e");
        publish("t.last");
        join(100);

        assertThat(workOff(name -> name.startsWith("other.") || name.equals("t.last")))
                .contains("t.last");
    }

    @Test
    void aTenantAlwaysGetsEnoughLinesToShowAnOutage() {
        queue = withLines(8, log);
        publishTwice("stuck.a", "stuck.b", "stuck.c", "stuck.d", "stuck.e", "stuck.f", "stuck.g", "stuck.h");
        publishTwice("t.a", "t.b", "t.c", "t.d", "t.e", "t.f");
        join(100);
        List<String> delivered = new ArrayList<>();

        workOff(name -> !delivered.add(name));

        assertThat(delivered).filteredOn(name -> name.startsWith("t.")).hasSize(5);
    }

    @Test
    void aRequeuedMessageGoesBeforeItsKeysNextOneAlthoughNoLineIsFree() {
        join(2);
        publish("t.a:1", "t.b:1", "t.b:2", "t.c:1");
        List<Delivery> held = channel.taken();
        assertThat(held).map(RecordingChannel::body).containsExactly("t.a:1", "t.b:1");
        queue.settle(Settlement.RELEASE, held, NOW);

        assertThat(workOff()).hasSize(4).containsSubsequence("t.b:1", "t.b:2");
    }

    private static MessageQueue withLines(int lines, BucketLog log) {
        RecordingOutput output = new RecordingOutput();
        output.capacities = new Capacities(lines, 2, 2, 2, 2, 2, 2, SpreadLimits.DEFAULT);
        return new MessageQueue(
                "q", KeyedQueue.withTenants(Balance.KEYS, Map.of()).settings(), output, log, NOW);
    }

    /** A message's name is its key, and then perhaps a colon and a number. */
    private void publish(String... names) {
        Stream.of(names)
                .map(name -> Letter.of(name).key(name.split(":", -1)[0]).persistent())
                .forEach(letter -> queue.publish(letter.message(), null, NOW));
    }

    /** Each of these keys keeps its line for as long as its first message is unsettled. */
    private void publishTwice(String... keys) {
        Stream.of(keys).forEach(key -> publish(key + ":1", key + ":2"));
    }

    private void join(int prefetch) {
        queue.add(new QueueConsumer(channel, "worker", false, false, prefetch, false, 0), NOW);
    }

    private List<String> workOff() {
        return workOff(name -> true);
    }

    /** Acknowledges the matching deliveries, and returns their names. The others stay unsettled. */
    private List<String> workOff(Predicate<String> isFinished) {
        List<String> names = new ArrayList<>();
        while (!log.answers.isEmpty() || !channel.deliveries.isEmpty()) {
            if (!log.answers.isEmpty()) {
                queue.loaded(log.answers.remove(), NOW);
            } else {
                Delivery delivery = channel.deliveries.remove(0);
                if (isFinished.test(RecordingChannel.body(delivery))) {
                    names.add(RecordingChannel.body(delivery));
                    queue.acknowledge(delivery, NOW);
                }
            }
        }
        return names;
    }
}
