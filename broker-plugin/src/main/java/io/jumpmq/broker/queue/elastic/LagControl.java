package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.Verdict;
import java.util.stream.Collectors;

/**
 * Triggers the {@link LagMeter}'s measurements of an elastic queue (<i>rounds</i>). After each, it updates the {@link
 * Verdict} on whether the queue keeps up, and may move buckets. With {@link Balance#AUTO}, the queue's timer ends a
 * round each second while there are messages and several members. Otherwise no buckets move, and {@link #review} ends a
 * round every few seconds.
 */
public final class LagControl {
    final LagMeter meter;
    private final ElasticMembers members;
    private volatile Verdict verdict = Verdict.IDLE;

    LagControl(Buckets buckets, ElasticMembers members, ArrivalTimes arrivals) {
        this.meter = new LagMeter(buckets, members, arrivals);
        this.members = members;
    }

    /** The verdict of the last round, without regard to stuck keys. Any thread may call it. */
    Verdict verdict() {
        return verdict;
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

    /** Updates the verdict, unless the queue's timer does that. To be called every few seconds. */
    public void review(UnackedMessages unacked, long nowMillis) {
        if (!mayMove() && meter.roundEndMillis(unacked) <= nowMillis) {
            endRound(unacked, nowMillis);
        }
    }

    private boolean mayMove() {
        return members.roster.balance() == Balance.AUTO && members.present().size() > 1;
    }

    private LagMeter.Round endRound(UnackedMessages unacked, long nowMillis) {
        LagMeter.Round round = meter.endRound(unacked, nowMillis);
        verdict = Diagnosis.of(round);
        return round;
    }
}
