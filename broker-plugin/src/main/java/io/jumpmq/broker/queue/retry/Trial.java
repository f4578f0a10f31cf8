package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.retry.Suspect.Tried;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a queue's trials, of which there is one at a time. It holds consumers back, so that one of them
 * has a {@link Suspect} and nothing else.
 *
 * <pre>
 * From       Event                                                      To
 * not ALONE  the suspect is offered to a busy consumer                  DRAINING
 * not ALONE  the suspect is offered to an idle consumer                 ALONE
 * DRAINING   the last of the held consumers has settled everything      READY
 * DRAINING   in a tenant's trial, any of them has                       IDLE
 * DRAINING   the time limit passes, and they have settled something     DRAINING
 * not IDLE   the time limit passes otherwise, or the suspect leaves     IDLE
 * ALONE      the consumer settles the suspect, or goes away             IDLE
 * </pre>
 */
final class Trial {
    private enum State {
        IDLE,
        /** Consumers get nothing until they have settled their deliveries. */
        DRAINING,
        /** A consumer has become idle, and the suspect is about to be offered again. Nobody is held back. */
        READY,
        /** One consumer has only the suspect, and gets nothing else. */
        ALONE
    }

    /**
     * What a trial is for.
     *
     * @param isForTenant whether any message of the tenant will do
     */
    record Subject(Suspect suspect, long position, @Nullable Tenant tenant, boolean isForTenant, long limitMillis) {}

    private final Consumer<QueueConsumer> resume;
    private final Suspects.Turns turns;
    private final SuspectTenants tenants;

    private State state = State.IDLE;

    /** Null exactly in the state IDLE. */
    private @Nullable Subject subject;

    /** The consumers that get nothing now; empty exactly in the states IDLE and READY. */
    private final List<QueueConsumer> held = new ArrayList<>(0);

    /** The number of their unsettled deliveries when the time limit last began. */
    private int unsettled;

    private long timeoutAtMillis = QueueEntry.NEVER;

    /** @param resume receives each consumer that is no longer held back */
    Trial(Consumer<QueueConsumer> resume, Suspects.Turns turns, SuspectTenants tenants) {
        this.resume = resume;
        this.turns = turns;
        this.tenants = tenants;
    }

    boolean isOf(@Nullable Suspect suspect) {
        return subject != null && subject.suspect.equals(suspect);
    }

    /** Whether another suspect may begin. It may if a pause, an outage or a limit keeps this one from its trial. */
    boolean isFree(long nowMillis) {
        Tenant tenant = subject == null ? null : subject.tenant;
        return state == State.IDLE || (state == State.READY && tenant != null && tenant.restraint(nowMillis) != null);
    }

    /** Whether this tenant's trial waits for an idle consumer. Any consumer will do. */
    boolean isDrainingFor(@Nullable Tenant tenant) {
        return state == State.DRAINING
                && subject != null
                && subject.isForTenant
                && Objects.equals(tenant, subject.tenant);
    }

    long timeoutAtMillis() {
        return timeoutAtMillis;
    }

    // Events.

    void offeredToBusy(Subject next, QueueConsumer consumer, long nowMillis) {
        hold(State.DRAINING, next, consumer, nowMillis);
    }

    /** The caller must deliver the suspect. */
    void offeredToIdle(Subject next, QueueConsumer consumer, long nowMillis) {
        letAllGo();
        next.suspect.beginTrial(consumer.delivered());
        hold(State.ALONE, next, consumer, nowMillis);
    }

    /** A delivery no longer occupies this consumer, however it was settled. */
    void settled(QueueConsumer consumer) {
        if (subject == null || consumer.unacknowledged() > 0 || !consumer.isHeldBack()) {
            return;
        } else if (state == State.ALONE || subject.isForTenant) {
            end();
        } else {
            held.remove(consumer);
            state = held.isEmpty() ? State.READY : State.DRAINING;
            letGo(consumer);
            turns.ready(subject.position);
        }
    }

    /** Applies the time limit. Returns whether it has passed without a consumer that would settle its other deliveries. */
    boolean timeOut(long nowMillis) {
        if (subject == null || nowMillis < timeoutAtMillis) {
            return false;
        } else if (state == State.DRAINING && unsettledOfHeld() < unsettled) {
            beginTimeLimit(subject, nowMillis);
            return false;
        }
        boolean wasDraining = state == State.DRAINING;
        if (state != State.READY) {
            subject.suspect.tried = wasDraining ? Tried.AMONG_OTHERS : Tried.TIMED_OUT;
            tenants.timedOut(subject.tenant);
        }
        end();
        return wasDraining;
    }

    void left(Suspect suspect) {
        if (isOf(suspect)) {
            end();
        }
    }

    void left(LongPredicate hasLeft) {
        if (subject != null && hasLeft.test(subject.position)) {
            end();
        }
    }

    /** A tenant is no longer suspected, so no consumer needs to become idle for it. */
    void acquitted(@Nullable Tenant tenant) {
        if (isDrainingFor(tenant)) {
            end();
        }
    }

    /** The queue stops or gives its consumers to another dispatcher, so none is resumed here. */
    void close() {
        becomeIdle();
        held.forEach(consumer -> consumer.setHeldBack(false));
        held.clear();
    }

    // Transitions.

    private void hold(State entered, Subject next, QueueConsumer consumer, long nowMillis) {
        state = entered;
        subject = next;
        consumer.setHeldBack(true);
        held.add(consumer);
        beginTimeLimit(next, nowMillis);
    }

    private void beginTimeLimit(Subject current, long nowMillis) {
        unsettled = unsettledOfHeld();
        timeoutAtMillis = nowMillis + current.limitMillis;
    }

    private int unsettledOfHeld() {
        return held.stream().mapToInt(QueueConsumer::unacknowledged).sum();
    }

    private void end() {
        List<QueueConsumer> freed = List.copyOf(held);
        becomeIdle();
        letAllGo();
        freed.stream().findFirst().ifPresent(turns::next);
        tenants.offerAll();
    }

    private void becomeIdle() {
        state = State.IDLE;
        subject = null;
        timeoutAtMillis = QueueEntry.NEVER;
    }

    private void letAllGo() {
        held.forEach(this::letGo);
        held.clear();
    }

    private void letGo(QueueConsumer consumer) {
        consumer.setHeldBack(false);
        resume.accept(consumer);
    }
}
