package io.jumpmq.broker.queue.settings;

import io.jumpmq.ring.Ring;
import org.jspecify.annotations.Nullable;

/**
 * Which member of an elastic queue a consumer belongs to.
 *
 * @param id its {@code x-member-id}; null if it is anonymous
 * @param weight its {@code x-weight}
 * @param token identifies an anonymous member, so that a new leader of the queue recognizes it; if 0, the leader
 *     chooses one
 * @param assignmentHeaders its {@code x-assignment-headers}
 * @param concurrency its {@code x-concurrency}: how many messages it processes at once; 0 if it does not say
 */
public record MemberOptions(@Nullable String id, int weight, long token, boolean assignmentHeaders, int concurrency) {
    public static final MemberOptions DEFAULT = new MemberOptions(null, 1, 0);

    public static final int MAX_WEIGHT = Ring.MAX_WEIGHT;
    public static final int MAX_CONCURRENCY = 65_535;
    public static final int MAX_ID_BYTES = 255;

    /** The ids of anonymous members start with this, so an {@code x-member-id} must not. */
    public static final String ANONYMOUS_PREFIX = "amq.";

    /** Options that state no concurrency. */
    public MemberOptions(@Nullable String id, int weight, long token, boolean assignmentHeaders) {
        this(id, weight, token, assignmentHeaders, 0);
    }

    /** Options with {@code assignmentHeaders} false. */
    public MemberOptions(@Nullable String id, int weight, long token) {
        this(id, weight, token, false);
    }

    public MemberOptions withToken(long newToken) {
        return new MemberOptions(id, weight, newToken, assignmentHeaders, concurrency);
    }

    public MemberOptions withConcurrency(int newConcurrency) {
        return new MemberOptions(id, weight, token, assignmentHeaders, newConcurrency);
    }
}
