package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Browses a queue and takes messages from any place, while others are paged out, loaded, fetched and returned. */
class BrowsingTest {
    @Test
    void browsingListsEveryMessageAndEachCanBeTakenOnlyOnce() {
        for (int seed = 0; seed < 200; seed++) {
            try {
                new Story(seed).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    private static final class Story {
        private static final long NOW = QueueUnderTest.START;

        private final PagingTest.PagingLog log = new PagingTest.PagingLog();
        private final TreeSet<Long> ready = new TreeSet<>();
        private final List<Delivery> held = new ArrayList<>();
        private final List<LogListener.Stored> browsed = new ArrayList<>();
        private final Random random;
        private final boolean hasPriorities;
        private final MessageQueue queue;

        Story(int seed) {
            random = new Random(seed);
            hasPriorities = seed % 2 == 1;
            queue = new QueueUnderTest(Rules.plain().durable().maxPriority(hasPriorities ? 2 : 0), log).queue;
            log.queue = queue;
        }

        void run() {
            for (int step = 0; step < 300; step++) {
                switch (random.nextInt(12)) {
                    case 0 -> queue.pageOut(random.nextInt(3_000));
                    case 1, 2 -> browse();
                    case 3, 4 -> take();
                    case 5 -> get();
                    case 6, 7 -> settle();
                    default -> publish();
                }
                assertThat(queue.ready()).isEqualTo(ready.size());
            }
            while (!ready.isEmpty()) {
                get();
            }
        }

        private void publish() {
            Letter letter = Letter.of("m").priority(random.nextInt(3));
            ready.add(queue.nextPosition());
            queue.publish((random.nextBoolean() ? letter.persistent() : letter).message(), null, NOW);
        }

        private void browse() {
            browsed.clear();
            for (long[] next = {0}; next[0] < queue.nextPosition(); ) {
                queue.moves().browse(next[0], page -> {
                    browsed.addAll(page.messages());
                    next[0] = page.next();
                });
            }
            assertThat(browsed.stream().map(LogListener.Stored::position).toList())
                    .isEqualTo(Stream.concat(ready.stream(), held.stream().map(Delivery::position))
                            .sorted()
                            .toList());
        }

        /** Takes a random browsed message, which may have left the queue since it was browsed. */
        private void take() {
            if (!browsed.isEmpty()) {
                LogListener.Stored stored = browsed.get(random.nextInt(browsed.size()));
                Delivery delivery = queue.moves().take(stored, NOW);
                assertThat(delivery != null).isEqualTo(ready.remove(stored.position()));
                if (delivery != null) {
                    held.add(delivery);
                }
            }
        }

        private void get() {
            while (queue.awaitsLoad(false, NOW)) {
                log.loads.remove().run();
            }
            Delivery delivery = queue.get(false, NOW);
            assertThat(delivery == null).isEqualTo(ready.isEmpty());
            if (delivery != null) {
                assertThat(hasPriorities || delivery.position() == ready.first())
                        .isTrue();
                assertThat(ready.remove(delivery.position())).isTrue();
                held.add(delivery);
            }
        }

        private void settle() {
            if (!held.isEmpty()) {
                Delivery delivery = held.remove(random.nextInt(held.size()));
                boolean returns = random.nextBoolean();
                queue.settle(returns ? Settlement.RELEASE : Settlement.ACK, List.of(delivery), NOW);
                if (returns) {
                    ready.add(delivery.position());
                }
            }
        }
    }
}
