package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ElasticModel.require;

import io.jumpmq.broker.queue.ElasticModel.Item;
import io.jumpmq.broker.queue.ElasticModel.Unsettled;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.simulation.EventCounts;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The part of {@link ElasticModel} that knows what a departure costs. A message that was unsettled at two departures is
 * a <i>suspect</i>, and a delivery of it after which the queue holds the consumer back is a <i>trial</i>. The queue
 * chooses the time and order of trials; this model checks its promises:
 *
 * <ul>
 * <li>Only a suspect gets a trial, or a message of a tenant that has failed one and has had no acknowledgement since.
 * <li>No departure is a message's failure before its trial.
 * <li>At most one trial runs at a time, and its consumer has no other delivery.
 * <li>A suspect goes without a trial only after the search has found a cause, or has had five seconds.
 * <li>A consumer is held back only for its trial, or to settle its deliveries while a suspect waits.
 * <li>Every wait ends, even if consumers settle nothing.
 * </ul>
 */
final class TrialModel {
    private static final int DEPARTURES_OF_SUSPECT = 2;

    /** The time limits after two, three, four and five departures. */
    private static final long[] LIMIT_MILLIS = {5_000, 20_000, 80_000, 300_000};

    private static final int MAX_DEPARTURES = 5;

    /** For this long, a message that has failed a trial may let its tenant's other keys go first. */
    private static final long YIELD_MILLIS = 5_000;

    /** What is known of a message that was unsettled at a departure. */
    private static final class History {
        int departures;
        long returnedMillis;
        boolean hasFailed;
        int repeats;

        /** How many messages the consumers of its last two trials had finished before. */
        int share;

        int earlierShare;

        /** Whether its current delivery began as a trial. */
        boolean isTried;

        /** The consumer of its latest trial, until that has acknowledged a later delivery. */
        QueueConsumer worker;

        /** Whether its tenant may have given its latest trial a longer time limit. */
        boolean mayHaveLongerLimit;

        boolean isSuspect() {
            return departures >= DEPARTURES_OF_SUSPECT;
        }

        long limitMillis() {
            return LIMIT_MILLIS[departures - DEPARTURES_OF_SUSPECT];
        }

        boolean isOlderThanShortestLimit(long nowMillis) {
            return isSuspect() && nowMillis >= returnedMillis + LIMIT_MILLIS[0];
        }
    }

    private record Trial(Item item, QueueConsumer consumer, long untilMillis) {}

    private final Map<Item, History> histories = new HashMap<>();
    private final NumberedKeys keys;
    private final EventCounts counts;

    /** The trial that is running; null if there is none. */
    private Trial trial;

    private boolean maySearchHaveEnded;

    boolean hasTenants;

    /** The tenants that may be suspected, each with its keys that have failed a trial since its last acknowledgement. */
    private final Map<Integer, Set<Integer>> suspectedTenants = new HashMap<>();

    TrialModel(NumberedKeys keys, EventCounts counts) {
        this.keys = keys;
        this.counts = counts;
    }

    boolean isSuspect(Item item) {
        return histories.containsKey(item) && histories.get(item).isSuspect();
    }

    /** How long the queue may set a message aside. It yields a trial only once two keys of its tenant have failed one. */
    long maxSetAsideMillis(Item item) {
        if (!isSuspect(item)) {
            return 0;
        }
        Set<Integer> failedKeys = suspectedTenants.getOrDefault(keys.tenantOf(item.key), Set.of());
        return histories.get(item).hasFailed && failedKeys.size() >= 2 ? YIELD_MILLIS : RetryModel.SET_ASIDE_MILLIS;
    }

    /** Whether all messages of this key's tenant may be waiting for trials. */
    boolean maySuspectTenantOf(int key) {
        return suspectedTenants.containsKey(keys.tenantOf(key));
    }

    void advance(long nowMillis) {
        if (trial != null && trial.untilMillis <= nowMillis) {
            trial = null;
            counts.add("trials that time out");
        }
        maySearchHaveEnded |= !suspectedTenants.isEmpty();
        maySearchHaveEnded |= histories.values().stream().anyMatch(one -> one.isOlderThanShortestLimit(nowMillis));
    }

    /**
     * Checks a delivery to a consumer that has this many other unsettled deliveries.
     *
     * @param isTrial whether the queue held the consumer back when it delivered the message
     */
    void delivered(QueueConsumer consumer, Item item, boolean isTrial, long others, long nowMillis) {
        require(trial == null || trial.consumer != consumer, "11: a delivery during the trial", item.position);
        counts.add("deliveries beside a trial", trial == null ? 0 : 1);
        History history = histories.get(item);
        if (isTrial) {
            if (maySuspectTenantOf(item.key)) {
                history = histories.computeIfAbsent(item, unused -> new History());
                history.departures = Math.max(history.departures, DEPARTURES_OF_SUSPECT);
                counts.add("trials of suspected tenants");
            }
            require(isSuspect(item), "11: a trial of a message that is no suspect", item.position);
            require(trial == null, "11: a second trial", item.position);
            require(others == 0, "11: a trial among other deliveries", item.position);
            history.isTried = true;
            history.worker = consumer;
            history.mayHaveLongerLimit = maySuspectTenantOf(item.key);
            history.earlierShare = history.share;
            history.share = consumer.delivered() - 1;
            trial = new Trial(item, consumer, nowMillis + history.limitMillis());
            counts.add("trials");
        } else if (isSuspect(item) && !consumer.noAck()) {
            require(
                    history.isOlderThanShortestLimit(nowMillis) || (maySearchHaveEnded && !history.hasFailed),
                    "11: a suspect without its trial",
                    item.position);
            counts.add("suspects after the search");
        }
    }

