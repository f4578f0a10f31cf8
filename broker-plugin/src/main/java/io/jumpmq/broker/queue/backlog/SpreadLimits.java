package io.jumpmq.broker.queue.backlog;

/**
 * The internal times and limits of {@code x-spread-consumers}. Like the other {@link Capacities}, they are not settings.
 *
 * @param steadyMillis how long a worker must stay, and the workers and the ring must be unchanged, before a hand-over
 * @param stallMillis how long a first hand-over waits at least for a consumer that settles nothing
 * @param pairs beyond this number of queues times workers, each queue chooses its worker without regard to the others
 * @param results for how many sets of workers a ring keeps its assignment
 */
public record SpreadLimits(long steadyMillis, long stallMillis, int pairs, int results) {
    public static final SpreadLimits DEFAULT = new SpreadLimits(3_000, 1_000, 1_000_000, 8);

    /** A worker that stays this long is in no crash loop. */
    public long shortStayMillis() {
        return 10 * steadyMillis;
    }

    /** How long a departure and a crash loop are remembered. */
    public long memoryMillis() {
        return 2 * shortStayMillis();
    }

    /** Failed hand-overs double {@link #stallMillis} up to this time. */
    public long lastStallMillis() {
        return 8 * stallMillis;
    }
}
