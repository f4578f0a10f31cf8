package io.jumpmq.broker.queue.tenant;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.stored.LogListener;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Stores the names of the tenants' numbers in the queue's log. One state record has a page of consecutive numbers, so
 * that a new leader reads few records. It consists of the page's number in 2 bytes, and then of each tenant's number in 2
 * bytes, the length of its name in 1 byte, and the name.
 */
final class TenantRecords {
    private static final int PAGE_SIZE = 32;
    private static final int MAX_RECORD_BYTES =
            Character.BYTES + PAGE_SIZE * (Character.BYTES + 1 + TenantNames.MAX_BYTES);

    private final StateRecords records;

    /** The position of each page's record. */
    private final Map<Integer, Long> positions = new HashMap<>();

    /** The names that recovery has found so far, by number. */
    private final TreeMap<Integer, String> found = new TreeMap<>();

    TenantRecords(StateRecords records) {
        this.records = records;
    }

    /** The lowest number that shares its record with this one. */
    static int firstOfPage(int number) {
        return number - number % PAGE_SIZE;
    }

    /** Replaces the record that has this number. */
    void save(int changed, IntFunction<@Nullable Tenant> byNumber) {
        int page = changed / PAGE_SIZE;
        ByteBuffer out = ByteBuffer.allocate(MAX_RECORD_BYTES).putChar((char) page);
        for (int number = page * PAGE_SIZE; number < (page + 1) * PAGE_SIZE; number++) {
            Tenant tenant = byNumber.apply(number);
            if (tenant != null) {
                byte[] name = tenant.name().getBytes(UTF_8);
                out.putChar((char) number).put((byte) name.length).put(name);
            }
        }
        byte[] value = new byte[out.position()];
        out.get(0, value);
        Long old = positions.get(page);
        positions.put(
                page,
                records.append(StateSlot.TENANTS, value, records.isDurable(), old == null ? List.of() : List.of(old)));
    }

    /** Reads a record that the log had when the queue started. Records are passed in the order of their positions. */
    void recovered(LogListener.Stored record) {
        ByteBuffer in = ByteBuffer.wrap(record.message().body());
        int page = in.getChar();
        Long replaced = positions.put(page, record.position());
        if (replaced != null) {
            found.subMap(page * PAGE_SIZE, (page + 1) * PAGE_SIZE).clear();
            records.delete(replaced);
        }
        while (in.hasRemaining()) {
            int number = in.getChar();
            byte[] name = new byte[Byte.toUnsignedInt(in.get())];
            in.get(name);
            found.put(number, new String(name, UTF_8));
        }
    }

    /** Returns the recovered names by number, and forgets them. */
    Map<Integer, String> takeRecovered() {
        Map<Integer, String> all = new TreeMap<>(found);
        found.clear();
        return all;
    }
}
