package io.jumpmq.ring;

import com.dynatrace.hash4j.hashing.Hashing;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A ring's state as bytes, and its digest:
 *
 * <pre>
 * magic      4 bytes   'J' 'R' 'N' 'G'
 * version    1 byte    1, or 2 if the seed is not 0
 * epoch      8 bytes   big-endian
 * algorithm  text      its name
 * seed       8 bytes   big-endian, only in version 2
 * owners     varint    how many destinations, then each as bytes, in the order of their lowest buckets
 * runs       varint    how many runs, then each as owner number and length (two varints), from bucket 0 on
 * check      8 bytes   big-endian, XXH3-64 of all preceding bytes
 * </pre>
 *
 * <p>A varint is an unsigned LEB128 of at most five bytes. Text and bytes are prefixed with their length. Equal states
 * have equal bytes: each state has one encoding, and decoding accepts no other.
 */
public final class RingSnapshot {
    private static final byte[] MAGIC = {'J', 'R', 'N', 'G'};
    private static final int VERSION = 1;
    private static final int SEEDED_VERSION = 2;
    private static final int ALGORITHM_OFFSET = MAGIC.length + 1 + Long.BYTES;

    private RingSnapshot() {}

    public static <D> byte[] encode(RingState<D> state, DestinationCodec<D> codec) {
        SnapshotWriter writer = new SnapshotWriter();
        writer.writeBytes(MAGIC);
        writer.write(state.seed() == 0 ? VERSION : SEEDED_VERSION);
        writer.writeLong(state.epoch());
        writeRouting(state, codec, writer);
        byte[] body = writer.toByteArray();
        writer.writeLong(hash(body, 0, body.length));
        return writer.toByteArray();
    }

    /**
     * A 64-bit digest of everything that determines routing: the algorithm, the seed and the array, but not the epoch. States
     * with equal digests route every key alike, apart from a collision with probability 2⁻⁶⁴. States with different
     * digests normally route some keys differently; one exception is two rings that have the same single destination.
     */
    public static <D> long digest(RingState<D> state, DestinationCodec<D> codec) {
        SnapshotWriter writer = new SnapshotWriter();
        writeRouting(state, codec, writer);
        byte[] bytes = writer.toByteArray();
        return hash(bytes, 0, bytes.length);
    }

    private static <D> void writeRouting(RingState<D> state, DestinationCodec<D> codec, SnapshotWriter writer) {
        writer.writeBlock(state.algorithm().toString().getBytes(StandardCharsets.UTF_8));
        if (state.seed() != 0) {
            writer.writeLong(state.seed());
        }
        Map<D, Integer> owners = new LinkedHashMap<>();
        SnapshotWriter runs = new SnapshotWriter();
        int[] count = new int[1];
        state.forEachRun((destination, length) -> {
            int owner = owners.computeIfAbsent(destination, unused -> owners.size());
            runs.writeVarint(owner);
            runs.writeVarint(length);
            count[0]++;
        });
        writer.writeVarint(owners.size());
        owners.keySet().forEach(destination -> writer.writeBlock(codec.encode(destination)));
        writer.writeVarint(count[0]);
        writer.writeBytes(runs.toByteArray());
    }

    /**
     * Decodes a snapshot.
     *
     * @throws RingFormatException if {@link #encode} cannot have written the bytes
     */
    public static <D> RingState<D> decode(byte[] bytes, DestinationCodec<D> codec) {
        SnapshotReader reader = new SnapshotReader(bytes);
        if (!Arrays.equals(reader.take(MAGIC.length), MAGIC)) {
            throw new RingFormatException(0, "missing 'JRNG' header");
        }
        int version = Byte.toUnsignedInt(reader.take(1)[0]);
        if (version != VERSION && version != SEEDED_VERSION) {
            throw new RingFormatException(
                    MAGIC.length,
                    "unsupported version " + version + " (expected " + VERSION + " or " + SEEDED_VERSION + ")");
        }
        int checkOffset = bytes.length - Long.BYTES;
        if (checkOffset < ALGORITHM_OFFSET
                || hash(bytes, 0, checkOffset) != SnapshotReader.longAt(bytes, checkOffset)) {
            throw new RingFormatException(Math.max(checkOffset, 0), "checksum mismatch (corrupt or truncated)");
        }
        reader.endAt(checkOffset);
        long epoch = reader.takeEpoch();
        HashAlgorithm algorithm = readAlgorithm(reader);
        long seed = version == VERSION ? 0 : readSeed(reader);
        Object[] owners = readOwners(reader, codec);
        Buckets<D> buckets = readRuns(reader, owners);
        reader.requireEnd();
        return new RingState<>(algorithm, seed, epoch, buckets);
    }

    private static long readSeed(SnapshotReader reader) {
        int offset = reader.offset();
        long seed = reader.takeLong();
        if (seed < 1 || seed > Ring.MAX_SEED) {
            throw new RingFormatException(offset, "seed " + seed + " is out of range");
        }
        return seed;
    }

    private static HashAlgorithm readAlgorithm(SnapshotReader reader) {
        int offset = reader.offset();
        try {
            return HashAlgorithm.named(new String(reader.takeBlock(), StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            throw new RingFormatException(offset, String.valueOf(e.getMessage()));
        }
    }

    private static <D> Object[] readOwners(SnapshotReader reader, DestinationCodec<D> codec) {
        int countOffset = reader.offset();
        int count = reader.takeVarint();
        if (count > reader.remaining()) {
            throw new RingFormatException(
                    countOffset, count + " owners cannot fit in " + reader.remaining() + " bytes");
        }
        Map<D, Integer> owners = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) {
            int offset = reader.offset();
            try {
                if (owners.put(codec.decode(reader.takeBlock()), i) != null) {
                    throw new RingFormatException(offset, "duplicate owner");
                }
            } catch (IllegalArgumentException e) {
                throw new RingFormatException(offset, String.valueOf(e.getMessage()));
            }
        }
        return owners.keySet().toArray();
    }

    @SuppressWarnings("unchecked") // The owners come from a codec for D.
    private static <D> Buckets<D> readRuns(SnapshotReader reader, Object[] owners) {
        Buckets.Edit<D> edit = Buckets.<D>none().edit();
        int[] weights = new int[owners.length];
        int runs = reader.takeVarint();
        int named = 0;
        int previous = -1;
        for (int i = 0; i < runs; i++) {
            int offset = reader.offset();
            int owner = reader.takeVarint();
            int length = reader.takeVarint();
            if (owner >= owners.length || owner > named || owner == previous) {
                throw new RingFormatException(offset, "unexpected owner index " + owner + " in a run");
            }
            if (length == 0) {
                throw new RingFormatException(offset, "empty bucket run");
            }
            if (length > Ring.MAX_WEIGHT - weights[owner] || length > Ring.MAX_BUCKETS - edit.size()) {
                throw new RingFormatException(offset, "a run of " + length + " buckets exceeds the limit");
            }
            edit.append((D) owners[owner], length);
            weights[owner] += length;
            named = Math.max(named, owner + 1);
            previous = owner;
        }
        if (named != owners.length) {
            throw new RingFormatException(reader.offset(), (owners.length - named) + " owners without buckets");
        }
        return edit.done();
    }

    private static long hash(byte[] bytes, int offset, int length) {
        return Hashing.xxh3_64().hashBytesToLong(bytes, offset, length);
    }
}
