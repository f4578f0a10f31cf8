package io.jumpmq.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A reference model of a queue: the rules of docs/reference/queues.md on plain lists. It has no disk, no memory limit and no
 * threads, because none of them may change what clients see.
 */
final class NaiveQueue {
    private static final int URGENT_PRIORITY = 5;
    private static final Comparator<Message> OLDEST_FIRST = Comparator.comparingInt(message -> message.id);

    /** A message. Ids ascend in the order of publishing. */
    static final class Message {
        final int id;
        final int bytes;
        final int priority;
        final boolean persistent;
        final long ttlMillis;
        long expiresAtMillis;
        int failures;
        boolean delivered;

        /** Whether it survived a crash, so that the broker cannot know whether it was delivered. */
        boolean recovered;

        /**
         * Whether it was unsettled at a departure in a queue with delayed retry, and no consumer has requeued it since.
         * That costs nothing, but a second departure would lead to a trial.
         */
        boolean hasSeenDeparture;

        private boolean requeued;
        private @Nullable Consumer holder;

        Message(int id, int bytes, int priority, boolean persistent, long ttlMillis) {
            this.id = id;
            this.bytes = bytes;
            this.priority = priority;
            this.persistent = persistent;
            this.ttlMillis = ttlMillis;
        }

        String name() {
            return "m" + id;
        }

        @Override
        public String toString() {
            return name() + "/p" + priority + (persistent ? "" : "/transient") + (requeued ? "/requeued" : "");
        }
    }

    /** A consumer. A prefetch of 0 is unlimited. */
    record Consumer(String tag, int prefetch, boolean noAck, int priority) {}

    record DeadLetter(Message message, String reason) {}

    /**
     * Thrown where the model cannot predict the broker. That is so when a quorum queue is over its length limit while
     * the oldest message of one priority has expired: the rules do not say which is dropped first. It is also so after
     * a message's {@linkplain Message#hasSeenDeparture second departure}, which {@link CrashLoop} covers.
     */
    static final class UnspecifiedException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** Receives each delivery to a consumer. */
    interface Deliveries {
        /** Returns the candidate that received the message. */
        Consumer deliver(Message message, List<Consumer> candidates);
    }

    private final Deliveries deliveries;
    private final List<Message> ready = new ArrayList<>();
    private final List<Message> unacknowledged = new ArrayList<>();
    private final List<Consumer> consumers = new ArrayList<>();

    /** At-least-once dead letters that have no route yet. */
    private final List<DeadLetter> pending = new ArrayList<>();

    /** The content of the queue behind the dead-letter exchange. */
    private final List<DeadLetter> deadLetters = new ArrayList<>();

    /** The cancelled single active consumers. Their successor waits for their unsettled deliveries. */
    private final List<Consumer> cancelled = new ArrayList<>();

    private QueueRules rules;
    private @Nullable Consumer active;
    private boolean hasDeadLetterRoute = true;
    private long nowMillis;

    /**
     * How many messages a quorum queue has handed out for the first time since its leader started. It decides which
     * priority goes next.
     */
    private int turns;

    NaiveQueue(QueueRules rules, Deliveries deliveries) {
        this.rules = rules;
        this.deliveries = deliveries;
    }

    /** Publishes a message, and returns whether it is confirmed. */
    boolean publish(Message message) {
        message.expiresAtMillis = nowMillis + Math.min(message.ttlMillis, rules.ttlMillis());
        List<Message> all = new ArrayList<>(ready);
        pending.forEach(letter -> all.add(letter.message));
        all.add(message);
        if (!rules.dropsHead() && exceedsLimit(all)) {
            if (rules.overflow().equals("reject-publish-dlx")) {
                die(message, "maxlen");
            }
            return false;
        }
        if (ready.isEmpty() && !candidates().isEmpty()) {
            deliver(message);
        } else {
            ready.add(message);
            proceed();
        }
        return true;
    }

    Optional<Message> get(boolean noAck) {
        if (ready.isEmpty()) {
            return Optional.empty();
        }
        Message message = take();
        if (!noAck) {
            unacknowledged.add(message);
        }
        proceed();
        return Optional.of(message);
    }

    void acknowledge(List<Message> messages) {
        messages.forEach(this::release);
        proceed();
    }

    void reject(List<Message> messages) {
        for (Message message : messages.stream().sorted(OLDEST_FIRST).toList()) {
            release(message);
            die(message, "rejected");
            proceed();
        }
    }

