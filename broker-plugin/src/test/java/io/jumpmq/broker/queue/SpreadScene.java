package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.RingShares;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;

/**
 * The queues of a ring, which always have a backlog, and workers with simulated jobs. A queue ticks only at its deadline. Each delivery
 * checks that no other consumer holds one of that queue, and that it is the queue's next message, unless a worker has crashed.
 */
final class SpreadScene {
    private static final int STEP_MILLIS = 10;

    final List<QueueUnderTest> queues = new ArrayList<>();
    private final List<Worker> workers = new ArrayList<>();
    private final Map<QueueUnderTest, Long> nextPositions = new HashMap<>();
    private long now = QueueUnderTest.START;
    private long lastWorker;

    SpreadScene(int queueCount, boolean isSpread) {
        this(queueCount, queueCount, isSpread);
    }

    /** Runs only the first queues of a larger ring. */
    SpreadScene(int queueCount, int ringSize, boolean isSpread) {
        Map<String, Integer> weights = new LinkedHashMap<>();
        IntStream.range(0, ringSize).forEach(i -> weights.put("q" + i, 1));
        RingShares ring = new RingShares(weights, SpreadLimits.DEFAULT);
        for (int i = 0; i < queueCount; i++) {
            QueueUnderTest test = new QueueUnderTest(Rules.plain().singleActiveConsumer());
            test.queue.spreadBy(isSpread ? new RingShares.Place(ring, i, 0) : null, now);
            queues.add(test);
        }
    }

    private record Job(QueueUnderTest from, QueueConsumer consumer, Delivery delivery) {}

    /** One thread of a worker. */
    private static final class Handler {
        final Deque<Job> buffer = new ArrayDeque<>();
        final List<Job> unacknowledged = new ArrayList<>();
        long busyMillis;
    }

    /** A connection. Set its fields before it subscribes. */
    final class Worker {
        int prefetch = 5;
        int priority;
        long jobMillis = 20;
        int batch = 1;
        boolean hasThreadPerQueue;

        /** Which of its deliveries, by their number, it keeps for {@link #countdownMillis} instead of running them. */
        LongPredicate isCountdown = number -> false;

        long countdownMillis;
        long done;

        private final long id = ++lastWorker;
        private final Map<Integer, Handler> handlers = new LinkedHashMap<>();
        private final List<Job> subscriptions = new ArrayList<>();
        private final List<Job> unwritten = new ArrayList<>();
        private final Deque<Map.Entry<Long, Job>> countdowns = new ArrayDeque<>();
        private long received;

        Worker subscribe(List<QueueUnderTest> some) {
            for (QueueUnderTest test : some) {
                Handler handler =
                        handlers.computeIfAbsent(hasThreadPerQueue ? queues.indexOf(test) : 0, key -> new Handler());
                QueueConsumer consumer = new QueueConsumer(
                        endpoint(test, handler),
                        new Subscription("c", false, false, prefetch, false, priority, MemberOptions.DEFAULT, id));
                subscriptions.add(new Job(test, consumer, null));
                test.queue.add(consumer, now);
            }
            return this;
        }

        private ConsumerEndpoint endpoint(QueueUnderTest test, Handler handler) {
            return new ConsumerEndpoint() {
                @Override
                public void deliver(QueueConsumer consumer, Delivery delivery) {
                    check(test, consumer, delivery);
                    Job job = new Job(test, consumer, delivery);
                    unwritten.add(job);
                    if (isCountdown.test(++received)) {
                        countdowns.add(Map.entry(now + countdownMillis, job));
                    } else {
                        handler.buffer.add(job);
                    }
                }

                @Override
                public void cancelled(QueueConsumer consumer) {}

                @Override
                public void wantsCredit(QueueConsumer consumer) {}

                @Override
                public void creditReturned(QueueConsumer consumer, int count) {}
            };
        }

        private void work() {
            List<Job> written = List.copyOf(unwritten);
            unwritten.clear();
            written.forEach(job ->
                    job.from.queue.written(job.consumer, job.delivery.message().footprint(), now));
            while (!countdowns.isEmpty() && countdowns.element().getKey() <= now) {
                acknowledge(countdowns.remove().getValue());
            }
            for (Handler handler : handlers.values()) {
                handler.busyMillis += handler.buffer.isEmpty() ? 0 : STEP_MILLIS;
                if (handler.busyMillis >= jobMillis) {
                    handler.busyMillis = 0;
                    handler.unacknowledged.add(handler.buffer.remove());
                    done++;
                }
                if (handler.unacknowledged.size() == batch) {
                    handler.unacknowledged.forEach(this::acknowledge);
                    handler.unacknowledged.clear();
                }
            }
        }

        private void acknowledge(Job job) {
            job.from.queue.acknowledge(job.delivery, now);
        }

        /** Cancels its consumers, and goes on with its buffer. */
        void cancel() {
            subscriptions.forEach(subscription -> subscription.from.queue.remove(subscription.consumer, now));
        }

        void crash() {
            workers.remove(this);
            for (Job subscription : subscriptions) {
                List<Delivery> held = handlers.values().stream()
                        .flatMap(handler -> handler.buffer.stream())
                        .filter(job -> job.consumer.equals(subscription.consumer))
                        .map(Job::delivery)
                        .toList();
                held.forEach(delivery -> nextPositions.merge(subscription.from, delivery.position(), Math::min));
                subscription.from.queue.remove(List.of(subscription.consumer), held, now);
            }
        }

        int share() {
            return (int) owners().stream().filter(owner -> owner == id).count();
        }
    }

    private void check(QueueUnderTest test, QueueConsumer consumer, Delivery delivery) {
        Long expected = nextPositions.put(test, delivery.position() + 1);
        if (expected != null && expected != delivery.position()) {
            throw new AssertionError("got position " + delivery.position() + " instead of " + expected);
        } else if (consumer.unacknowledged() != test.queue.unacknowledged()) {
            throw new AssertionError("two consumers hold deliveries of one queue");
        }
    }

    /** A worker that has not subscribed yet. */
    Worker connect() {
        Worker worker = new Worker();
        workers.add(worker);
        return worker;
    }

    List<Worker> start(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> connect().subscribe(queues))
                .toList();
    }

    void run(long millis) {
        for (long end = now + millis; now < end; ) {
            now += STEP_MILLIS;
            for (QueueUnderTest test : queues) {
                test.now = now;
                // The limit ends the loop for a consumer without a prefetch limit.
                while (test.queue.ready() == 0 && test.queue.unacknowledged() <= 250) {
                    test.publish("m");
                }
                if (test.queue.nextDeadline() <= now) {
                    test.queue.tick(now);
                    assertThat(test.queue.nextDeadline()).isGreaterThanOrEqualTo(now);
                }
            }
            workers.forEach(Worker::work);
        }
    }

    List<Long> owners() {
        return queues.stream().map(test -> test.queue.activeConsumer().worker()).toList();
    }

    List<Integer> shares() {
        return workers.stream().map(Worker::share).toList();
    }

    int handOvers() {
        return queues.stream().mapToInt(test -> test.output.handOvers).sum();
    }
}
