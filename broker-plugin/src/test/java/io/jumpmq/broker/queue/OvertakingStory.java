package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ElasticModel.require;
import static io.jumpmq.broker.queue.OvertakingScenario.BACKLOG;

import io.jumpmq.broker.queue.OvertakingModel.Promise;
import io.jumpmq.broker.queue.OvertakingScenario.Flood;
import io.jumpmq.broker.queue.SimulatedWorker.Job;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.ring.Assignment;
import io.jumpmq.simulation.Story;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Workers process an elastic queue whose backlogs never shrink, because each acknowledged message is published again.
 * Meanwhile messages fail, workers crash, quiet keys get a message and the leader changes. {@link OvertakingModel} checks
 * that none of those messages waits for a backlog.
 */
final class OvertakingStory extends Story implements ConsumerEndpoint {
    private static final int EPISODES = 3;
    private static final int QUIET_KEYS = 3;
    private static final long LONG_JOB_MILLIS = 40_000;
    private static final long REVIEW_MILLIS = 1_000;

    private final OvertakingScenario scenario;
    private final List<SimulatedWorker> workers;
    private final OvertakingModel model;
    private final BucketLog log = new BucketLog();
    private final RecordingOutput output = new RecordingOutput();

    /** The hot keys of all floods. Each has a bucket in which there is no other hot key and no long job. */
    private final List<String> hotKeys = new ArrayList<>();

    private final Set<Integer> takenBuckets = new HashSet<>();
    private final Set<Job> floodJobs = new HashSet<>();

    private MessageQueue queue;
    private long now = QueueUnderTest.START;
    private long reviewMillis = now;
    private long lastDeliveryMillis = now;
    private int keyCount;
    private int jobCount;
    private int longJobs;

    /** How many of the floods' next messages fail. */
    private int failures;

    OvertakingStory(long seed) {
        this(seed, OvertakingScenario::draw);
    }

    OvertakingStory(long seed, Function<SplittableRandom, OvertakingScenario> scenarios) {
        super(seed);
        scenario = scenarios.apply(random);
        workers = IntStream.range(0, scenario.workers())
                .mapToObj(number -> new SimulatedWorker("w" + number, scenario.handlers()))
                .toList();
        model = new OvertakingModel(scenario, workers, counts);
        output.capacities = scenario.capacities();
        output.keepBytes = scenario.keepBytes();
        queue = new MessageQueue("q", scenario.rules().settings(), output, log, now);
    }

    @Override
    protected String describe() {
        return scenario.toString();
    }

    @Override
    protected void run() {
        workers.forEach(worker -> queue.add(subscribe(worker), now));
        startLongJobs();
        scenario.floods().forEach(this::flood);
        for (int episode = 0; episode < EPISODES; episode++) {
            long end = now + random.nextInt(3_000);
            workUntil(() -> now >= end);
            startLongJobs();
            if (scenario.changesLeader()) {
                changeLeader();
            }
            switch (scenario.episode()) {
                case QUIET_KEYS -> publishQuietKeys();
                case FAILURES -> failSome();
                case CRASHES -> crashUntilThereAreSuspects();
            }
            workUntil(() -> !model.isWatching());
        }
        counts.add("stories by " + scenario.balance().text());
        counts.add("stories with the limit " + scenario.limit());
    }

    // Publishers.

    private void flood(Flood flood) {
        List<String> keys = IntStream.range(0, flood.hotKeys())
                .mapToObj(unused -> newKey(flood.tenant(), takenBuckets::add))
                .toList();
        hotKeys.addAll(keys);
        for (int message = 0; message < BACKLOG; message++) {
            publishToFlood(keys.isEmpty() ? newKey(flood.tenant()) : keys.get(message % keys.size()));
        }
        afterCall();
    }

    private void publishToFlood(String key) {
        Job job = usualJob(key);
        floodJobs.add(job);
        publish(job);
    }

    private Job usualJob(String key) {
        return new Job(key, jobCount++, scenario.jobMillis() / 2 + random.nextInt(scenario.jobMillis()), false);
    }

    private String newKey(String tenant) {
        return newKey(tenant, bucket -> !takenBuckets.contains(bucket));
    }

