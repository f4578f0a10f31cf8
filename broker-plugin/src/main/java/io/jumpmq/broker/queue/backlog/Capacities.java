package io.jumpmq.broker.queue.backlog;

/**
 * The limits on a queue's internal structures. They are not settings: a broker always uses the {@link #DEFAULT}, and
 * simulations choose small ones, so that the code beyond each limit runs all the time. Each must be at least 2. One page
 * says what happens beyond each: {@code docs/internals/memory.md}.
 *
 * @param lines once the tenants together have waiting messages in this many buckets, a tenant gets no more than its share
 * @param tenantNumbers how many tenants the log's index can tell apart
 * @param rememberedTenants beyond this many tenants, each new one replaces idle ones
 * @param unpackedKeys beyond this many parked keys, the queue packs them into a smaller and slower form
 * @param dueKeys how many keys whose delay has ended compete for the consumers at once. The tenants share this number
 * @param keysInFlight how many keys of one bucket may have an unsettled delivery
 * @param loadMessages how many messages one load reads for each of its purposes
 * @param spread those of a queue whose ring spreads its consumers. All others are an elastic queue's
 */
public record Capacities(
        int lines,
        int tenantNumbers,
        int rememberedTenants,
        int unpackedKeys,
        int dueKeys,
        int keysInFlight,
        int loadMessages,
        SpreadLimits spread) {
    public static final Capacities DEFAULT =
            new Capacities(100_000, 65_535, 16_384, 4_096, 1_024, 64, Pager.MAX_LOAD_MESSAGES, SpreadLimits.DEFAULT);

    /** Parking a key costs far more than loading its message, so the keys of one load are spread over this many turns. */
    private static final int SLICES_PER_LOAD = 16;

    /** The keys of a wait are all unpacked in one turn of the loop when it ends, which limits their number. */
    private static final int WAITING_PER_UNPACKED_KEY = 16;

    public Capacities with(SpreadLimits other) {
        return new Capacities(
                lines, tenantNumbers, rememberedTenants, unpackedKeys, dueKeys, keysInFlight, loadMessages, other);
    }

    /** How many keys may wait for their old queues on a ring while other keys pass them. */
    public int waitingKeys() {
        return WAITING_PER_UNPACKED_KEY * unpackedKeys;
    }

    /** How many keys get their waits back in one turn of the loop, after a restart, a failover or a change of the key. */
    public int restoredKeys() {
        return Math.max(1, loadMessages / SLICES_PER_LOAD);
    }
}
