package io.jumpmq.cluster;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The table of healthy applications that {@link GoodDayStory} draws. To add one, add a row to {@link #TABLE}.
 *
 * <p>A row names what differs from the simplest application, which is the first. Its time is the {@code x-expected-wait} that
 * its developers would state: the longest that a message waits or stays unacknowledged, also across a deployment or a restart.
 * The story checks that time too. A row's workers and their deployments are in {@link OrdinaryWorker} and {@link
 * RunningApplication}.
 */
final class OrdinaryApplication {
    static final List<OrdinaryApplication> TABLE = List.of(
            // Consumers.
            row("acknowledges each message", ofMinutes(3)),
            row("acknowledges every 50th message", ofMinutes(30)).prefetch(100).acknowledgesEvery(50),
            row("acknowledges every two minutes", ofMinutes(10)).prefetch(100).acknowledgesEvery(ofMinutes(2)),
            row("acknowledges every five minutes", ofMinutes(20)).prefetch(0).acknowledgesEvery(ofMinutes(5)),
            row("has jobs of 90 s", ofMinutes(15)).jobs(ofSeconds(90)).getsMessages(1, ofMinutes(3)),
            row("has four jobs of 90 s arrive together", ofMinutes(25))
                    .jobs(ofSeconds(90))
                    .getsMessages(4, ofMinutes(15)),
            row("runs jobs of 70 s in parallel", ofMinutes(10))
                    .jobs(ofSeconds(70))
                    .handlers(10)
                    .getsMessages(1, ofSeconds(20)),
            row("has jobs of 20 minutes", ofHours(2))
                    .jobs(ofMinutes(20))
                    .prefetch(1)
                    .getsMessages(1, ofMinutes(50)),
            row("holds some messages for a countdown", ofMinutes(10)).holdsEvery(40, ofSeconds(150)),
            row("has no prefetch limit", ofMinutes(15))
                    .prefetch(0)
                    .jobs(ofSeconds(5))
                    .getsMessages(30, ofMinutes(10)),
            row("polls each minute", ofMinutes(5)).pollsEvery(ofMinutes(1)),
            row("runs only at night", ofHours(2)).runs(ofMinutes(10), ofHours(1)),
            row("rejects its buffer when it stops", ofMinutes(15))
                    .jobs(ofSeconds(10))
                    .getsMessages(20, ofMinutes(10))
                    .rejectsItsBuffer(),
            row("subscribes to all of a ring's queues", ofMinutes(3)).subscribesToAllQueues(),
            row("works off the backlog of all queues on one channel", ofMinutes(30))
                    .subscribesToAllQueues()
                    .prefetch(250)
                    .jobs(ofSeconds(2))
                    .runs(ofMinutes(12), ofMinutes(20))
                    .statesNothing(),
            row("spreads queues that lack a single active consumer", ofMinutes(5))
                    .jobs(ofSeconds(3))
                    .getsMessages(4, ofMinutes(1))
                    .spreadsByPolicy(),
            row("spreads the queues of a modulus exchange", ofMinutes(5))
                    .jobs(ofSeconds(3))
                    .getsMessages(4, ofMinutes(1))
                    .has(Topology.MODULUS)
                    .spreadsByPolicy(),

            // Queues and topologies.
            row("delays its messages in wait queues", ofMinutes(6)).has(Topology.WAIT_QUEUES),
            row("has a dead-letter queue that a person reads", ofMinutes(3)).has(Topology.DEAD_LETTER_QUEUE),
            row("has reply queues that live for seconds", ofMinutes(3)).has(Topology.REPLY_QUEUES),
            row("broadcasts to a queue for each device", ofMinutes(3)).has(Topology.DEVICE_QUEUES),
            row("shares a topic exchange with another subscriber", ofMinutes(3)).has(Topology.TOPIC),
            row("has a ring of fanouts", ofMinutes(3)).has(Topology.FANOUTS),
            row("keeps a bounded copy behind each fanout", ofMinutes(3)).has(Topology.FANOUTS_WITH_COPIES),
            row("has a wait queue behind each fanout", ofMinutes(3)).has(Topology.FANOUTS_WITH_WAIT_QUEUES),
            row("has a ring that is not durable", ofMinutes(3)).has(Topology.RING_THAT_IS_NOT_DURABLE),

            // Provisioning.
            row("loads a file at each start", ofMinutes(3)).provisionedBy(Provisioning.FILE_AT_EACH_START),
            row("skips its unchanged file, with a ring that is not durable", ofMinutes(3))
                    .has(Topology.RING_THAT_IS_NOT_DURABLE)
                    .provisionedBy(Provisioning.FILE_UNLESS_UNCHANGED),
            row("imports its file after each start", ofMinutes(3)).provisionedBy(Provisioning.IMPORT_AFTER_EACH_START));