    void requeue(List<Message> messages) {
        for (Message message : messages) {
            if (isDeparting(message)) {
                noteDeparture(message);
            } else {
                message.hasSeenDeparture = false;
            }
        }
        restore(messages, message -> !message.hasSeenDeparture);
    }

    private void restore(List<Message> messages, Predicate<Message> hasFailed) {
        for (Message message : messages) {
            release(message);
            if (hasFailed.test(message) && ++message.failures > rules.deliveryLimit()) {
                die(message, "delivery_limit");
            } else {
                message.requeued = true;
                ready.add(message);
            }
        }
        proceed();
    }

    int purge() {
        int purged = ready.size() + pending.size();
        ready.clear();
        pending.clear();
        return purged;
    }

    void consume(Consumer consumer) {
        consumers.add(consumer);
        proceed();
    }

    void cancel(Consumer consumer) {
        if (consumer.equals(active)) {
            cancelled.add(consumer);
        }
        closeChannel(consumer, List.of(), false);
    }

    /** Whether requeueing this message is part of a departure, because its consumer was cancelled. */
    boolean isDeparting(Message message) {
        return rules.hasRetry() && message.holder != null && !consumers.contains(message.holder);
    }

    private static void noteDeparture(Message message) {
        if (message.hasSeenDeparture) {
            throw new UnspecifiedException();
        }
        message.hasSeenDeparture = true;
    }

    /**
     * Removes a consumer and requeues its messages in one step.
     *
     * @param isDeparture whether the client goes away, and is not interrupted by the broker
     */
    void closeChannel(@Nullable Consumer consumer, List<Message> held, boolean isDeparture) {
        if (isDeparture && rules.hasRetry()) {
            held.forEach(NaiveQueue::noteDeparture);
        }
        consumers.remove(consumer);
        if (!consumers.contains(active)) {
            active = null;
        }
        restore(held, message -> isDeparture && !rules.hasRetry());
    }

    void follow(QueueRules newRules) {
        rules = newRules;
        proceed();
    }

    void routeDeadLetters(boolean hasRoute) {
        hasDeadLetterRoute = hasRoute;
        if (hasRoute) {
            deadLetters.addAll(pending);
            pending.clear();
        }
    }

    /** Notes that this many of the latest dead letters wait for their target. Those leave oldest first. */
    void holdBackDeadLetters(int count) {
        if (hasDeadLetterRoute) {
            deadLetters
                    .subList(deadLetters.size() - count, deadLetters.size())
                    .sort(Comparator.comparing(DeadLetter::message, OLDEST_FIRST));
        }
    }

    List<DeadLetter> takeDeadLetters() {
        List<DeadLetter> taken = List.copyOf(deadLetters);
        deadLetters.clear();
        return taken;
    }

    void advance(long millis) {
        nowMillis += millis;
        proceed();
    }

    void restart(boolean crashed, long downtimeMillis) {
        ready.addAll(unacknowledged);
        unacknowledged.clear();
        ready.removeIf(message -> !message.persistent && !rules.quorum());
        deadLetters.removeIf(letter -> !letter.message.persistent);
        // After a restart, only a failure count shows that a high-priority message was delivered. If one was delivered
        // without failing, the broker flags older messages as redelivered too.
        boolean marksTooMany = rules.quorum()
                && ready.stream().anyMatch(message -> rank(message) == 1 && message.delivered && message.failures == 0);
        for (Message message : ready) {
            message.holder = null;
            message.requeued = false;
            message.recovered |= crashed || marksTooMany;
        }
        forgetDepartures();
        consumers.clear();
        cancelled.clear();
        active = null;
        turns = 0;
        advance(downtimeMillis);
    }

    /**
     * Models a leader transfer. The new leader knows that a ready message was requeued only if a later message of the
     * same priority is unsettled. In a queue with priorities, it may flag too many messages as redelivered.
     */
    void handOver() {
        for (Message message : ready) {
            message.requeued =
                    unacknowledged.stream().anyMatch(held -> rank(held) == rank(message) && held.id > message.id);
            message.recovered |= rules.quorum() || rules.maxPriority() > 0;
        }
        forgetDepartures();
        turns = 0;
        proceed();
    }

    private void forgetDepartures() {
        ready.forEach(message -> message.hasSeenDeparture = false);
        unacknowledged.forEach(message -> message.hasSeenDeparture = false);
    }

    List<Message> readyMessages() {
        return List.copyOf(ready);
    }

    /** Whether the rules explain that a message which was ready has left the queue unprocessed by now. */
    boolean mayHaveDied(Message message) {
        return message.expiresAtMillis <= nowMillis || message.failures > rules.deliveryLimit();
    }

    int ready() {
        return ready.size();
    }

