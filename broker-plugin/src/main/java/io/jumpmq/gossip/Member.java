package io.jumpmq.gossip;

/**
 * The known state of one gossip member, which is a node or a router. When two records of a member conflict, the later
 * generation wins, then the higher incarnation, then the later {@link State}.
 *
 * @param id the same after a restart, and unique in the cluster
 * @param generation grows with each start of the member: a boot counter, or the time of the start
 * @param incarnation SWIM's incarnation number, which the member itself raises to refute a suspicion. It does not count
 *     restarts
 * @param region members of one region are close to each other; at most {@value #MAX_REGION_BYTES} bytes
 * @param metadata defined by the caller, and constant within a generation; at most {@value #MAX_METADATA_BYTES} bytes
 */
@SuppressWarnings("EnumOrdinal") // The state's ordinal is sent over the network.
public record Member(
        long id, long generation, long incarnation, State state, Address address, String region, String metadata) {
    public static final int MAX_REGION_BYTES = 64;
    public static final int MAX_METADATA_BYTES = 512;

    /** A later state takes precedence over an earlier one. The ordinal is sent over the network. */
    public enum State {
        ALIVE,
        /** The member has missed a probe, and is declared down unless it refutes that in time. */
        SUSPECT,
        DOWN,
        /** The member has announced its shutdown. */
        LEFT
    }

    /** @throws IllegalArgumentException if a number is negative or a text is too long */
    public Member {
        if (generation < 0 || incarnation < 0) {
            throw new IllegalArgumentException("generation and incarnation must not be negative");
        }
        FrameWriter.requireFits("region", region, MAX_REGION_BYTES);
        FrameWriter.requireFits("metadata", metadata, MAX_METADATA_BYTES);
    }

    /** A member that is starting. */
    public static Member starting(long id, long generation, Address address, String region, String metadata) {
        return new Member(id, generation, 0, State.ALIVE, address, region, metadata);
    }

    /** Whether it is alive or suspect, and so receives gossip. */
    public boolean isUp() {
        return state == State.ALIVE || state == State.SUSPECT;
    }

    Member with(long newIncarnation, State newState) {
        return new Member(id, generation, newIncarnation, newState, address, region, metadata);
    }

    Member with(State newState) {
        return with(incarnation, newState);
    }

    /** Compares generation and incarnation only. */
    int compareVersion(Member other) {
        return generation == other.generation
                ? Long.compare(incarnation, other.incarnation)
                : Long.compare(generation, other.generation);
    }

    boolean supersedes(Member other) {
        int order = compareVersion(other);
        return order == 0 ? state.compareTo(other.state) > 0 : order > 0;
    }

    /** Encodes the whole record as a frame. */
    byte[] frame(FrameType type) {
        return version(type)
                .text(address.host())
                .number(address.port())
                .text(region)
                .text(metadata)
                .frame();
    }

    /** Encodes only the state, which is enough for a receiver that knows this generation. */
    byte[] stateFrame() {
        return version(FrameType.STATE).frame();
    }

    private FrameWriter version(FrameType type) {
        return new FrameWriter(type)
                .int64(id)
                .number(generation)
                .number(incarnation)
                .number(state.ordinal());
    }

    static Member read(FrameReader in) {
        return new Member(
                in.int64(),
                in.number(),
                in.number(),
                readState(in),
                new Address(in.text(Address.MAX_HOST_BYTES), in.number(Address.MAX_PORT)),
                in.text(MAX_REGION_BYTES),
                in.text(MAX_METADATA_BYTES));
    }

    static State readState(FrameReader in) {
        return State.values()[in.number(State.LEFT.ordinal())];
    }
}
