package io.jumpmq.gossip;

import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** The state that all parts of one member's protocol share. */
record Context(GossipSettings settings, RandomGenerator random, MemberTable table, Outbox outbox, Counters counters) {

    /** The time of a timer that is not set. */
    static final long NEVER = Long.MAX_VALUE;

    /** New entries wait this long for others to share their datagram. */
    static final int BATCH_MILLIS = 10;

    /** Each push goes to this many members. */
    static final int FAN_OUT = 4;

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
