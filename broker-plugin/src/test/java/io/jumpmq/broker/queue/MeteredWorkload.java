package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static io.jumpmq.broker.queue.settings.TenantRules.NOT_PAUSED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.testing.StepCounter;
import io.jumpmq.testing.StepCounter.Steps;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Works on an elastic queue with a lasting backlog, and notes the most {@link Steps} that each kind of call takes. A {@link
 * StepCounter} must have loaded it.
 *
 * <p>The queue may look at everything once a second. So the calls come in <i>rounds</i> of less than a second, with more than
 * a second between them: all reviews are due when a round begins, and none after its first calls, which are not measured.
 */
final class MeteredWorkload {
    /** What grows with the backlog. */
    enum Growth {
        /** The buckets of a queue without tenants. */
        BUCKETS,
        /** The lines of four tenants. */
        LINES,
        /** The tenants. */
        TENANTS,
        /** The tenants, whose keys all fall into one bucket. */
        TENANTS_OF_ONE_BUCKET
    }

    enum Situation {
        STEADY,
        QUEUE_LIMITS,
        TENANT_RATE,
        TENANT_MAX_UNACKED,
        /** Every second tenant is paused. */
        SOME_PAUSED,
        ALL_PAUSED,
        /** Each tenant has used up its rate for an hour. */
        ALL_AT_RATE,
        BEYOND_LINES,
        /** All messages fail for a while, and then succeed again. */
        OUTAGE
    }

    static final int FEW_LINES = 192;

    private static final int BUCKETS = 4096;
    private static final int WORKERS = 3;
    private static final int PREFETCH = 2;
    private static final int ROUND_MILLIS = 2_000;
    private static final int STEP_MILLIS = 20;
    private static final int STEPS = 48;

    private final Growth growth;
    private final Situation situation;
    private final int buckets;
    private final int lines;
    private final int tenants;
    private final BucketLog log = new BucketLog();
    private final RecordingChannel channel = new RecordingChannel();
    private final List<QueueConsumer> consumers = new ArrayList<>();
    private final MessageQueue queue;
    private final Map<String, Long> mostSteps = new TreeMap<>();

    /**
     * After five seconds and enough publishes, one publish ends a period of measuring traffic, which is a review too.
     * Only an outage lasts that long, so its keys get their next messages between the rounds.
     */
    private final List<String> keysForNextRound = new ArrayList<>();

    private long now = QueueUnderTest.START;
    private boolean isMeasuring;
    private boolean isServiceDown;
    private boolean awaitsEndOfOutage;
    private int settledInRound;

    /**
     * Runs a workload whose backlog has this many lines, and returns the most steps by kind of call. The constants are
     * passed by name, because the caller has other copies of their classes.
     */
    static Map<String, Long> mostSteps(String growth, String situation, String balance, int lines) {
        return new MeteredWorkload(
                        Growth.valueOf(growth), Situation.valueOf(situation), Balance.valueOf(balance), lines)
                .run();
    }

    private MeteredWorkload(Growth growth, Situation situation, Balance balance, int lines) {
        this.growth = growth;
        this.situation = situation;
        this.lines = lines;
        this.buckets = growth == Growth.TENANTS_OF_ONE_BUCKET ? 16 : BUCKETS;
        this.tenants = switch (growth) {
            case BUCKETS -> 1;
            case LINES -> 4;
            case TENANTS, TENANTS_OF_ONE_BUCKET -> situation == Situation.BEYOND_LINES ? lines / 6 : lines;
        };
        RecordingOutput output = new RecordingOutput();
        Capacities usual = Capacities.DEFAULT;
        output.capacities = new Capacities(
                situation == Situation.BEYOND_LINES ? 32 : usual.lines(),
                usual.tenantNumbers(),
                usual.rememberedTenants(),
                usual.unpackedKeys(),
                usual.dueKeys(),
                usual.keysInFlight(),
                16,
                SpreadLimits.DEFAULT);
        queue = new MessageQueue("q", rules(balance).settings(), output, log, now);
    }

    private Rules rules(Balance balance) {
        RetrySettings.Incidents incidents =
                new RetrySettings.Incidents(false, false, situation == Situation.OUTAGE, false);
        Rules rules = KeyedQueue.rules(new ElasticSettings(
                        buckets,
                        null,
                        null,
                        ElasticSettings.PER_KEY,
                        0,
                        0,
                        Map.of(),
                        balance,
                        growth == Growth.BUCKETS ? null : tenantSettings()))
                .retry(new RetrySettings(RetrySettings.Type.ALL, 100, 5_000, 2, false, true, 0, incidents));
        return situation == Situation.QUEUE_LIMITS ? rules.limited("200/s", 4) : rules;
    }

    private TenantSettings tenantSettings() {
        Map<String, TenantRules> overridden = new TreeMap<>();
        for (int tenant = 0; situation == Situation.SOME_PAUSED && tenant < tenants; tenant += 2) {
            overridden.put("t" + tenant, PAUSED);
        }
        TenantRules defaults = switch (situation) {
            case TENANT_RATE -> limited(Rate.parse("20/s"), UNLIMITED);
            case TENANT_MAX_UNACKED -> limited(null, 1);
            case ALL_AT_RATE -> limited(Rate.parse("1/h"), UNLIMITED);
            case ALL_PAUSED -> PAUSED;
            default -> TenantRules.DEFAULT;
        };
        return new TenantSettings(null, 1, defaults, overridden);
    }

