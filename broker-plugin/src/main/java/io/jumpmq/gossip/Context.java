package io.jumpmq.gossip;

import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** The state that all components of one {@link Gossip} instance share. */
record Context(
        GossipSettings settings,
        RandomGenerator random,
        MemberTable table,
        Outbox outbox,
        Counters counters,
        GossipOutput output) {

    /** The time of a timer that is not set. */
    static final long NEVER = Long.MAX_VALUE;

    /** A new member state or item waits this long before it is sent, so that others can share its datagram. */
    static final int BATCH_MILLIS = 10;

    /** Each <i>push</i>, an unrequested transmission of new member states or items, goes to this many members. */
    static final int FAN_OUT = 4;

    /** Runs the caller's code, whose failure must not stop the protocol. */
    void guard(Runnable handler) {
        try {
            handler.run();
        } catch (RuntimeException e) {
            counters.count(Counter.HANDLER_FAILURES);
            output.handlerFailed(e);
        }
    }

    void send(Member to, byte[] frame) {
        outbox.send(Peer.of(to), frame);
    }

    List<Member> pickForPush(Predicate<Member> eligible) {
        return table.pickForPush(FAN_OUT, eligible);
    }

    /** How many bytes one push may carry to each receiver now. */
    long pushAllowance(long nowMillis) {
        return outbox.allowance(nowMillis) / FAN_OUT;
    }
}
