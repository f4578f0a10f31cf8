package io.jumpmq.broker.queue.dedup;

/**
 * A set of ids with their times, in the order of their arrival. An id takes 24 bytes, plus 4 to 8 in the hash table.
 * Each has a sequence number, and only the oldest can be removed.
 *
 * <p>A slot of the table holds the sequence number of its newest id, and each id holds the distance to the previous id
 * of that slot. A chain ends where it reaches a removed id, so a removal changes neither the table nor a chain.
 */
final class IdSet {
    static final int CHUNK_IDS = 256;

    /**
     * An id takes three longs. Two hold its hash. The third holds its time in the upper bits, and in the lower bits the
     * distance to the previous id of its slot.
     */
    private static final int WORDS = 3;

    private static final int DISTANCE_BITS = 24;
    private static final long DISTANCE_MASK = (1L << DISTANCE_BITS) - 1;
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;
    private static final long[] NO_CHUNK = {};

    /** A circular buffer of chunks of ids, with capacity for twice the table's size. */
    private long[][] chunks = {};

    /**
     * For each slot, the lower 32 bits of its newest id's sequence number. An outdated value may refer to an id of
     * another slot, which is harmless.
     */
    private int[] table = {};

    /** The hash multiplier. It depends on the time, so that a publisher cannot prepare ids that share a slot. */
    private long multiplier;

    private long first = 1;
    private long end = 1;

    /**
     * The latest time in the set. Stored times wrap around every 34 years, and are interpreted relative to this time.
     */
    private long newestMillis;

    /** The sequence number of the oldest id. */
    long first() {
        return first;
    }

    /** The sequence number that the next id gets. */
    long end() {
        return end;
    }

    int size() {
        return (int) (end - first);
    }

    long bytes() {
        long chunkCount = size() == 0 ? 0 : (end - 1) / CHUNK_IDS - first / CHUNK_IDS + 1;
        return chunkCount * CHUNK_IDS * WORDS * Long.BYTES + (long) table.length * Integer.BYTES;
    }

    /** Whether the id was last added with a later time than the given one. */
    boolean contains(MessageId id, long afterMillis) {
        if (size() == 0) {
            return false;
        }
        long sequence = end;
        long distance = distance(end, slot(id.high()));
        while (distance != 0 && sequence - distance >= first) {
            sequence -= distance;
            long[] chunk = chunk(sequence);
            int at = offset(sequence);
            if (chunk[at] == id.high() && chunk[at + 1] == id.low()) {
                return millis(sequence) > afterMillis;
            }
            distance = chunk[at + 2] & DISTANCE_MASK;
        }
        return false;
    }

    /** Adds an id. The set must hold fewer than 2^24 ids. */
    void add(MessageId id, long millis) {
        newestMillis = millis;
        if (size() == table.length) {
            resize(Math.max(CHUNK_IDS, 2 * table.length));
        }
        if (size() == 0 || end % CHUNK_IDS == 0) {
            chunks[index(end, chunks)] = new long[CHUNK_IDS * WORDS];
        }
        long[] chunk = chunk(end);
        int at = offset(end);
        chunk[at] = id.high();
        chunk[at + 1] = id.low();
        chunk[at + 2] = millis << DISTANCE_BITS;
        link(end++);
    }

    MessageId id(long sequence) {
        return new MessageId(chunk(sequence)[offset(sequence)], chunk(sequence)[offset(sequence) + 1]);
    }

    long millis(long sequence) {
        long stored = chunk(sequence)[offset(sequence) + 2];
        return newestMillis + ((stored - (newestMillis << DISTANCE_BITS)) >> DISTANCE_BITS);
    }

    /** The time of the oldest id; {@link Long#MAX_VALUE} if the set is empty. */
    long oldestMillis() {
        return size() == 0 ? Long.MAX_VALUE : millis(first);
    }

    void removeOldest() {
        if (++first % CHUNK_IDS == 0) {
            chunks[index(first - 1, chunks)] = NO_CHUNK;
        }
    }

    /** Removes the oldest ids up to the first with a later time, and shrinks a table that is mostly unused. */
    void removeUntil(long millis) {
        while (size() > 0 && millis(first) <= millis) {
            removeOldest();
        }
        if (size() == 0 && table.length > 0) {
            resize(0);
        } else if (table.length > CHUNK_IDS && size() < table.length / 4) {
            resize(Math.max(CHUNK_IDS, 2 * Integer.highestOneBit(size())));
        }
    }

    private void resize(int slots) {
        long[][] before = chunks;
        chunks = new long[2 * slots / CHUNK_IDS][];
        table = new int[slots];
        multiplier = (newestMillis + end) * GOLDEN_RATIO | 1;
        for (long sequence = first; sequence < end; sequence++) {
            if (sequence == first || sequence % CHUNK_IDS == 0) {
                chunks[index(sequence, chunks)] = before[index(sequence, before)];
            }
            link(sequence);
        }
    }

    private void link(long sequence) {
        long[] chunk = chunk(sequence);
        int at = offset(sequence);
        int slot = slot(chunk[at]);
        chunk[at + 2] = (chunk[at + 2] & ~DISTANCE_MASK) | distance(sequence, slot);
        table[slot] = (int) sequence;
    }

    /** How far a slot's newest id lies before a sequence number; 0 if the slot has none. */
    private long distance(long sequence, int slot) {
        long distance = Integer.toUnsignedLong((int) sequence - table[slot]);
        return distance <= sequence - first ? distance : 0;
    }

    private int slot(long high) {
        return (int) ((high * multiplier) >>> Long.numberOfLeadingZeros(table.length - 1L));
    }

    private long[] chunk(long sequence) {
        return chunks[index(sequence, chunks)];
    }

    private static int index(long sequence, long[][] ring) {
        return (int) (sequence / CHUNK_IDS) & (ring.length - 1);
    }

    private static int offset(long sequence) {
        return ((int) sequence & (CHUNK_IDS - 1)) * WORDS;
    }
}