    private static TenantRules limited(Rate rate, int maxUnacked) {
        return new TenantRules(1, new DeliveryLimits(rate, maxUnacked), UNLIMITED, NOT_PAUSED);
    }

    private Map<String, Long> run() {
        fill();
        if (situation == Situation.ALL_AT_RATE) {
            for (int tenant = 0; tenant < tenants; tenant++) {
                assertThat(queue.get(true, now)).isNotNull();
            }
        }
        for (int worker = 0; worker < WORKERS; worker++) {
            consumers.add(new QueueConsumer(channel, "w" + worker, false, false, PREFETCH, false, 0));
            queue.add(consumers.get(worker), now);
        }
        round(false);
        if (situation == Situation.OUTAGE) {
            failAndRecover();
        } else {
            round(true);
        }
        return mostSteps;
    }

    /** Gives each line one message, and the first lines another. Each has a bucket of its own, unless all must share one. */
    private void fill() {
        BitSet taken = new BitSet();
        List<String> keys = new ArrayList<>();
        for (int suffix = 0; keys.size() < lines; suffix++) {
            String key = "t" + keys.size() % tenants + "." + suffix;
            int bucket = ElasticHash.bucket(key.getBytes(UTF_8), buckets);
            if (growth == Growth.TENANTS_OF_ONE_BUCKET ? bucket == 0 : !taken.get(bucket)) {
                taken.set(bucket);
                keys.add(key);
            }
        }
        keys.forEach(this::publish);
        keys.subList(0, situation == Situation.ALL_AT_RATE ? tenants : FEW_LINES / 2)
                .forEach(this::publish);
    }

    private void failAndRecover() {
        isServiceDown = true;
        for (int round = 0; round < 6; round++) {
            round(round >= 2); // The queue first has to notice the outage, and to set the tenants aside.
        }
        assertThat(settledInRound).as("deliveries in a round of the outage").isLessThan(STEPS);
        isServiceDown = false;
        awaitsEndOfOutage = hasOutage();
        for (int round = 0; round < 8 && settledInRound <= STEPS; round++) {
            round(true);
        }
        assertThat(settledInRound).as("deliveries in a round after the outage").isGreaterThan(STEPS);
    }

    private void round(boolean isMeasured) {
        now += ROUND_MILLIS - now % ROUND_MILLIS;
        isMeasuring = false;
        settledInRound = 0;
        queue.reviewConsumers(now);
        queue.tick(now);
        publish("t0.review");
        keysForNextRound.forEach(this::publish);
        keysForNextRound.clear();
        for (int step = 0; step < STEPS; step++) {
            tick();
            channel.taken().forEach(this::settle);
            if (step % 4 == 0) {
                get();
            }
            if (step % 16 == 0) {
                publish("t0.new" + now);
            }
            answerLoads();
            channel.heard();
            isMeasuring = isMeasured;
            now += STEP_MILLIS;
        }
    }

    /** Only the ticks that deliver during and after an outage are measured. */
    private void tick() {
        if (queue.nextDeadline() <= now) {
            int before = channel.deliveries.size();
            long steps = Steps.of(() -> queue.tick(now));
            if (situation == Situation.OUTAGE && channel.deliveries.size() > before) {
                note("probe", steps);
            }
        }
    }

    /** Every 16th message fails. An acknowledged message is published again, so that the backlog lasts. */
    private void settle(Delivery delivery) {
        if (++settledInRound % 16 == 0 || isServiceDown) {
            note("nack", Steps.of(() -> queue.settle(Settlement.NACK, List.of(delivery), now)));
        } else {
            acknowledge(delivery);
        }
        consumers.forEach(consumer -> consumer.written(QueuePort.WINDOW_BYTES - consumer.windowBytes()));
    }

    /** The acknowledgement that ends the queue's outage releases all withheld retries, and is not measured. */
    private void acknowledge(Delivery delivery) {
        String key = new String(delivery.message().routingKey(), UTF_8);
        long steps = Steps.of(() -> queue.acknowledge(delivery, now));
        if (awaitsEndOfOutage && !hasOutage()) {
            awaitsEndOfOutage = false;
        } else {
            note("acknowledgement", steps);
        }
        if (situation == Situation.OUTAGE) {
            keysForNextRound.add(key);
        } else {
            publish(key);
        }
    }

    private boolean hasOutage() {
        return queue.statistics().elasticFigures().failures().outageSinceMillis() <= now;
    }

    private void publish(String key) {
        note(
                "publish",
                Steps.of(() -> queue.publish(Letter.of("").key(key).persistent().message(), null, now)));
    }

    private void get() {
        Delivery[] fetched = {null};
        note("get", Steps.of(() -> fetched[0] = queue.awaitsLoad(true, now) ? null : queue.get(false, now)));
        if (fetched[0] != null) {
            queue.settle(Settlement.RELEASE, List.of(fetched[0]), now);
        }
    }

    private void answerLoads() {
        while (!log.answers.isEmpty()) {
            queue.loaded(log.answers.remove(), now);
        }
    }

    private void note(String call, long steps) {
        if (isMeasuring) {
            mostSteps.merge(call, steps, Math::max);
        }
    }
}
