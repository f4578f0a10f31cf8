package io.jumpmq.gossip;

/**
 * The sender or receiver of a datagram.
 *
 * @param tag identifies a member and its generation, so that no other member accepts a replay of the datagram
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
