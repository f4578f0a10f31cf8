package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * The oldest message of an elastic queue, or of a ring's plain queue, that has waited for {@link #LATE_MILLIS} or longer. A wait that no operator or worker has asked for
 * goes first, so that a paused tenant hides no stall. A message from before the leader's start may be that old, so it can count
 * earlier; see {@code docs/internals/verdicts.md}.
 *
 * @param key null until the queue has read the message; only users who may read the queue may see it and the tenant
 * @param tenant null if the queue has no tenants, or has not read the message yet
 * @param awaitedKey the key of the unsettled delivery that it waits for, which may only share its bucket; else null
 * @param isRequested whether a pause, a limit or a delay that an operator or a worker has asked for explains the wait
 * @param isShrinking whether the queue's backlog has last changed by getting smaller, and that was not long ago
 * @param isStandstill whether consumers have had room for a minute and got nothing, and no request explains that
 * @param loading null unless it waits because the queue is reading the backlog that it has inherited
 */
@SuppressWarnings("ArrayRecordComponent") // The key is never changed, and these records are not compared.
public record LateMessage(
        Verdict.Age age,
        byte @Nullable [] key,
        @Nullable String tenant,
        Obstacle waitsFor,
        byte @Nullable [] awaitedKey,
        boolean isRequested,
        boolean isShrinking,
        boolean isStandstill,
        @Nullable Loading loading) {
    /** A queue keeps up only if no message has waited this long. No estimate changes it. */
    public static final long LATE_MILLIS = 30_000;

    /**
     * How far a queue has read its backlog.
     *
     * @param waitingKeys the keys that it has found to be postponed or failing
     * @param unreadMessages an upper bound for the messages that it has yet to read
     */
    public record Loading(int waitingKeys, int unreadMessages) {}

    /** It names no key, because the oldest message that has not been read may turn out to be postponed. */
    public static LateMessage whileLoading(Verdict.Age age, Loading progress) {
        return new LateMessage(age, null, null, Obstacle.SORTING, null, false, false, false, progress);
    }

    /** Whether it counts only because the leader has inherited it, and has not seen that backlog move. */
    public boolean isPresumed() {
        return age.isSinceStart() && age.millis() < LATE_MILLIS;
    }
}