    /** Applications that ask for no order. They state their expected wait, and have enough traffic for long ring waits. */
    static final List<OrdinaryApplication> ON_CHANGING_RINGS = List.of(
            busy("acknowledges in batches").acknowledgesEvery(50),
            busy("holds countdowns").holdsEvery(10, ofSeconds(150)),
            busy("polls").pollsEvery(ofMinutes(1)),
            busy("makes steady progress with long jobs").jobs(ofSeconds(50)).handlers(100),
            busy("has a short TTL").acknowledgesEvery(50).declares("x-message-ttl", 5_000),
            busy("drops its head").acknowledgesEvery(50).declares("x-max-length", 2),
            busy("rejects publishes when it is full")
                    .acknowledgesEvery(50)
                    .declares("x-max-length", 2)
                    .declares("x-overflow", "reject-publish"));

    /** What surrounds the work queues. {@link ApplicationObjects} declares it. */
    enum Topology {
        /** The publisher's exchange is the ring, or a fanout before the only queue. */
        SIMPLE,
        /** Each message first waits two minutes in a queue with a TTL and a dead-letter exchange. */
        WAIT_QUEUES,
        /** The workers reject one message in a hundred, and a person reads those once a week. */
        DEAD_LETTER_QUEUE,
        /** Each minute, a client declares an exclusive queue, gets one message there, and leaves. */
        REPLY_QUEUES,
        /** A hundred queues with a length limit get a broadcast from time to time, and their devices are offline. */
        DEVICE_QUEUES,
        TOPIC,
        FANOUTS,
        FANOUTS_WITH_COPIES,
        FANOUTS_WITH_WAIT_QUEUES,
        RING_THAT_IS_NOT_DURABLE,
        /** A modulus exchange takes the place of the ring. */
        MODULUS;

        boolean hasFanouts() {
            return this == FANOUTS || this == FANOUTS_WITH_COPIES || this == FANOUTS_WITH_WAIT_QUEUES;
        }
    }

    /** Who declares the exchanges, queues and bindings. Each file is an export from the application's first day. */
    enum Provisioning {
        /** Each client declares and binds what it uses, whenever it connects. */
        CLIENTS,
        FILE_AT_EACH_START,
        FILE_UNLESS_UNCHANGED,
        IMPORT_AFTER_EACH_START
    }

    final String name;
    final long expectedWaitMillis;

    /** Further arguments of its work queues. */
    final Map<String, Object> arguments = new HashMap<>();

    // Each worker gets a burst of this many messages in each interval.
    int burst = 1;
    long intervalMillis = ofSeconds(10).toMillis();

    int prefetch = 20;
    int handlers = 1;
    long jobMillis = ofMillis(100).toMillis();

    // A worker stores and acknowledges its finished messages once they are this many, or the first is this old.
    int batchSize = 1;
    long batchMillis = Long.MAX_VALUE;

    // One message in this many waits for the countdown without a handler; 0 if none does.
    int countdownOneIn;
    long countdownMillis;

    /** 0 for a worker that subscribes. */
    long pollMillis;

    // The workers run at the end of each cycle, for this long.
    long runMillis = Long.MAX_VALUE;
    long cycleMillis = Long.MAX_VALUE;

