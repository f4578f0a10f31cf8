package io.jumpmq.gossip;

/**
 * The timing of the protocol. Transmission counts and the suspicion timeout follow the cluster's size by themselves.
 *
 * @param probeMillis the shortest probe period; it grows until an indirect probe fits the measured round trips
 * @param roundTripMillis assumed until round trips are measured
 * @param relays how many members are asked to probe a member that does not answer
 * @param gossipMillis between two transmissions of a backlog
 * @param repairMillis between two comparisons while a topic changes
 * @param bytesPerSecond the bandwidth ceiling; probes count against it, but are never held back
 */
public record GossipSettings(
        int probeMillis, int roundTripMillis, int relays, int gossipMillis, int repairMillis, int bytesPerSecond) {
    /** Processes on one machine. */
    public static final GossipSettings LOCAL = new GossipSettings(500, 1, 1, 50, 100, 500_000);

    /** One data centre. */
    public static final GossipSettings LAN = new GossipSettings(1_000, 10, 3, 50, 100, 500_000);

    /** Regions with round trips of up to 300 ms. */
    public static final GossipSettings WAN = new GossipSettings(1_000, 300, 3, 100, 200, 500_000);

    /** Below this, the ceiling would not leave room for one round of pushes. */
    private static final int MIN_BYTES_PER_SECOND = 10_000;

    private static final int SUSPICION_PERIODS = 4;

    /** @throws IllegalArgumentException if a value is out of range */
    public GossipSettings {
        requireAtLeast("probeMillis", probeMillis, 10);
        requireAtLeast("roundTripMillis", roundTripMillis, 0);
        requireAtLeast("relays", relays, 0);
        requireAtLeast("gossipMillis", gossipMillis, 1);
        requireAtLeast("repairMillis", repairMillis, 1);
        requireAtLeast("bytesPerSecond", bytesPerSecond, MIN_BYTES_PER_SECOND);
    }

    private static void requireAtLeast(String name, int value, int minimum) {
        if (value < minimum) {
            throw new IllegalArgumentException(name + " must be at least " + minimum + ", not " + value);
        }
    }

    /** The same with another bandwidth ceiling. */
    public GossipSettings withCeiling(int newBytesPerSecond) {
        return new GossipSettings(probeMillis, roundTripMillis, relays, gossipMillis, repairMillis, newBytesPerSecond);
    }

    /** How often each member sends a state or a latest item. Rounding the logarithm down would lose some at 14 members. */
    static int transmissions(int members) {
        return 4 * (int) Math.ceil(Math.log10(members + 1.0));
    }

    /** How long a suspect has to refute: longer in a larger cluster, and at least four of the actual probe periods. */
    long suspicionMillis(int members, long periodMillis) {
        return SUSPICION_PERIODS * Math.max(periodMillis, (long) (Math.log10(members) * probeMillis));
    }
}
