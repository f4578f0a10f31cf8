package io.jumpmq.cluster;

import static io.jumpmq.cluster.WorkNodes.broker;
import static io.jumpmq.cluster.WorkNodes.leaderOn;
import static io.jumpmq.cluster.WorkNodes.record;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.simulation.EventCounts;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the waits in the elastic queues of a {@link KeyedWorkStory}'s ring after each tick of the clock. It takes the waits
 * from the clients' {@link WaitingJobs}, and the queues' settings from the catalog. The clients cannot know which messages are
 * in a queue that has a TTL, drops its head or retires, so those queues are not checked.
 *
 * <p><b>A healthy key's message leaves before consumers have had room for it for 10 s in total.</b> A consumer has room if
 * it has an idle handler and unused prefetch. Under {@code x-balance=keys} and {@code load}, all consumers must have room.
 * A key is healthy unless it is paused, a worker has delayed it, its last delivery is unfinished, or an incident would fail
 * its message. The time starts again while
 *
 * <ul>
 * <li>the queue or the tenant is paused, has reached its limit on unsettled deliveries, or has a rate and has delivered
 *     within the last second;
 * <li>a delivery of the same bucket is unsettled, or the node lacks memory for keys and one of that bucket is parked;
 * <li>{@link Capacities#lines} is small, and keys that wait for those reasons may take the tenant's whole share of the lines,
 *     or all lines that the tenants without a number share;
 * <li>the queue waits for a change of the ring that has moved this key, or lacks room to park the moved keys;
 * <li>the queue has no leader, a node is down and not yet declared so, or another fault has lasted within the last 8 s.
 * </ul>
 *
 * <p>After a tenant's message has crashed a consumer, all keys of that tenant wait for its next trial. The time then
 * stops for a second, but does not start again, so that an endless series of trials is a failure. It also stops while a
 * job that hangs may occupy the queue's only trial.
 *
 * <p><b>If a message has been ready for 33 s, the verdict is not {@code keeps_up}.</b> That is the 30 s after which it is
 * late, one review, and a second for the request that delays a key. The time starts again with a new leader, which does not
 * know when its messages arrived, and at the end of a delay that a worker has asked for. A stalled leader has time for
 * one review after it wakes. A queue that has just sent its last message may keep up for one tick.
 *
 * <p><b>A new leader does not say {@code keeps_up} about a message that it has inherited, before a consumer has finished one.</b>
 * That holds from the moment at which it has recovered its log. A worker that postpones a message or backs off has
 * finished that delivery. A leader that inherits a back-off knows the ages of that tenant's messages, which count from its end.
 * Without tenants, it knows the ages of all messages.
 *
 * <p>Both checks of the verdict begin only after the queue's {@code x-expected-wait} and a review. A moved key's messages
 * count from the end of their wait for its old queue. During that wait, the API replaces {@code keeps_up} with {@code ring_wait}.
 */
final class WaitInvariants {
    static final String LEAVES = "checks that a healthy key leaves";
    static final String LEAVES_AFTER_WAITING = "checks that a healthy key leaves, after 3 s";
    static final String STAYS = "checks that a key which has not moved leaves during a ring wait";
    static final String IS_REPORTED = "checks that a late message is reported";
    static final String BESIDE_BACK_OFF = "checks of an inherited backlog beside a back-off";
    static final String IS_INHERITED = "checks that an inherited backlog is reported";

    private static final long BOUND_MILLIS = 10_000;
    private static final long LONG_WAIT_MILLIS = 3_000;
    private static final long REPORT_MILLIS = WorkNodes.REVIEW_MILLIS + 1_000;
    private static final long LATE_MILLIS = 30_000 + REPORT_MILLIS;
    private static final long RATE_MILLIS = 1_000;
    private static final long CRASH_MILLIS = 1_000;

    /** A tenant may always have this many lines, if the whole queue may. */
    static final int LEAST_LINES = 5;

    /**
     * A leader, and since when and until when the story has seen it lead.
     *
     * @param inheritedMillis when the story last saw the previous leader, so that earlier jobs are inherited
     */
    private record Term(QueueLeader leader, long sinceMillis, long seenMillis, long inheritedMillis) {
        Term followedBy(QueueLeader next, long nowMillis) {
            return next == leader
                    ? new Term(leader, sinceMillis, nowMillis, inheritedMillis)
                    : new Term(next, nowMillis, nowMillis, seenMillis);
        }
    }

    private final WorkPlan plan;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final Map<String, Term> terms = new HashMap<>();
    private final Map<ClusteredNode, Long> stalledMillis = new HashMap<>();

    /** For each queue that has sent all its late jobs, when the story first saw that. */
    private final Map<String, Long> emptiedMillis = new HashMap<>();

    private final Map<String, Long> hashes = new HashMap<>();
    private final Map<String, Long> qualifiedHashes = new HashMap<>();
    private long nowMillis;

    WaitInvariants(WorkContext context, WorkClients clients) {
        this.plan = context.plan();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.clients = clients;
    }

    void check() {
        long passedMillis = cluster.nowMillis() - nowMillis;
        nowMillis = cluster.nowMillis();
        List<ClusteredNode> running = nodes.running().toList();
        running.stream().filter(ClusteredNode::isPaused).forEach(node -> stalledMillis.put(node, nowMillis));
        for (String name : RingOperator.QUEUES) {
            WaitingJobs waiting = jobs.waiting(name);
            if (!waiting.waitingKeys.isEmpty()) {
                check(name, waiting, running, passedMillis);
            }
        }
    }

    private void check(String name, WaitingJobs waiting, List<ClusteredNode> running, long passedMillis) {
        Led led = null;
        int leaders = 0;
        for (ClusteredNode node : running) {
            QueueRecord queue = record(node, name);
            if (queue == null || !keepsMessages(node.broker().vhost(), queue)) {
                waiting.clear();
                return;
            }
            QueueLeader leader = leaderOn(node, queue);
            if (leader != null && queue.isElastic()) {
                led = new Led(node, queue, leader, waiting);
                leaders++;
            }
        }
        if (leaders == 1) {
            led.noteRingWaits();
            led.checkLeaving(passedMillis);
            led.checkVerdict();
        } else {
            waiting.excuseAll();
        }
    }

    private static boolean keepsMessages(VirtualHost vhost, QueueRecord queue) {
        QueueSettings settings = queue.settings();
        return settings.messageTtlMillis().isEmpty()
                && (settings.maxLength().isEmpty() || settings.overflow() != QueueSettings.Overflow.DROP_HEAD)
                && vhost.retirements().of(queue) == null;
    }

    /** A queue at its only leader, during one check. */
    private final class Led {
        private final ClusteredNode node;
        private final QueueRecord queue;
        private final QueueLeader leader;
        private final WaitingJobs waiting;
        private final ElasticSettings settings;
        private final List<WorkClient> consumers;
        private final List<Job> unsettled;

        Led(ClusteredNode node, QueueRecord queue, QueueLeader leader, WaitingJobs waiting) {
            this.node = node;
            this.queue = queue;
            this.leader = leader;
            this.waiting = waiting;
            this.settings = Objects.requireNonNull(queue.settings().elastic());
            this.consumers = clients.consumersOf(queue.name()).toList();
            this.unsettled = consumers.stream().flatMap(WorkClient::unsettled).toList();
        }

        void noteRingWaits() {
            if (isAwaiting()) {
                Predicate<Job> awaits = awaitsRing();
                waiting.waitingKeys.stream()
                        .filter(key -> awaits.test(key.oldest()))
                        .forEach(key -> key.awaitedMillis = nowMillis);
            }
        }

        void checkLeaving(long passedMillis) {
            if (!isUndisturbed()
                    || isQueueHeld()
                    || waiting.waitingKeys.stream().noneMatch(this::isHealthy)) {
                waiting.excuseAll();
                return;
            }
            boolean hasRoom = hasRoom();
            List<String> holding = holdingKeys();
            Set<Integer> heldBuckets = holding.stream().map(this::bucketOf).collect(Collectors.toSet());
            Predicate<Job> isHeld =
                    awaitsRing().or(job -> heldBuckets.contains(bucketOf(job.key)) || isTenantHeld(job));
            Predicate<Job> isExcused = isHeld.or(lackOfLines(holding, isHeld));
            Predicate<Job> isHeldOrTried = isHeld.or(this::awaitsTrial);
            Predicate<Job> isSuspended = isHeldOrTried.or(lackOfLines(holding, isHeldOrTried));
            for (WaitingJobs.Key key : waiting.waitingKeys) {
                Job job = key.oldest();
                if (!isHealthy(key) || isExcused.test(job)) {
                    key.neglectedMillis = 0;
                } else if (hasRoom && !isSuspended.test(job)) {
                    key.neglectedMillis += passedMillis;
                    counts.add(key.neglectedMillis < LONG_WAIT_MILLIS ? LEAVES : LEAVES_AFTER_WAITING);
                    counts.add(STAYS, isAwaiting() ? 1 : 0);
                    if (key.neglectedMillis > BOUND_MILLIS) {
                        throw new AssertionError(
                                job + " stays in " + queue.name() + " although consumers have had room for "
                                        + key.neglectedMillis + " ms: " + consumers + ", " + leader.elasticFigures());
                    }
                }
            }
        }

        private boolean hasRoom() {
            return settings.balance().movesByLag()
                    ? consumers.stream().anyMatch(WorkClient::hasRoom)
                    : !consumers.isEmpty() && consumers.stream().allMatch(WorkClient::hasRoom);
        }

        private boolean isUndisturbed() {
            var down = broker(node).catalog().cluster().availability().down();
            return cluster.faults.isCalm()
                    && cluster.nodes().stream().allMatch(each -> each.hasBegun() || down.contains(each.id()));
        }

        private boolean isHealthy(WaitingJobs.Key key) {
            return key.unfinished == null
                    && !key.pause.mayLast(nowMillis)
                    && key.delayedUntilMillis <= nowMillis
                    && !clients.wouldFail(queue.name(), key.oldest());
        }

        private boolean isQueueHeld() {
            return waiting.pause.mayLast(nowMillis)
                    || isAt(queue.settings().limits(), unsettled.stream(), waiting::deliveredMillis);
        }

        private boolean isAwaiting() {
            return !node.broker().vhost().ringWaits().awaitedBy(queue.id()).isEmpty();
        }

        /** A test of whether a job may wait for its key's old queue, or because there is no room to park the keys that do. */
        private Predicate<Job> awaitsRing() {
            Predicate<String> moved = MovedKeys.awaitedBy(node.broker().vhost(), queue);
            Predicate<Job> hasMoved = job -> moved.test(Job.routingKeyOf(job.key, plan));
            long movedKeys = waiting.waitingKeys.stream()
                    .map(WaitingJobs.Key::oldest)
                    .filter(hasMoved)
                    .count();
            boolean holdsAll = isAwaiting()
                    && (plan.lacksKeyMemory() || movedKeys > plan.capacities().waitingKeys());
            return holdsAll ? job -> true : hasMoved;
        }

        private boolean isTenantHeld(Job job) {
            if (settings.tenants() == null) {
                return false;
            }
            String tenant = job.tenant();
            TenantRules rules = settings.tenants().rulesOf(tenant);
            return node.broker().nowMillis() < rules.pausedUntilMillis()
                    || isAt(
                            rules.limits(),
                            unsettled.stream().filter(held -> held.tenant().equals(tenant)),
                            () -> waiting.deliveredMillis(tenant));
        }

        private boolean awaitsTrial(Job job) {
            if (settings.tenants() == null) {
                return false;
            }
            String tenant = job.tenant();
            return waiting.hasCrashedConsumerSince(tenant, nowMillis - CRASH_MILLIS)
                    || (mayTrialHang() && waiting.hasCrashedConsumerSince(tenant, waiting.deliveredMillis(tenant)));
        }

        /** Whether a consumer holds a job that hangs, and nothing else. */
        private boolean mayTrialHang() {
            return consumers.stream()
                    .anyMatch(consumer -> consumer.unsettled().count() == 1
                            && consumer.unsettled().allMatch(job -> job.fate == Job.Fate.HANGING));
        }

        private boolean isAt(DeliveryLimits limits, Stream<Job> unacked, LongSupplier deliveredMillis) {
            return (limits.maxUnacked() != DeliveryLimits.UNLIMITED && unacked.count() >= limits.maxUnacked())
                    || (limits.rate() != null && nowMillis < deliveredMillis.getAsLong() + RATE_MILLIS);
        }

        /** The keys that keep the others of their buckets waiting. */
        private List<String> holdingKeys() {
            Stream<String> keys = unsettled.stream().map(held -> held.key);
            return (plan.lacksKeyMemory() ? Stream.concat(keys, waiting.parkedKeys(nowMillis)) : keys).toList();
        }

        /** A test of whether a job may wait for a line, because keys that cannot leave have taken all that it may use. */
        private Predicate<Job> lackOfLines(List<String> holding, Predicate<Job> isHeld) {
            Capacities limits = plan.capacities();
            if (settings.tenants() == null || limits.lines() == Capacities.DEFAULT.lines()) {
                return job -> false;
            }
            Stream<String> held = waiting.waitingKeys.stream()
                    .map(WaitingJobs.Key::oldest)
                    .filter(isHeld)
                    .map(job -> job.key);
            Map<String, Long> byTenant = Stream.concat(holding.stream(), held)
                    .distinct()
                    .collect(Collectors.groupingBy(Job::tenantOf, Collectors.counting()));
            boolean lacksCommonLines =
                    byTenant.size() >= limits.lines() && limits.tenantNumbers() < Capacities.DEFAULT.tenantNumbers();
            return job -> lacksCommonLines
                    || byTenant.getOrDefault(job.tenant(), 0L) >= Math.min(LEAST_LINES, limits.lines());
        }

        private int bucketOf(String key) {
            long hash = (settings.qualifiesKeys() ? qualifiedHashes : hashes)
                    .computeIfAbsent(
                            key, name -> MessageKeys.hash(Job.fullKeyOf(name, settings.qualifiesKeys(), plan)));
            return ElasticHash.bucket(hash, settings.buckets());
        }

        /**
         * Whether the queue has sent its last job within the last two ticks. The ledger counts a job as waiting until a
         * client has it, which takes that long through another node.
         */
        private boolean isJustEmptied() {
            if (leader.figures().ready() > 0 || leader.figures().unacknowledged() == 0) {
                return false;
            }
            return nowMillis - emptiedMillis.computeIfAbsent(queue.name(), name -> nowMillis)
                    < 2 * ReplicatedCluster.TICK_MILLIS;
        }

        /** The clients cannot know which deliveries are in flight, so the leader must have more ready messages than have a known age. */
        private void checkInherited(Term term) {
            QueueFigures figures = leader.figures();
            QueueCounters counters = figures.counters();
            StuckFigures stuck = leader.keys().figures();
            long finished = counters.acknowledged() + counters.deliveredNoAck() + counters.gotNoAck();
            List<String> backedOff = waiting.tenantsBackedOffSince(term.inheritedMillis);
            if (settings.tenants() == null && !backedOff.isEmpty()) {
                return;
            }
            long awaited = waiting.waitingKeys.stream()
                    .filter(key -> key.awaitedMillis >= term.sinceMillis)
                    .mapToLong(key -> key.ready.size())
                    .sum();
            long withKnownAge = counters.published()
                    + awaited
                    + backedOff.stream().mapToLong(jobs::publishesOf).sum();
            boolean hasInherited = figures.ready() - stuck.parkedMessages() > withKnownAge
                    && waiting.waitingKeys.stream()
                            .anyMatch(key -> key.sinceMillis() < term.inheritedMillis
                                    && (backedOff.isEmpty()
                                            || !backedOff.contains(key.oldest().tenant())));
            boolean hasMoved = finished > 0
                    || waiting.hasFinishedSince(term.inheritedMillis)
                    || waiting.hasDelaySince(term.inheritedMillis);
            if (hasInherited && !hasMoved) {
                counts.add(IS_INHERITED);
                counts.add(BESIDE_BACK_OFF, backedOff.isEmpty() ? 0 : 1);
                assertThat(Objects.requireNonNull(leader.elasticFigures())
                                .verdict()
                                .kind())
                        .as("the verdict on %s, whose new leader has finished no message: %s", queue.name(), figures)
                        .isNotEqualTo(Verdict.Kind.KEEPS_UP);
            }
        }

        void checkVerdict() {
            Term term = terms.compute(
                    queue.name(),
                    (name, last) -> last == null
                            ? new Term(leader, nowMillis, nowMillis, 0)
                            : last.followedBy(leader, nowMillis));
            long expectedMillis = queue.settings().expectedWaitMillis();
            boolean isAwake = nowMillis >= stalledMillis.getOrDefault(node, 0L) + REPORT_MILLIS;
            if (expectedMillis == 0 || (isAwake && nowMillis >= term.sinceMillis + expectedMillis + REPORT_MILLIS)) {
                checkInherited(term);
            }
            WaitingJobs.Key oldest =
                    Collections.min(waiting.waitingKeys, Comparator.comparingLong(WaitingJobs.Key::sinceMillis));
            long waitedMillis = nowMillis - Math.max(oldest.sinceMillis(), term.sinceMillis);
            if (waitedMillis < Math.max(LATE_MILLIS, expectedMillis + REPORT_MILLIS)) {
                emptiedMillis.remove(queue.name());
            } else if (isAwake && !isJustEmptied()) {
                ElasticFigures figures = Objects.requireNonNull(leader.elasticFigures());
                counts.add(IS_REPORTED);
                counts.add("late messages with the verdict "
                        + figures.verdict().kind().text());
                assertThat(figures.verdict().kind())
                        .as(
                                "the verdict on %s, in which %s has waited for %d ms",
                                queue.name(), oldest.oldest(), waitedMillis)
                        .isNotEqualTo(Verdict.Kind.KEEPS_UP);
            }
        }
    }
}
