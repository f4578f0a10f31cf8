package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import io.jumpmq.metrics.QueueEvent;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Triggers the {@link LagMeter}'s measurements of an elastic queue (<i>rounds</i>). After each, it updates the {@link
 * Verdict} on whether the queue keeps up, and may move buckets. With {@link Balance#AUTO}, the queue's timer ends a
 * round each second while there are messages and several members. Otherwise no buckets move, and {@link #review} ends a
 * round every few seconds.
 */
public final class LagControl {
    final LagMeter meter;
    private final Buckets buckets;
    private final ElasticMembers members;
    private final ArrivalTimes arrivals;
    private final VerdictEvents events;

    /** The verdict of the last round. */
    private Verdict measured = Verdict.IDLE;

    private volatile Verdict verdict = Verdict.IDLE;

    LagControl(Buckets buckets, ElasticMembers members, ArrivalTimes arrivals, Consumer<QueueEvent> events) {
        this.meter = new LagMeter(buckets, members, arrivals);
        this.buckets = buckets;
        this.members = members;
        this.arrivals = arrivals;
        this.events = new VerdictEvents(events);
    }

    /** The verdict of the last {@link #refresh}, without regard to stuck keys. Any thread may call it. */
    Verdict verdict() {
        return verdict;
    }

    /** Updates the verdict with the states that need no measurement. */
    void refresh(long nowMillis) {
        long oldest = buckets.firstPosition();
        if (oldest != PositionLine.NONE && members.present().stream().allMatch(member -> member.active == null)) {
            int needed = Math.max(measured.neededConsumers(), buckets.byAge.isEmpty() ? 0 : 1);
            verdict = Verdict.forWholeQueue(Kind.NO_CONSUMERS, needed, arrivals.age(oldest, nowMillis));
        } else {
            verdict = measured;
        }
    }

    /** The next time at which {@link #balance} has work. */
    long nextDeadline(UnackedMessages unacked) {
        return mayMove() ? meter.roundEndMillis(unacked) : QueueEntry.NEVER;
    }

    /** Moves buckets if a round is due. {@link ElasticMembers#review} must have been called first. */
    void balance(UnackedMessages unacked, long nowMillis) {
        if (nextDeadline(unacked) <= nowMillis) {
            LagMeter.Round round = endRound(unacked, nowMillis);
            members.roster.move(
                    LagBalancer.moves(round, members.roster.assignment(), nowMillis),
                    round.members().stream()
                            .filter(lag -> lag.isStalled)
                            .map(lag -> lag.member.id)
                            .collect(Collectors.toUnmodifiableSet()));
            members.review(nowMillis);
        }
    }

    /** Ends a round, unless the queue's timer does that, and updates the verdict. To be called every few seconds. */
    public void review(UnackedMessages unacked, long nowMillis) {
        if (!mayMove() && meter.roundEndMillis(unacked) <= nowMillis) {
            endRound(unacked, nowMillis);
        }
        refresh(nowMillis);
        events.review(verdict, nowMillis);
    }

    private boolean mayMove() {
        return members.roster.balance() == Balance.AUTO && members.present().size() > 1;
    }

    private LagMeter.Round endRound(UnackedMessages unacked, long nowMillis) {
        LagMeter.Round round = meter.endRound(unacked, nowMillis);
        measured = Diagnosis.of(round, members.roster.balance());
        refresh(nowMillis);
        return round;
    }
}
