package io.jumpmq.broker.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests flow control between publishers and queues. An event loop may send a queue one <i>window</i> of bytes beyond
 * the credit that the queue has granted.
 */
class CreditsTest {
    private static final int KB = 1 << 10;

    private final SimulatedNode node = new SimulatedNode(
            Simulation.inOrder(0), new NodeStorage.Volatile(), new SimulatedNode.Shape(1, 1 << 20, 1 << 20));
    private final Loop loop = node.loops().get(0);
    private final Credits credits = new Credits(loop);
    private final Queue queue = new Queue();
    private final Sender sender = new Sender();

    CreditsTest() throws IOException {}

    /** Grants credit when the test says so. */
    private final class Queue implements CreditSource {
        final List<Runnable> requests = new ArrayList<>();

        @Override
        public void requestCredit(Loop from, Runnable grant) {
            requests.add(grant);
        }

        void grant() {
            List<Runnable> due = List.copyOf(requests);
            requests.clear();
            due.forEach(loop::run);
        }
    }

    /** A publisher that, once blocked, continues only when its credit callback runs. */
    private final class Sender {
        boolean isPaused;
        final CreditAccount account = new CreditAccount(credits, 64 * KB, () -> isPaused = false);

        void send(Queue to, int bytes) {
            loop.run(() -> account.spend(to, bytes));
            isPaused = account.isBlocked();
        }

        /** Returns how many kilobytes it could send to the queues in turn. */
        int fill(Queue... queues) {
            int sent = 0;
            for (; !isPaused && sent < 100_000; sent++) {
                send(queues[sent % queues.length], KB);
            }
            return sent;
        }
    }

    private Queue[] queues(int count) {
        return Stream.generate(Queue::new).limit(count).toArray(Queue[]::new);
    }

    @Test
    void aPublisherIsBlockedSlightlyBeyondTheCreditWindowAndIsWokenByAGrant() {
        assertThat(sender.fill(queue)).isEqualTo(1024 + 65);
        assertThat(queue.requests).hasSize(4);
        loop.run(queue.requests.get(0));
        assertThat(sender.isPaused).isFalse();
    }

    @Test
    void publishersShareOneWindowPerQueue() {
        sender.fill(queue);
        assertThat(new Sender().fill(queue)).isEqualTo(65);
        assertThat(new Sender().fill(new Queue())).isEqualTo(1024 + 65);
    }

    @Test
    void queuesThatGrantNoCreditHoldAtMostFourWindowsAndDoNotBlockOtherQueues() {
        assertThat(sender.fill(queues(1_000))).isEqualTo(4 * 1024 + 65);
        Sender other = new Sender();
        for (int round = 0; round < 3; round++) {
            assertThat(other.fill(queue)).isEqualTo(65);
            queue.grant();
        }
        assertThat(sender.isPaused).isTrue();
    }

    @Test
    void aHundredPublishersTogetherSendOnlyOneWindowEachTimeTheQueueGrantsCredit() {
        List<Sender> all = Stream.generate(Sender::new).limit(100).toList();
        all.forEach(one -> one.fill(queue));
        int sent = 0;
        for (int round = 0; round < 20; round++) {
            queue.grant();
            sent += all.stream().mapToInt(one -> one.fill(queue)).sum();
        }
        assertThat(sent).isBetween(18 * 1024, 20 * 1024);
    }

    @Test
    void deletingAQueueWakesItsPublishers() {
        sender.fill(queue);
        credits.forget(queue);
        node.settle();
        assertThat(sender.isPaused).isFalse();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void aCreditRequestIsAlwaysPendingWhileAPublisherIsPaused(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Queue[] queues = queues(8);
        List<Sender> senders = Stream.generate(Sender::new).limit(3).toList();
        for (int step = 0; step < 5_000; step++) {
            Sender one = senders.get(random.nextInt(senders.size()));
            Queue to = queues[random.nextInt(queues.length)];
            if (one.isPaused) {
                assertThat(queues).anyMatch(any -> !any.requests.isEmpty());
                to.grant();
            } else {
                one.send(to, 1 << random.nextInt(8, 23));
            }
        }
    }
}
