package io.jumpmq.broker.queue.backlog;

/**
 * The internal times and limits of {@code x-spread-consumers}. Like the other {@link Capacities}, they are not settings.
 *
 * @param steadyMillis how long a queue stays with its worker after another worker has left or the ring has changed
 * @param stallMillis how long a first hand-over waits at least for a consumer that settles nothing
 * @param pairs beyond this number of queues times workers, each queue chooses its worker without regard to the others
 * @param results for how many sets of workers a ring keeps its assignment
 */
public record SpreadLimits(long steadyMillis, long stallMillis, int pairs, int results) {
    public static final SpreadLimits DEFAULT = new SpreadLimits(3_000, 1_000, 1_000_000, 8);

    /** How long a queue stays with its worker after another has joined. The new worker is idle meanwhile. */
    public long joinMillis() {
        return steadyMillis / 30;
    }

    /** Failed hand-overs double {@link #stallMillis} up to this time. */
    public long lastStallMillis() {
        return 8 * stallMillis;
    }
}
