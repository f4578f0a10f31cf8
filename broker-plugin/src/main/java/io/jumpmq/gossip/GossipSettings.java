package io.jumpmq.gossip;

/**
 * The timing of the protocol. Transmission counts and the suspicion timeout adapt to the cluster's size automatically.
 *
 * @param probeMillis the shortest probe period. The actual period is longer if the measured round trips leave too
 *     little time for a probe through a relay
 * @param roundTripMillis the round-trip time that is assumed until one is measured
 * @param relays how many members are asked to probe a member that does not answer
 * @param gossipMillis the interval between two transmissions of the waiting updates
 * @param repairMillis the interval between two checksum comparisons (see {@link Repair}) while a topic differs between
 *     members, or an {@link EveryTopic} gets new items
 * @param bytesPerSecond the bandwidth ceiling; probes count against it, but are never held back
 */
public record GossipSettings(
        int probeMillis, int roundTripMillis, int relays, int gossipMillis, int repairMillis, int bytesPerSecond) {
    /** For processes on one machine. */
    public static final GossipSettings LOCAL = new GossipSettings(500, 1, 1, 50, 100, 500_000);

    /** For one data centre. */
    public static final GossipSettings LAN = new GossipSettings(1_000, 10, 3, 50, 100, 500_000);

    /** For regions with round trips of up to 300 ms. */
    public static final GossipSettings WAN = new GossipSettings(1_000, 300, 3, 100, 200, 500_000);

    /** The lowest bandwidth ceiling, which still allows one datagram to each receiver of a broadcast. */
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

    /** Returns a copy with another bandwidth ceiling. */
    public GossipSettings withCeiling(int newBytesPerSecond) {
        return new GossipSettings(probeMillis, roundTripMillis, relays, gossipMillis, repairMillis, newBytesPerSecond);
    }

    /**
     * How many times each member sends a member state or a {@link LatestTopic} item. The count grows with the logarithm
     * of the cluster's size, rounded up; if it were rounded down, a cluster of 14 members would lose some updates.
     */
    static int transmissions(int members) {
        return 4 * (int) Math.ceil(Math.log10(members + 1.0));
    }

    /**
     * How long a suspect has to refute the suspicion. It grows with the cluster, and is at least four actual probe
     * periods.
     */
    long suspicionMillis(int members, long periodMillis) {
        return SUSPICION_PERIODS * Math.max(periodMillis, (long) (Math.log10(members) * probeMillis));
    }
}
