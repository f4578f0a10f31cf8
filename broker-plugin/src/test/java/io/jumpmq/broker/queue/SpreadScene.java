package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.RingShares;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.port.WorkerIds;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.window.ChannelWindow;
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
 * The queues of a ring, which have a backlog, and workers with simulated jobs. A queue ticks only at its deadline. Each delivery
 * checks that no other consumer holds one of that queue, and that it is the queue's next message, unless a worker has crashed.
 */
final class SpreadScene {
    private static final int STEP_MILLIS = 10;

    /** The backlog ends here for a consumer that takes all that it can get. */
    private static final int MAX_HELD = 2_000;

    final List<QueueUnderTest> queues = new ArrayList<>();
    private final List<Worker> workers = new ArrayList<>();
    private final Map<QueueUnderTest, Long> nextPositions = new HashMap<>();
    private long now = QueueUnderTest.START;
    private final Map<QueueUnderTest, Integer> published = new HashMap<>();
    private final boolean isSpread;
    private long lastWorker;

    /** How many messages each queue gets in all. */
    int backlog = Integer.MAX_VALUE;

    SpreadScene(int queueCount, boolean isSpread) {
        this(queueCount, queueCount, isSpread);
    }

    /** Runs only the first queues of a larger ring. */
    SpreadScene(int queueCount, int ringSize, boolean isSpread) {
        this.isSpread = isSpread;
        Map<String, Integer> weights = new LinkedHashMap<>();
        IntStream.range(0, ringSize).forEach(i -> weights.put("q" + i, 1));
        RingShares ring = new RingShares(weights, SpreadLimits.DEFAULT);
        for (int i = 0; i < queueCount; i++) {
            QueueUnderTest test = new QueueUnderTest(Rules.plain().singleActiveConsumer());
            test.queue.spreadBy(isSpread ? new RingShares.Place(ring, i, 0) : null, now);
            queues.add(test);
        }
    }

    private record Job(Feed from, ChannelWindow.Sent sent, Delivery delivery, long deliveredMillis) {}

    /** One thread of a worker, with its channel. */
    private static final class Handler {
        final ChannelWindow window = new ChannelWindow();
        final Deque<Job> buffer = new ArrayDeque<>();
        final List<Job> unacknowledged = new ArrayList<>();
        long busyMillis;
        long acknowledgedMillis;
        long done;
    }

    /** One subscription of a worker. */
    private final class Feed implements ConsumerEndpoint, ChannelWindow.Member {
        final Worker worker;
        final QueueUnderTest test;
        final Handler handler;
        final ChannelWindow.Share share = new ChannelWindow.Share(this);
        final QueueConsumer consumer;

        Feed(Worker worker, QueueUnderTest test, int channel) {
            this.worker = worker;
            this.test = test;
            this.handler = worker.handlers.computeIfAbsent(channel, key -> new Handler());
            long id = WorkerIds.of(worker.id, channel);
            this.consumer = new QueueConsumer(
                    this,
                    new Subscription("c", false, false, limit(), false, worker.priority, MemberOptions.DEFAULT, id));
        }

        int limit() {
            return worker.prefetch == 0 ? share.limit() : Math.min(worker.prefetch, share.limit());
        }

        @Override
        public boolean isSpread() {
            return isSpread;
        }

        @Override
        public void limitChanged() {
            worker.inFlight.add(() -> test.queue.setPrefetch(consumer, limit(), now));
        }

        @Override
        public void deliver(QueueConsumer to, Delivery delivery) {
            check(test, consumer, delivery);
            Job job = new Job(this, handler.window.delivered(share, now), delivery, now);
            worker.inFlight.add(
                    () -> test.queue.written(consumer, delivery.message().footprint(), now));
            if (worker.isCountdown.test(++worker.received)) {
                worker.countdowns.add(Map.entry(now + worker.countdownMillis, job));
            } else {
                handler.buffer.add(job);
            }
        }

        @Override
        public void cancelled(QueueConsumer cancelled) {}

        @Override
        public void wantsCredit(QueueConsumer wanting) {}

        @Override
        public void creditReturned(QueueConsumer returning, int count) {}
    }

