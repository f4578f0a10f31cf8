package io.jumpmq.gossip;

/**
 * The sender or receiver of a datagram.
 *
 * @param tag identifies a member and its current run (its generation). A datagram carries its receiver's tag, so that
 *     no other member or later run accepts a replay of it
 */
record Peer(Address address, int tag) {
    /** The tag for an unknown member. */
    static final int ANY = 0;

    static Peer of(Member member) {
        return new Peer(member.address(), tag(member.id(), member.generation()));
    }

    static int tag(long id, long generation) {
        return Checksums.hash(id, generation) | 1;
    }
}
