package io.jumpmq.stats.gossip;

import io.jumpmq.gossip.Counter;

/**
 * Measurements of the gossip protocol. Each builds its own simulated cluster from a seed. A <i>member</i> here is a
 * participant in the gossip, and an <i>item</i> is one broadcast. A returned time is infinite if the cluster never
 * reached the state that the measurement waits for.
 */
final class Scenarios {
    private static final int BURST_ITEMS = 50;
    private static final int ITEM_BYTES = 100;
    private static final int WARM_UP_MILLIS = 2_000;
    private static final int GIVE_UP_MILLIS = 40_000;

    private Scenarios() {}

    /**
     * How broadcasts spread through a cluster.
     *
     * @param seconds from the last broadcast until all members have all items
     * @param quietSeconds from the last broadcast until the last payload was sent
     * @param copies how often a member received an item, on average
     */
    record Spread(double seconds, double quietSeconds, double copies) {}

    private static GossipSimulation warm(int size, Network network, long seed) {
        GossipSimulation simulation = new GossipSimulation(size, network, seed);
        simulation.run(WARM_UP_MILLIS);
        return simulation;
    }

    /** Sends a burst: 50 broadcasts of 100 bytes from random members within one second. */
    private static void burst(GossipSimulation simulation) {
        for (int i = 0; i < BURST_ITEMS; i++) {
            simulation.run(1_000 / BURST_ITEMS);
            simulation.randomNode().publish(ITEM_BYTES);
        }
    }

    /** Sends this many bursts, which begin two seconds apart, and measures how they spread. */
    static Spread bursts(int count, int size, Network network, long seed) {
        GossipSimulation simulation = warm(size, network, seed);
        for (int i = 0; i < count; i++) {
            simulation.run(i == 0 ? 0 : 1_000);
            burst(simulation);
        }
        return spread(simulation, count == 1 ? 1_000 : 60_000);
    }

    /** One broadcast into an idle cluster, like a ring change. */
    static Spread single(int size, Network network, long seed) {
        GossipSimulation simulation = warm(size, network, seed);
        simulation.randomNode().publish(ITEM_BYTES);
        return spread(simulation, 1_000);
    }

    private static Spread spread(GossipSimulation simulation, long watchMillis) {
        long start = simulation.nowMillis();
        boolean isDelivered = simulation.runUntil(simulation::isDelivered, GIVE_UP_MILLIS);
        simulation.run(watchMillis);
        return new Spread(
                seconds(isDelivered, simulation.lastDeliveryMillis() - start),
                seconds(isDelivered, simulation.lastPayloadMillis() - start),
                simulation.total(Counter.ITEMS_RECEIVED)
                        / (double) simulation.publishedItems()
                        / simulation.nodes().size());
    }

    private static double seconds(boolean isReached, long millis) {
        return isReached ? Math.max(0, millis) / 1e3 : Double.POSITIVE_INFINITY;
    }

    /** The bytes that an idle member sends per second after a burst, including IP and UDP headers. */
    static double idleBytesPerSecond(int size, long seed) {
        GossipSimulation simulation = warm(size, Network.tenRegions(0.01), seed);
        burst(simulation);
        simulation.run(5_000);
        long before = bytesOnWire(simulation);
        simulation.run(10_000);
        return (bytesOnWire(simulation) - before) / 10.0 / size;
    }

    private static long bytesOnWire(GossipSimulation simulation) {
        return simulation.total(Counter.BYTES_SENT)
                + GossipSimulation.PACKET_HEADER_BYTES * simulation.total(Counter.DATAGRAMS_SENT);
    }

    /** How often a running member was wrongly declared down, at 5 % packet loss. */
    static long falseDowns(int size, int nodeHours, long seed) {
        GossipSimulation simulation = new GossipSimulation(size, Network.tenRegions(0.05), seed);
        simulation.run(3_600_000L * nodeHours / size + 1);
        return simulation.downVerdicts();
    }

    /** The time from a crash until all members regard the member as down, at 5 % loss. */
    static double crashSeconds(int size, long seed) {
        GossipSimulation simulation = warm(size, Network.tenRegions(0.05), seed);
        long start = simulation.nowMillis();
        simulation.randomNode().crash();
        boolean isKnown = simulation.runUntil(() -> simulation.downVerdicts() >= size - 1, GIVE_UP_MILLIS);
        return seconds(isKnown && simulation.isMembershipKnown(), simulation.lastMemberChangeMillis() - start);
    }

    /**
     * The time from the end of a 60 s partition, with a burst on both sides, until all members have all items and
     * regard each other as alive.
     */
    static double healSeconds(int size, int cutOff, long seed) {
        GossipSimulation simulation = warm(size, Network.tenRegions(0.01), seed);
        simulation.nodes().subList(0, cutOff).forEach(node -> node.moveToSide(1));
        simulation.run(29_000);
        burst(simulation);
        simulation.run(30_000);
        if (simulation.downVerdicts() < (long) cutOff * (size - cutOff)) {
            throw new IllegalStateException("the partition has gone unnoticed");
        }
        simulation.nodes().forEach(node -> node.moveToSide(0));
        return secondsUntilEqual(simulation);
    }

    /** The time from the end of a 30 s pause, during which a member missed a burst, until all members agree. */
    static double resumeSeconds(int size, long seed) {
        GossipSimulation simulation = warm(size, Network.tenRegions(0.01), seed);
        burst(simulation);
        GossipSimulation.Node paused = simulation.randomNode();
        paused.pause();
        simulation.run(30_000);
        long verdicts = simulation.downVerdicts();
        paused.resume();
        double seconds = secondsUntilEqual(simulation);
        simulation.run(15_000);
        return simulation.downVerdicts() == verdicts ? seconds : Double.POSITIVE_INFINITY;
    }

    /** The time from a crashed member's restart without state until all members agree. */
    static double restartSeconds(int size, long downMillis, long seed) {
        GossipSimulation simulation = warm(size, Network.tenRegions(0.01), seed);
        burst(simulation);
        simulation.run(2_000);
        simulation.nodes().get(0).crash();
        simulation.run(downMillis);
        simulation.nodes().get(0).restart(simulation.nodes().get(1));
        return secondsUntilEqual(simulation);
    }

    private static double secondsUntilEqual(GossipSimulation simulation) {
        long start = simulation.nowMillis();
        boolean isEqual =
                simulation.runUntil(() -> simulation.isDelivered() && simulation.isMembershipKnown(), GIVE_UP_MILLIS);
        return seconds(isEqual, Math.max(simulation.lastDeliveryMillis(), simulation.lastMemberChangeMillis()) - start);
    }
}