    /** A connection. Set its fields before it subscribes. */
    final class Worker {
        long id = ++lastWorker << 16;
        int prefetch = 5;
        int priority;
        long jobMillis = 20;
        int batch = 1;
        boolean hasThreadPerQueue;

        /** Which of its deliveries, by their number, it keeps for {@link #countdownMillis} instead of running them. */
        LongPredicate isCountdown = number -> false;

        long countdownMillis;
        long done;

        private final Map<Integer, Handler> handlers = new LinkedHashMap<>();
        private final List<Feed> feeds = new ArrayList<>();
        private final Deque<Runnable> inFlight = new ArrayDeque<>();
        private final Deque<Map.Entry<Long, Job>> countdowns = new ArrayDeque<>();
        private long received;

        Worker subscribe(List<QueueUnderTest> some) {
            return subscribe(some, 0);
        }

        Worker subscribe(List<QueueUnderTest> some, int thread) {
            for (QueueUnderTest test : some) {
                Feed feed = new Feed(this, test, hasThreadPerQueue ? queues.indexOf(test) : thread);
                feeds.add(feed);
                feed.handler.window.subscribed(feed.share, now);
                test.queue.add(feed.consumer, now);
            }
            return this;
        }

        private void work() {
            while (!inFlight.isEmpty()) {
                inFlight.remove().run();
            }
            while (!countdowns.isEmpty() && countdowns.element().getKey() <= now) {
                acknowledge(countdowns.remove().getValue());
            }
            handlers.values().forEach(this::work);
            if (now % ChannelProgress.INTERVAL_MILLIS == 0) {
                feeds.forEach(feed -> feed.consumer.noteProgress(progressOf(feed), now));
            }
        }

        private void work(Handler handler) {
            handler.busyMillis += handler.buffer.isEmpty() ? 0 : STEP_MILLIS;
            if (handler.busyMillis >= jobMillis) {
                handler.busyMillis = 0;
                handler.unacknowledged.add(handler.buffer.remove());
                handler.done++;
                done++;
            }
            if (handler.unacknowledged.size() == batch) {
                handler.unacknowledged.forEach(this::acknowledge);
                handler.unacknowledged.clear();
                handler.acknowledgedMillis = now;
            }
            if (now % 1_000 == 0) {
                handler.window.onTick(now);
            }
        }

        private ChannelProgress progressOf(Feed feed) {
            Handler handler = feed.handler;
            Job current = handler.unacknowledged.isEmpty() ? handler.buffer.peek() : handler.unacknowledged.get(0);
            if (current == null || now - current.deliveredMillis < ChannelProgress.INTERVAL_MILLIS) {
                return ChannelProgress.NO_BACKLOG;
            }
            boolean isReached = current.from.equals(feed)
                    || countdowns.stream().anyMatch(held -> held.getValue().from.equals(feed));
            return new ChannelProgress(
                    isReached ? ChannelProgress.Turn.REACHED : ChannelProgress.Turn.ALL_WAIT,
                    Math.max(1, now - Math.max(current.deliveredMillis, handler.acknowledgedMillis)));
        }

        private void acknowledge(Job job) {
            job.from.handler.window.settled(job.from.share, job.sent, now);
            job.from.test.queue.acknowledge(job.delivery, now);
        }

        /** Cancels its consumers, and goes on with its buffer. */
        void cancel() {
            feeds.forEach(feed -> feed.test.queue.remove(feed.consumer, now));
        }

        void crash() {
            workers.remove(this);
            for (Feed feed : feeds) {
                List<Delivery> held = feed.handler.buffer.stream()
                        .filter(job -> job.from.equals(feed))
                        .map(Job::delivery)
                        .toList();
                held.forEach(delivery -> nextPositions.merge(feed.test, delivery.position(), Math::min));
                feed.test.queue.remove(List.of(feed.consumer), held, now);
            }
        }

        int share() {
            return (int) owners().stream()
                    .filter(owner -> WorkerIds.workerOf(owner) == id)
                    .count();
        }

        List<Long> doneByThread() {
            return handlers.values().stream().map(handler -> handler.done).toList();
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
                while (test.queue.ready() < 2
                        && test.queue.unacknowledged() < MAX_HELD
                        && published.getOrDefault(test, 0) < backlog) {
                    test.publish("m");
                    published.merge(test, 1, Integer::sum);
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
