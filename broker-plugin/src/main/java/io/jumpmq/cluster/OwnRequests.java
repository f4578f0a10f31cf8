package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.value.AmqpException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The catalog requests that this node has proposed and whose results it does not know yet. Each is sent to the catalog
 * leader, and sent again under the same number if it may have been lost.
 */
final class OwnRequests {
    /** The size limit of all waiting requests together. Further requests are refused. */
    private static final long MAX_BYTES = 64 << 20;

    /** A request that was sent this long ago without a result may have been lost. */
    private static final long REPEAT_MILLIS = 2_000;

    /**
     * A large request takes long to evaluate on each node, so its timeouts grow by one second per this many bytes. That
     * is the size of about 500 queue declarations in a definitions import.
     */
    private static final int BYTES_PER_SECOND = 50_000;

    private static final class Waiting {
        final byte[] bytes;

        /**
         * The number of outcomes to expect if none is a failure: one per command if the commands are {@linkplain
         * Request#isSequence evaluated separately}, otherwise one. The outcomes have consecutive request numbers.
         */
        final int steps;

        final List<Outcome> outcomes = new ArrayList<>();
        final Consumer<List<Outcome>> answer;
        final long askedMillis;
        long handedMillis;

        /** Whether it was sent to any leader. */
        boolean isHanded;

        Waiting(byte[] bytes, int steps, Consumer<List<Outcome>> answer, long askedMillis) {
            this.bytes = bytes;
            this.steps = steps;
            this.answer = answer;
            this.askedMillis = askedMillis;
        }

        /** The time that is added to this request's timeouts because of its size. */
        long extraMillis() {
            return bytes.length * 1_000L / BYTES_PER_SECOND;
        }
    }

    private final Incarnation self;
    private final TreeMap<Long, Waiting> waiting = new TreeMap<>();

    /** All requests up to this number have been sent to the leader of term {@link #handedTerm}. */
    private long handedNumber;

    private int handedTerm;
    private long lastNumber;
    private long bytes;

    OwnRequests(Incarnation self) {
        this.self = self;
    }

    boolean isFull() {
        return bytes > MAX_BYTES;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /**
     * Adds a request.
     *
     * @param isSequence whether its commands are evaluated separately: see {@link Request}
     * @param answer receives its outcome or, if the commands are evaluated separately, the outcome of each up to the
     *     first that failed
     * @return the outcome if the request cannot enter the log; otherwise null
     */
    @Nullable Outcome add(CatalogLog.Batch batch, boolean isSequence, Consumer<List<Outcome>> answer, long nowMillis) {
        long number = lastNumber + 1;
        long floor = waiting.isEmpty() ? number : waiting.firstKey();
        byte[] encoded;
        try {
            encoded = new Request(self, number, floor, batch, isSequence).encode();
        } catch (AmqpException e) {
            return new Outcome.Refused(0, e); // The batch contains text that is not valid Unicode.
        }
        if (encoded.length > ClusterCatalogLog.MAX_REQUEST_BYTES) {
            return new Outcome.TooLarge(encoded.length, ClusterCatalogLog.MAX_REQUEST_BYTES);
        }
        int steps = isSequence ? batch.commands().size() : 1;
        lastNumber += steps;
        bytes += encoded.length;
        waiting.put(number, new Waiting(encoded, steps, answer, nowMillis));
        return null;
    }

    /** Sends the requests that the leader of this term has not been sent. */
    void hand(int term, long nowMillis, Consumer<List<byte[]>> leader) {
        long from = term == handedTerm ? handedNumber : 0;
        handedTerm = term;
        handedNumber = lastNumber;
        hand(waiting.tailMap(from, false).values(), nowMillis, leader);
    }

    /**
     * Notes that the lane to the leader has closed. The next {@link #hand} then resends all requests, without waiting
     * for their resend timeouts, which are long for large requests.
     */
    void laneLost() {
        handedNumber = 0;
    }

    /** Sends the requests again that may have been lost. */
    void repeat(long nowMillis, Consumer<List<byte[]>> leader) {
        List<Waiting> late = waiting.values().stream()
                .filter(one -> one.isHanded && nowMillis - one.handedMillis >= REPEAT_MILLIS + one.extraMillis())
                .toList();
        hand(late, nowMillis, leader);
    }

    private static void hand(Collection<Waiting> some, long nowMillis, Consumer<List<byte[]>> leader) {
        List<byte[]> due = new ArrayList<>();
        for (Waiting one : some) {
            one.isHanded = true;
            one.handedMillis = nowMillis;
            due.add(one.bytes);
        }
        if (!due.isEmpty()) {
            leader.accept(due);
        }
    }

    /**
     * Records the outcome for one request number. The proposer is answered after its request's last outcome, or the
     * first failure.
     */
    void answer(long number, Outcome outcome) {
        Long first = waiting.floorKey(number);
        Waiting one = first == null ? null : waiting.get(first);
        if (one == null || number != first + one.outcomes.size()) {
            return; // The outcome is already recorded, or the request has timed out.
        }
        one.outcomes.add(outcome);
        if (one.outcomes.size() == one.steps || !(outcome instanceof Outcome.Committed)) {
            waiting.remove(first);
            bytes -= one.bytes.length;
            one.answer.accept(one.outcomes);
        }
    }

    /** Answers the requests whose outcomes are recorded in the catalog, as after a snapshot. */
    void answerKnown(LongFunction<@Nullable Outcome> outcomes) {
        for (long first : List.copyOf(waiting.keySet())) {
            answerKnown(first, outcomes);
        }
    }

    /**
     * Records the known outcomes of one request, which has one per command if its commands are evaluated separately.
     */
    private void answerKnown(long first, LongFunction<@Nullable Outcome> outcomes) {
        for (Waiting one = waiting.get(first); one != null; one = waiting.get(first)) {
            long next = first + one.outcomes.size();
            Outcome outcome = outcomes.apply(next);
            if (outcome == null) {
                return;
            }
            answer(next, outcome);
        }
    }

    /**
     * Reports success for the unsent requests that would change nothing. Sent requests keep waiting, because they may
     * still be executed later, on a different state.
     */
    void succeed(Predicate<CatalogLog.Batch> isDone) {
        for (long first : withNobody()) {
            List<Request> steps = Request.decode(Objects.requireNonNull(waiting.get(first)).bytes)
                    .steps();
            answerKnown(
                    first,
                    number -> isDone.test(steps.get((int) (number - first)).batch())
                            ? new Outcome.Committed(List.of())
                            : null);
        }
    }

    /** Refuses all unsent requests, which are certain to have no effect. */
    void refuse(Outcome outcome) {
        for (long first : withNobody()) {
            answerKnown(first, next -> outcome);
        }
    }

    private List<Long> withNobody() {
        return waiting.entrySet().stream()
                .filter(one -> !one.getValue().isHanded)
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Times out the requests that were made before the given time, with the given outcome. A large request has a longer
     * timeout.
     */
    void giveUp(long beforeMillis, Outcome outcome) {
        for (long first : List.copyOf(waiting.keySet())) {
            Waiting one = Objects.requireNonNull(waiting.get(first));
            if (one.askedMillis + one.extraMillis() < beforeMillis) {
                while (one.outcomes.size() < one.steps - 1) {
                    one.outcomes.add(outcome);
                }
                answer(first + one.outcomes.size(), outcome);
            }
        }
    }
}
