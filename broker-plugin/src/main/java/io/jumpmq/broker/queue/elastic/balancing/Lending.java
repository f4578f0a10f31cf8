package io.jumpmq.broker.queue.elastic.balancing;

import io.jumpmq.broker.queue.elastic.members.ConsumerWindows;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import java.util.List;
import java.util.Objects;

/**
 * Decides under {@code x-balance=auto} which members <i>lend</i> their buckets, so that no message waits long for a full
 * consumer while another has room. Any consumer with room may take a message of a lent bucket, as under {@code free}. The
 * assignment does not change, so a member has all its keys back as soon as it has room again.
 */
public final class Lending {
    /** A member lends once its consumer has had no room for this time. No estimate and no extension lengthens it. */
    private static final long FULL_MILLIS = 5_000;

    private Lending() {}

    /** To be called after each of the {@link LagMeter}'s rounds. Returns whether a member has changed. */
    public static boolean review(List<MemberLag> lags, ConsumerWindows windows, Owner pool, long nowMillis) {
        lags.forEach(lag -> sampleRoom(lag.member(), pool, nowMillis));
        boolean isAnyWorking = lags.stream().anyMatch(lag -> works(lag, windows) && !mayHang(lag, nowMillis));
        boolean isAnyIdle = lags.stream().anyMatch(lag -> works(lag, windows) && isIdle(lag.member()));
        boolean hasChanged = false;
        for (MemberLag lag : lags) {
            // A consumer that hangs with free prefetch would only collect more messages, so it counts as full.
            boolean lends = (seemsToHang(lag, windows) && isAnyWorking)
                    || (isAnyIdle && isHeldBack(lag.member()))
                    || isFullForLong(lag.member(), isAnyIdle, nowMillis);
            hasChanged |= lag.member().setLending(lends, works(lag, windows) || !isAnyWorking);
        }
        return hasChanged;
    }

    /** A consumer can also lose or gain room without a delivery, for example when its socket is full or its credit ends. */
    private static void sampleRoom(ElasticMember member, Owner pool, long nowMillis) {
        if (!hasRoom(member)) {
            member.wasFull(nowMillis);
        } else if (!member.hasInMemory() && !(member.borrows() && pool.hasInMemory())) {
            member.hadRoom();
        }
    }

    private static boolean works(MemberLag lag, ConsumerWindows windows) {
        return !seemsToHang(lag, windows) && !lag.member().failures().isSuspect();
    }

    /** A consumer that waits for a full batch is stalled too, but could never acknowledge if it got no further messages. */
    private static boolean seemsToHang(MemberLag lag, ConsumerWindows windows) {
        return lag.isStalled() && !windows.mayAwaitBatch(lag.member());
    }

    /** No member counts as stalled while the processing time is unknown, so one that gets nothing for long may be. */
    private static boolean mayHang(MemberLag lag, long nowMillis) {
        return lag.capacity() == 0 && isFullForLong(lag.member(), false, nowMillis);
    }

    private static boolean hasRoom(ElasticMember member) {
        return Objects.requireNonNull(member.active()).hasRoom();
    }

    /** A trial may end before its consumer counts as full for long, and the next trial may follow at once. */
    private static boolean isHeldBack(ElasticMember member) {
        return Objects.requireNonNull(member.active()).isHeldBack();
    }

    private static boolean isIdle(ElasticMember member) {
        return hasRoom(member) && !member.hasDeliverable();
    }

    /** While all consumers are full and keep getting messages, lending would only take the keys from their caches. */
    private static boolean isFullForLong(ElasticMember member, boolean isAnyIdle, long nowMillis) {
        long sinceMillis = nowMillis - FULL_MILLIS;
        return member.fullSinceMillis() <= sinceMillis
                && (isAnyIdle || member.lends() || member.receivedMillis() <= sinceMillis);
    }
}
