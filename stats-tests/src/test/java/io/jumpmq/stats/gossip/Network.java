package io.jumpmq.stats.gossip;

/**
 * The simulated network of the gossip tests: the round-trip times between regions, and the share of datagrams that are
 * lost.
 *
 * @param regions the number of regions, to which members are assigned round-robin
 * @param isUniform whether every round trip takes {@value #MAX_ROUND_TRIP_MILLIS} ms, even within a region
 */
record Network(int regions, boolean isUniform, double loss) {
    static final int MAX_ROUND_TRIP_MILLIS = 300;

    /** Ten regions on a circle: 2 ms within a region, 60 ms between neighbours, 300 ms between opposites. */
    static Network tenRegions(double loss) {
        return new Network(10, false, loss);
    }

    static Network allFarApart(double loss) {
        return new Network(10, true, loss);
    }

    int region(int member) {
        return member % regions;
    }

    int oneWayMillis(int from, int to) {
        int apart = Math.abs(region(from) - region(to));
        int steps = isUniform ? regions / 2 : Math.min(apart, regions - apart);
        return Math.max(1, MAX_ROUND_TRIP_MILLIS * steps / regions);
    }
}
