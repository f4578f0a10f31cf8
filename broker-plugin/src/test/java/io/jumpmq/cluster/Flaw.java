package io.jumpmq.cluster;

import java.util.EnumSet;
import java.util.Set;

/**
 * The bugs that a test can inject around the Raft engine: mistakes that JumpMQ could make, and omitted workarounds for
 * MicroRaft's faults.
 */
enum Flaw {
    /** The disk reports a vote as durable before it is. */
    UNFLUSHED_VOTE,
    /** The disk reports entries as durable before they are. */
    UNFLUSHED_ENTRIES,
    /** An empty append request commits whatever the receiver has. */
    UNCHECKED_COMMITS,
    /** A state machine that applies the second of two commands first. */
    OUT_OF_ORDER,
    /** The state machine does not recognize a repeated request. */
    FORGOTTEN_REQUESTS,
    /** A node answers reads from its own applied state, which may be stale. */
    STALE_READS,
    /** A leader may remove itself. */
    LEADER_LEAVES,
    /** A former leader serves requests for snapshot chunks that are from an earlier term. */
    STALE_CHUNK_REQUESTS,
    /** A snapshot may move the start of the log backwards. */
    LOG_HEAD_MOVES_BACK,
    /** A node does not adopt the higher term from a refused pre-vote. */
    FORGOTTEN_TERMS,
    /** A node asks for votes although it is not a voter. */
    STRANGE_CANDIDATES,
    /** Members may change while leadership is handed over. */
    CHANGES_DURING_TRANSFER,
    /** An entry is committed when only half of an even number of voters have it. */
    HALF_COMMITS,
    /**
     * A restarting node trusts the voter flag that MicroRaft stores separately, even if the member list in its snapshot
     * contradicts that flag.
     */
    VOTER_BESIDE_SNAPSHOT;

    /** No flaws. */
    static Set<Flaw> none() {
        return EnumSet.noneOf(Flaw.class);
    }
}