    private String newKey(String tenant, IntPredicate isWantedBucket) {
        String key;
        do {
            key = tenant + ".k" + keyCount++;
        } while (!isWantedBucket.test(Job.bucketOf(key)));
        return key;
    }

    private void publish(Job job) {
        model.published(job);
        queue.publish(Letter.of(job.toString()).key(job.key).persistent().message(), null, now);
    }

    private void startLongJobs() {
        for (; longJobs < scenario.longJobs(); longJobs++) {
            Assignment owners = queue.statistics().snapshot(now).assignment();
            String owner = owners.ownerOf(0);
            String key = newKey("slow", bucket -> owner.equals(owners.ownerOf(bucket)) && takenBuckets.add(bucket));
            publish(new Job(key, jobCount++, LONG_JOB_MILLIS, true));
            afterCall();
        }
    }

    // The episodes.

    /** Gives one message to each of some new keys: of quiet tenants, and of the floods that are on hot keys. */
    private void publishQuietKeys() {
        for (int number = 0; scenario.hasTenants() && number < QUIET_KEYS; number++) {
            publishQuiet(newKey("quiet" + number), Promise.QUIET_TENANT);
        }
        for (Flood flood : scenario.floods()) {
            List<String> hot = hotKeys.stream()
                    .filter(key -> key.startsWith(flood.tenant() + "."))
                    .toList();
            for (int number = 0; !hot.isEmpty() && number < QUIET_KEYS; number++) {
                if (random.nextInt(4) == 0) {
                    int shared = Job.bucketOf(hot.get(random.nextInt(hot.size())));
                    publishQuiet(newKey(flood.tenant(), bucket -> bucket == shared), Promise.NEIGHBOUR);
                } else {
                    publishQuiet(newKey(flood.tenant()), Promise.QUIET_KEY);
                }
            }
        }
        if (scenario.changesLeader() && random.nextBoolean()) {
            changeLeader();
        }
    }

    private void publishQuiet(String key, Promise promise) {
        Job job = usualJob(key);
        int otherKeys = EPISODES * QUIET_KEYS * (1 + scenario.floods().size()) + scenario.longJobs();
        if (!scenario.mayWaitUnsorted(job.tenant, otherKeys)) {
            model.watch(job, promise, now);
        }
        trace(now + ": published " + key);
        publish(job);
        afterCall();
    }

    private void failSome() {
        failures = 1 + random.nextInt(3);
        workUntil(() -> failures == 0);
    }

    /**
     * Crashes and restarts a worker, and then one that has got its messages again. It stops before a message can be
     * unsettled at a third departure, which would be its failure.
     */
    private void crashUntilThereAreSuspects() {
        for (int crashes = 0; crashes < 6; crashes++) {
            SimulatedWorker worker = workers.stream()
                    .filter(one -> one.held().stream().allMatch(job -> job.departures < 2))
                    .max(Comparator.comparingInt(one -> one.held().stream()
                            .mapToInt(job -> 1 + 100 * job.departures)
                            .sum()))
                    .orElse(null);
            if (worker == null || crash(worker)) {
                return;
            }
            if (random.nextBoolean()) {
                step();
            }
        }
    }

    /** Returns whether a message has become a suspect. */
    private boolean crash(SimulatedWorker worker) {
        List<Job> lost = worker.crash();
        trace(now + ": " + worker.id + " crashes with " + lost);
        lost.forEach(job -> job.departures++);
        List<Job> suspects = lost.stream().filter(job -> job.departures == 2).toList();
        suspects.forEach(job -> model.watch(job, Promise.SUSPECT, now));
        queue.remove(
                List.of(worker.consumer), lost.stream().map(job -> job.delivery).toList(), now);
        afterCall();
        queue.add(subscribe(worker), now);
        afterCall();
        return !suspects.isEmpty();
    }

    /** In a failover, the workers keep their deliveries. In a restart, they lose them. */
    private void changeLeader() {
        boolean isFailover = random.nextBoolean();
        trace(now + (isFailover ? ": failover" : ": restart"));
        counts.add(isFailover ? "failovers" : "restarts");
        long nextPosition = queue.nextPosition();
        long seen = queue.noteSeen();
        queue.abandon();
        model.restarted();
        queue = new MessageQueue("q", queue.settings(), output, log, now);
        queue.recover(log.recovered(seen), now, () -> {});
        queue.publishFrom(nextPosition);
        for (SimulatedWorker worker : workers) {
            subscribe(worker);
            if (isFailover) {
                worker.held().forEach(job -> claim(job, worker));
            } else {
                worker.crash();
            }
            queue.join(worker.consumer, now);
        }
        queue.tick(now);
        afterCall();
    }