    long maxLength() {
        return rules.maxLength();
    }

    int pendingDeadLetters() {
        return pending.size();
    }

    /** The counts and sizes that an operator sees. */
    List<Long> statistics() {
        return List.of((long) ready.size(), bytes(ready), (long) unacknowledged.size(), bytes(unacknowledged), (long)
                consumers.size());
    }

    /** A message's effective priority. Messages of one rank stay in order. */
    int rank(Message message) {
        return rules.quorum()
                ? (message.priority >= URGENT_PRIORITY ? 1 : 0)
                : Math.min(message.priority, rules.maxPriority());
    }

    /** Drops what exceeds a limit or has expired, and delivers all that consumers can take. */
    private void proceed() {
        while (rules.dropsHead() && exceedsLimit(ready)) {
            if (rules.quorum()
                    && expiredHead().isPresent()
                    && ready.stream().map(this::rank).distinct().count() > 1) {
                throw new UnspecifiedException();
            }
            die(take(), "maxlen");
        }
        expire();
        while (!candidates().isEmpty() && !ready.isEmpty()) {
            deliver(take());
            expire();
        }
    }

    private boolean exceedsLimit(List<Message> messages) {
        return messages.size() > rules.maxLength() || bytes(messages) > rules.maxBytes();
    }

    private static long bytes(List<Message> messages) {
        return messages.stream().mapToLong(message -> message.bytes).sum();
    }

    /** Expires messages at the head. A quorum queue has one head for each rank. */
    private void expire() {
        for (Optional<Message> due = expiredHead(); due.isPresent(); due = expiredHead()) {
            ready.remove(due.get());
            die(due.get(), "expired");
        }
    }

    private Optional<Message> expiredHead() {
        Predicate<Message> expired = message -> message.expiresAtMillis <= nowMillis;
        return rules.quorum()
                ? oldest(message -> rank(message) == 0)
                        .filter(expired)
                        .or(() -> oldest(message -> rank(message) == 1).filter(expired))
                : highest().filter(expired);
    }

    private Optional<Message> oldest(Predicate<Message> among) {
        return ready.stream().filter(among).min(OLDEST_FIRST);
    }

    private Optional<Message> highest() {
        return ready.stream()
                .min(Comparator.<Message>comparingInt(message -> -rank(message)).thenComparing(OLDEST_FIRST));
    }

    private Message take() {
        Message next =
                (rules.quorum() ? oldest(message -> message.requeued).or(this::nextTurn) : highest()).orElseThrow();
        ready.remove(next);
        return next;
    }

    /** The next message of a quorum queue: two of three are high-priority ones, and the third is the oldest. */
    private Optional<Message> nextTurn() {
        return ++turns % 3 == 0 ? oldest(message -> true) : highest();
    }

    private List<Consumer> candidates() {
        if (!rules.singleActiveConsumer()) {
            return consumers.stream().filter(this::hasCapacity).toList();
        }
        Consumer best = consumers.stream()
                .min(Comparator.comparingInt(consumer -> -consumer.priority))
                .orElse(null);
        if (best == null) {
            return List.of();
        }
        if (active == null || (outranks(best, active) && heldBy(active) == 0)) {
            active = best;
        }
        boolean waits = outranks(best, active) || cancelled.stream().anyMatch(left -> heldBy(left) > 0);
        return waits || !hasCapacity(active) ? List.of() : List.of(active);
    }

    private boolean outranks(Consumer challenger, Consumer incumbent) {
        return rules.quorum() && challenger.priority > incumbent.priority;
    }

    private boolean hasCapacity(Consumer consumer) {
        return consumer.prefetch == 0 || heldBy(consumer) < consumer.prefetch;
    }

    private long heldBy(Consumer consumer) {
        return unacknowledged.stream()
                .filter(message -> consumer.equals(message.holder))
                .count();
    }

    private void deliver(Message message) {
        Consumer consumer = deliveries.deliver(message, candidates());
        if (!consumer.noAck) {
            message.holder = consumer;
            unacknowledged.add(message);
        }
    }

    private void release(Message message) {
        unacknowledged.remove(message);
        message.holder = null;
    }

    private void die(Message message, String reason) {
        if (hasDeadLetterRoute && !rules.deadLetters().equals("none")) {
            deadLetters.add(new DeadLetter(message, reason));
        } else if (rules.atLeastOnce()) {
            pending.add(new DeadLetter(message, reason));
        }
    }

    @Override
    public String toString() {
        return "ready " + ready + ", unacknowledged " + unacknowledged + ", consumers " + consumers;
    }
}