    boolean rejectsItsBuffer;
    boolean subscribesToAllQueues;
    boolean statesNothing;
    boolean spreadsByPolicy;
    boolean asksForNoOrder;
    Topology topology = Topology.SIMPLE;
    Provisioning provisioning = Provisioning.CLIENTS;

    private OrdinaryApplication(String name, Duration expectedWait) {
        this.name = name;
        this.expectedWaitMillis = expectedWait.toMillis();
    }

    private static OrdinaryApplication row(String name, Duration expectedWait) {
        return new OrdinaryApplication(name, expectedWait);
    }

    private static OrdinaryApplication busy(String name) {
        OrdinaryApplication row = row(name, ofMinutes(10)).prefetch(100).getsMessages(1, ofSeconds(1));
        row.asksForNoOrder = true;
        return row;
    }

    boolean needsRing() {
        return subscribesToAllQueues || topology.hasFanouts() || topology == Topology.RING_THAT_IS_NOT_DURABLE;
    }

    boolean needsPlainRing() {
        return statesNothing || spreadsByPolicy || asksForNoOrder;
    }

    /** Whether one worker finishes a job of each of a ring's queues within the default consumer timeout. */
    boolean canServeAllQueues() {
        return ApplicationObjects.SHARDS * jobMillis < ofMinutes(30).toMillis();
    }

    /** Whether each worker acknowledges every message within seconds of beginning it, so that nothing looks like a hang. */
    boolean acknowledgesPromptly() {
        return jobMillis <= ofSeconds(10).toMillis() && batchSize == 1 && countdownOneIn == 0;
    }

    private OrdinaryApplication getsMessages(int count, Duration interval) {
        burst = count;
        intervalMillis = interval.toMillis();
        return this;
    }

    /** 0 means no limit. */
    private OrdinaryApplication prefetch(int count) {
        prefetch = count;
        return this;
    }

    private OrdinaryApplication handlers(int count) {
        handlers = count;
        return this;
    }

    private OrdinaryApplication jobs(Duration each) {
        jobMillis = each.toMillis();
        return this;
    }

    private OrdinaryApplication acknowledgesEvery(int messages) {
        batchSize = messages;
        return this;
    }

    private OrdinaryApplication acknowledgesEvery(Duration period) {
        batchSize = Integer.MAX_VALUE;
        batchMillis = period.toMillis();
        return this;
    }

    /** As a Celery worker does with a task that has a countdown. */
    private OrdinaryApplication holdsEvery(int messages, Duration countdown) {
        countdownOneIn = messages;
        countdownMillis = countdown.toMillis();
        return this;
    }

    private OrdinaryApplication pollsEvery(Duration period) {
        pollMillis = period.toMillis();
        return this;
    }

    private OrdinaryApplication runs(Duration run, Duration oncePer) {
        runMillis = run.toMillis();
        cycleMillis = oncePer.toMillis();
        return this;
    }

    /** As pika does: it rejects its prefetched messages, cancels, and rejects those that arrive meanwhile. */
    private OrdinaryApplication rejectsItsBuffer() {
        rejectsItsBuffer = true;
        return this;
    }

    /** Each queue of a ring then has a single active consumer, unless it is elastic. */
    private OrdinaryApplication subscribesToAllQueues() {
        subscribesToAllQueues = true;
        return this;
    }

    /** It runs on a ring's classic or quorum queues, and never states its wait. */
    private OrdinaryApplication statesNothing() {
        statesNothing = true;
        return this;
    }

    private OrdinaryApplication spreadsByPolicy() {
        spreadsByPolicy = true;
        return this;
    }

    private OrdinaryApplication declares(String argument, Object value) {
        arguments.put(argument, value);
        return this;
    }

    private OrdinaryApplication has(Topology surroundings) {
        topology = surroundings;
        return this;
    }

    private OrdinaryApplication provisionedBy(Provisioning how) {
        provisioning = how;
        return this;
    }
}