    private void claim(Job job, SimulatedWorker worker) {
        Delivery old = job.delivery;
        int attempt = queue.claims().claim(log.kept.get(old.position()), worker.consumer);
        require(Resumed.isGranted(attempt), "a claim was refused", job);
        job.delivery = new Delivery(old.message(), old.position(), attempt, 0, 0, old.bucket());
    }

    // Workers and time.

    private QueueConsumer subscribe(SimulatedWorker worker) {
        MemberOptions options = new MemberOptions(worker.id, 1, 0);
        worker.consumer = new QueueConsumer(
                this, new Subscription(worker.id, false, false, scenario.prefetch(), false, 0, options));
        return worker.consumer;
    }

    private void workUntil(BooleanSupplier isDone) {
        while (!isDone.getAsBoolean()) {
            step();
            require(now < lastDeliveryMillis + 4 * LONG_JOB_MILLIS, "the queue has stopped delivering", queue.ready());
        }
    }

    /** Advances the clock to the next event, and handles that. */
    private void step() {
        SimulatedWorker worker = workers.stream()
                .min(Comparator.comparingLong(SimulatedWorker::nextEndMillis))
                .orElseThrow();
        now = Math.max(now, Math.min(Math.min(reviewMillis, queue.nextDeadline()), worker.nextEndMillis()));
        if (queue.nextDeadline() <= now) {
            long before = queue.counters().delivered();
            queue.tick(now);
            // A delivery can make room for a further due key, which then needs a tick of its own.
            require(queue.nextDeadline() > now || queue.counters().delivered() > before, "a deadline has passed", now);
        } else if (reviewMillis <= now) {
            reviewMillis += REVIEW_MILLIS;
            queue.reviewConsumers(now);
            if (model.isWatching()) {
                model.reviewed(queue.statistics().snapshot(now), now);
            }
        } else {
            settle(worker.finish(now));
        }
        afterCall();
    }

    private void settle(Job job) {
        if (failures > 0 && floodJobs.contains(job)) {
            failures--;
            job.departures = 0;
            trace(now + ": " + job + " fails");
            model.watch(job, Promise.RETRY, now + OvertakingScenario.RETRY_MILLIS);
            queue.settle(Settlement.REQUEUE, List.of(job.delivery), now);
            return;
        }
        model.acknowledged(job);
        queue.acknowledge(job.delivery, now);
        longJobs -= job.isLong ? 1 : 0;
        if (floodJobs.remove(job)) {
            publishToFlood(hotKeys.contains(job.key) ? job.key : newKey(job.tenant));
        }
    }

    /** Pages out as the broker does after each call. The disk is so fast that it answers all loads at once. */
    private void afterCall() {
        queue.pageOut(scenario.keepBytes());
        for (int loads = 0; !log.answers.isEmpty(); loads++) {
            require(loads < 10 * BACKLOG, "the loads do not end", loads);
            queue.loaded(log.answers.remove(), now);
            counts.add("loads");
        }
    }

    @Override
    public void deliver(QueueConsumer consumer, Delivery delivery) {
        SimulatedWorker worker = workers.stream()
                .filter(one -> one.consumer == consumer)
                .findAny()
                .orElseThrow();
        boolean isBeyondParkedKeys = queue.keys().figures().heldBuckets() > 0;
        Job job = model.delivered(delivery, worker, isBeyondParkedKeys, now);
        trace(now + ": " + worker.id + " gets " + job);
        consumer.written(delivery.message().footprint());
        worker.receive(job, delivery, now);
        lastDeliveryMillis = now;
    }

    @Override
    public void cancelled(QueueConsumer consumer) {}

    @Override
    public void wantsCredit(QueueConsumer consumer) {}

    @Override
    public void creditReturned(QueueConsumer consumer, int count) {}
}