    /**
     * Whether the model knows the cost of a departure. It does not for a message that has reached the most departures
     * and was not tried alone: that fails only if the queue had waited in vain to try this very message. Nor does
     * it for a trial that may or may not have run out of time.
     */
    boolean predictsDeparture(Unsettled one) {
        History history = histories.get(one.item());
        if (history != null && history.isTried && history.mayHaveLongerLimit) {
            return trial != null && trial.item == one.item();
        }
        return history == null || history.departures < MAX_DEPARTURES || history.isTried || isFetched(one);
    }

    /** The queue cannot try a delivery that occupies no consumer. */
    private static boolean isFetched(Unsettled one) {
        return one.consumer() == null || one.item().isDeferred;
    }

    /**
     * Ends a delivery, and returns whether that is a departure which counts as the message's failure.
     *
     * @param isOnly whether no other delivery is settled together with it
     * @param isLastAttempt whether a failure would exceed the delivery limit
     */
    boolean settled(Unsettled one, Settlement how, boolean isOnly, boolean isLastAttempt, long nowMillis) {
        Item item = one.item();
        boolean wasAlone = trial != null && trial.item == item;
        trial = wasAlone ? null : trial;
        if (how == Settlement.ACK && !isFetched(one)) {
            suspectedTenants.remove(keys.tenantOf(item.key));
        }
        if (how == Settlement.ACK) {
            histories.values().forEach(other -> other.worker = other.worker == one.consumer() ? null : other.worker);
        }
        if (how == Settlement.DEFER) {
            return false;
        } else if (how == Settlement.DEPARTURE) {
            histories.putIfAbsent(item, new History());
        } else if (how != Settlement.RELEASE) {
            histories.remove(item);
        }
        History history = histories.get(item);
        if (history == null) {
            return false;
        }
        boolean wasTried = history.isTried || (history.isSuspect() && isFetched(one));
        boolean isPassed = history.isTried && history.worker == null && !isFetched(one);
        history.isTried = false;
        history.returnedMillis = nowMillis;
        if (how == Settlement.RELEASE) {
            return false;
        } else if (wasAlone || (wasTried && ((isOnly && !isPassed) || history.departures == MAX_DEPARTURES))) {
            history.hasFailed = true;
            maySearchHaveEnded = true;
            counts.add("failed trials");
            if (hasTenants) {
                suspectedTenants
                        .computeIfAbsent(keys.tenantOf(item.key), unused -> new HashSet<>())
                        .add(item.key);
            }
            int allowed = history.share == history.earlierShare ? 16 : isLastAttempt ? 2 : 1;
            boolean isRepeated = wasAlone && history.share > 0 && history.repeats < allowed;
            history.repeats += isRepeated ? 1 : 0;
            return !isRepeated;
        }
        history.departures = Math.min(MAX_DEPARTURES, history.departures + 1);
        maySearchHaveEnded &= !history.isSuspect();
        return false;
    }

    void left(Item item) {
        histories.remove(item);
    }

    /** Forgets everything, as a new leader does. */
    void restart() {
        histories.clear();
        suspectedTenants.clear();
        trial = null;
    }

    /** Checks between calls that the queue holds back exactly the consumers that it has a reason for. */
    void checkHeldBack(List<QueueConsumer> consumers, List<Item> ready) {
        require(trial == null || trial.consumer.isHeldBack(), "11: the trial has ended early", trial);
        for (QueueConsumer consumer : consumers) {
            if (consumer.isHeldBack() && (trial == null || trial.consumer != consumer)) {
                require(
                        trial == null
                                && consumer.unacknowledged() > 0
                                && (ready.stream().anyMatch(this::isSuspect) || mayTryTenant()),
                        "11: held back for nothing",
                        consumer);
                counts.add("consumers that prepare for a trial");
            }
        }
    }

    /** Whether a tenant may be in a trial, or waiting for one. */
    boolean mayTryTenant() {
        return !suspectedTenants.isEmpty()
                || histories.values().stream().anyMatch(history -> history.isTried && history.mayHaveLongerLimit);
    }

    /** The time after which nothing waits for a trial, even if no consumer settles anything. */
    long longestWaitMillis() {
        long ofTenants = mayTryTenant() ? (1 + suspectedTenants.size()) * LIMIT_MILLIS[LIMIT_MILLIS.length - 1] : 0;
        return ofTenants
                + histories.values().stream()
                        .filter(History::isSuspect)
                        .mapToLong(history -> 2 * (history.limitMillis() + RetryModel.SET_ASIDE_MILLIS))
                        .sum();
    }
}
