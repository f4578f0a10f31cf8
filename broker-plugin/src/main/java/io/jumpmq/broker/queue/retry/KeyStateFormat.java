package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.retry.OutageEvidence.Marks;
import io.jumpmq.broker.queue.stats.StuckKey;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns a {@link KeyState} into a few bytes, and back. They hold the length of the key, the key, and then numbers, each
 * in as few bytes as it needs. Zeros at the end are left out, so a key that is only postponed takes the least. The bytes
 * are never stored.
 */
final class KeyStateFormat {
    private static final int POSTPONED = 1;
    private static final int DUE_BY_CHOICE = 2;
    private static final int HAS_OUTAGE = 4;
    private static final int REFUSED_ALONE = 8;
    private static final int DUE_BY_SYSTEM_CLOCK = 16;

    private static final int MAX_NUMBER_BYTES = 10;
    private static final StuckKey.Exemption[] EXEMPTIONS = StuckKey.Exemption.values();
    private static final Settlement[] OUTCOMES = Settlement.values();

    private KeyStateFormat() {}

    @SuppressWarnings("EnumOrdinal")
    static byte[] encode(KeyState state) {
        Marks ofQueue = state.queueMarks();
        Marks ofTenant = state.tenantMarks();
        long[] numbers = {
            (state.isPostponed ? POSTPONED : 0)
                    | (state.isDueByChoice ? DUE_BY_CHOICE : 0)
                    | (state.outage == null ? 0 : HAS_OUTAGE)
                    | (state.isRefusedAlone ? REFUSED_ALONE : 0)
                    | (state.isDueBySystemClock ? DUE_BY_SYSTEM_CLOCK : 0),
            state.position,
            state.acquiredCount,
            state.exemption == null ? 0 : 1 + state.exemption.ordinal(),
            state.lastOutcome == null ? 0 : 1 + state.lastOutcome.ordinal(),
            state.isPostponed ? 0 : state.sinceMillis,
            state.deliveryCount,
            state.delays,
            ofQueue.successesAtFirstFailure + 1,
            ofQueue.successesAtLastFailure - ofQueue.successesAtFirstFailure,
            firstDeliveryOf(ofQueue, state),
            ofTenant.successesAtFirstFailure + 1,
            ofTenant.successesAtLastFailure - ofTenant.successesAtFirstFailure,
            firstDeliveryOf(ofTenant, state),
            state.timeouts,
            state.yields,
            state.backOffs,
            state.successesAtBackOff
        };
        int count = numbers.length;
        while (count > 0 && numbers[count - 1] == 0) {
            count--;
        }
        ByteBuffer out = ByteBuffer.allocate(state.key.length + (1 + count) * MAX_NUMBER_BYTES);
        write(out, state.key.length);
        out.put(state.key);
        Arrays.stream(numbers, 0, count).forEach(number -> write(out, number));
        return Arrays.copyOf(out.array(), out.position());
    }

    /** The time relative to that at which the key got stuck, which is a small number. */
    private static long firstDeliveryOf(Marks marks, KeyState state) {
        return marks.successesAtFirstFailure < 0
                ? 0
                : marks.firstDeliveredMillis - (state.isPostponed ? 0 : state.sinceMillis);
    }

    /** @param outage the one that counts the failures of the key's tenant */
    static KeyState decode(long id, byte[] bytes, @Nullable Outage outage) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        byte[] key = new byte[(int) read(in)];
        in.get(key);
        KeyState state = new KeyState(id, key, 0);
        long flags = read(in);
        state.isPostponed = (flags & POSTPONED) != 0;
        state.isDueByChoice = (flags & DUE_BY_CHOICE) != 0;
        state.outage = (flags & HAS_OUTAGE) == 0 ? null : outage;
        state.isRefusedAlone = (flags & REFUSED_ALONE) != 0;
        state.isDueBySystemClock = (flags & DUE_BY_SYSTEM_CLOCK) != 0;
        state.position = read(in);
        state.acquiredCount = (int) read(in);
        state.exemption = constantOf(EXEMPTIONS, read(in));
        state.lastOutcome = constantOf(OUTCOMES, read(in));
        state.sinceMillis = read(in);
        state.deliveryCount = (int) read(in);
        state.delays = (int) read(in);
        for (Marks marks : List.of(state.queueMarks(), state.tenantMarks())) {
            marks.successesAtFirstFailure = read(in) - 1;
            marks.successesAtLastFailure = marks.successesAtFirstFailure + read(in);
            marks.firstDeliveredMillis = state.sinceMillis + read(in);
        }
        state.timeouts = (int) read(in);
        state.yields = (int) read(in);
        state.backOffs = (int) read(in);
        state.successesAtBackOff = read(in);
        return state;
    }

    /** Whether the bytes are those of this key. It costs less than decoding them. */
    static boolean hasKey(byte[] bytes, byte[] key) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return read(in) == key.length
                && Arrays.equals(bytes, in.position(), in.position() + key.length, key, 0, key.length);
    }

    private static <T> @Nullable T constantOf(T[] constants, long number) {
        return number == 0 ? null : constants[(int) number - 1];
    }

    /** Writes seven bits in each byte. The lowest bit is the sign, so that a small negative number is short too. */
    private static void write(ByteBuffer out, long number) {
        long bits = (number << 1) ^ (number >> 63);
        for (; (bits & ~0x7fL) != 0; bits >>>= 7) {
            out.put((byte) (bits | 0x80));
        }
        out.put((byte) bits);
    }

    private static long read(ByteBuffer in) {
        long bits = 0;
        for (int shift = 0; in.hasRemaining(); shift += 7) {
            byte part = in.get();
            bits |= (long) (part & 0x7f) << shift;
            if (part >= 0) {
                break;
            }
        }
        return (bits >>> 1) ^ -(bits & 1);
    }
}
