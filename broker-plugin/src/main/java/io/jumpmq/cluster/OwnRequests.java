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

/** What this node has asked for and has not been answered: handed to whoever leads, and again under the same number when it may have been lost. */
final class OwnRequests {
    /** So much of them is kept; who asks for more is refused. */
    private static final long MAX_BYTES = 64 << 20;

    /** What has been handed over so long ago without an effect may be lost. */
    private static final long REPEAT_MILLIS = 2_000;

    /** Each node takes its time to decide what is large: so many bytes, some 500 queues of an import, are given a second more. */
    private static final int BYTES_PER_SECOND = 50_000;

    private static final class Waiting {
        final byte[] bytes;

        /** How many outcomes there will be, unless one is a failure: for its number, and for those that follow. */
        final int steps;

        final List<Outcome> outcomes = new ArrayList<>();
        final Consumer<List<Outcome>> answer;
        final long askedMillis;
        long handedMillis;

        /** Whether anybody may have it. */
        boolean isHanded;

        Waiting(byte[] bytes, int steps, Consumer<List<Outcome>> answer, long askedMillis) {
            this.bytes = bytes;
            this.steps = steps;
            this.answer = answer;
            this.askedMillis = askedMillis;
        }

        /** How long it may take more than others. */
        long extraMillis() {
            return bytes.length * 1_000L / BYTES_PER_SECOND;
        }
    }

    private final Incarnation self;
    private final TreeMap<Long, Waiting> waiting = new TreeMap<>();

    /** Up to here the leader of this term has been given all. */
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
     * One more.
     *
     * @param isSequence see {@link Request}
     * @param answer told what became of its steps, up to the first that failed
     * @return what it comes to if no log takes it; else null
     */
    @Nullable Outcome add(CatalogLog.Batch batch, boolean isSequence, Consumer<List<Outcome>> answer, long nowMillis) {
        long number = lastNumber + 1;
        long floor = waiting.isEmpty() ? number : waiting.firstKey();
        byte[] encoded;
        try {
            encoded = new Request(self, number, floor, batch, isSequence).encode();
        } catch (AmqpException e) {
            return new Outcome.Refused(0, e); // A text that no node could read.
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

    /** Hands over what the leader of this term has not been given. */
    void hand(int term, long nowMillis, Consumer<List<byte[]>> leader) {
        long from = term == handedTerm ? handedNumber : 0;
        handedTerm = term;
        handedNumber = lastNumber;
        hand(waiting.tailMap(from, false).values(), nowMillis, leader);
    }

    /** Hands over again what may have been lost. */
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

    /** Takes down what a step has come to; whoever asked is told when it was the last one. */
    void answer(long number, Outcome outcome) {
        Long first = waiting.floorKey(number);
        Waiting one = first == null ? null : waiting.get(first);
        if (one == null || number != first + one.outcomes.size()) {
            return; // It is known, and decided again.
        }
        one.outcomes.add(outcome);
        if (one.outcomes.size() == one.steps || !(outcome instanceof Outcome.Committed)) {
            waiting.remove(first);
            bytes -= one.bytes.length;
            one.answer.accept(one.outcomes);
        }
    }

    /** Answers those whose outcome is known otherwise. */
    void answerKnown(LongFunction<@Nullable Outcome> outcomes) {
        for (long first : List.copyOf(waiting.keySet())) {
            answerKnown(first, outcomes);
        }
    }

    /** One request, as many of its steps as are known. */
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

    /** Answers those of all that nobody has for which there is nothing to do. Others may be done later, when something else is there. */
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

    /** Answers all that nobody has: nothing will come of it. */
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

    /** Answers all that was asked before a time, or longer ago if it is large: nobody knows what will come of any of its steps. */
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
