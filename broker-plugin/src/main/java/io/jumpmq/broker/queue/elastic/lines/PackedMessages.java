package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.KeyRows;
import io.jumpmq.broker.queue.index.PositionList;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The messages of parked keys in a compact form: one row for each key, without a {@link KeyLine} or a {@link SharedLine}.
 * They are all paged out. A key gets its line back whenever the queue needs one of its messages.
 */
public final class PackedMessages {
    /** The memory of a {@link Row} with few positions. */
    private static final int POSITIONS_BYTES = 136;

    /** The packed messages of one tenant. Its rows are ranked by the position of their oldest message. */
    static final class OfTenant implements KeyRows.Group {
        private final TenantBacklog tenant;
        private final IdHeap rows;
        private int count;

        /** No message of these rows has a higher position. */
        private long last;

        private OfTenant(TenantBacklog tenant, IdHeap rows) {
            this.tenant = tenant;
            this.rows = rows;
        }

        @Override
        public IdHeap rows() {
            return rows;
        }

        int count() {
            return count;
        }

        /** A lower bound for its positions above this one; {@link PositionList#NONE} if it has none. */
        long after(long position) {
            return position >= last ? PositionList.NONE : Math.max(position + 1, rows.firstKey());
        }
    }

    /**
     * A key's messages.
     *
     * @param positions null if the key has one message. Its position is then the row's rank
     * @param seen see {@link MessageLine#seen}
     */
    private record Row(@Nullable PositionList positions, long seen) {
        static final Row ONE_SEEN = new Row(null, Long.MAX_VALUE);
        static final Row ONE_UNSEEN = new Row(null, -1);
    }

    private final Buckets buckets;
    private final KeyRows<OfTenant, Row> rows = new KeyRows<>();

    /** The tenants that have packed messages, by the position of their oldest. */
    private final TreeMap<Long, OfTenant> byAge = new TreeMap<>();

    private int count;
    private long footprint;
    private long seen = -1;

    PackedMessages(Buckets buckets) {
        this.buckets = buckets;
    }

    int keys() {
        return rows.size();
    }

    int count() {
        return count;
    }

    long footprint() {
        return footprint;
    }

    boolean has(long hash) {
        return rows.find(hash) != IdHeap.NONE;
    }

    /** The position of the oldest message, or {@link PositionList#NONE}. */
    long firstPosition() {
        return byAge.isEmpty() ? PositionList.NONE : byAge.firstKey();
    }

    /** The hash of that message's key, which must exist. */
    long oldestKey() {
        return rows.key(byAge.firstEntry().getValue().rows.first());
    }

    /** No message with a higher position has been delivered before. */
    public long seen() {
        return seen;
    }

    /** The positions of the messages that may have been delivered before, by their rows or by another test. */
    public LongStream seenPositions(LongPredicate alsoSeen) {
        return rowsWithMessages().mapToLong(row -> row).flatMap(number -> {
            Row row = rows.value((int) number);
            return (row.positions == null ? LongStream.of(firstOf((int) number)) : row.positions.stream())
                    .filter(position -> position <= row.seen || alsoSeen.test(position));
        });
    }

    /** The hashes of the keys that have a message before a position. */
    public LongStream keysBefore(long position) {
        return rowsWithMessages().filter(row -> firstOf(row) < position).mapToLong(rows::key);
    }

    private IntStream rowsWithMessages() {
        return IntStream.range(0, rows.size()).filter(row -> rows.group(row) != null);
    }

    private long firstOf(int row) {
        return Objects.requireNonNull(rows.group(row)).rows.keyOf(row);
    }

    /** Takes the messages of a line, which must all be paged out. */
    void pack(KeyLine line) {
        TenantBacklog tenant = line.shared().tenant();
        OfTenant group = Objects.requireNonNullElseGet(tenant.packed(), () -> new OfTenant(tenant, rows.newHeap()));
        long first = line.headPosition();
        int messages = line.count();
        Row row = first <= line.seen() ? Row.ONE_SEEN : Row.ONE_UNSEEN;
        if (messages > 1) {
            PositionList positions = new PositionList();
            positions.takeFrom(line.pagedOut());
            row = new Row(positions, line.seen());
        }
        line.pagedOut().clear();
        seen = Math.max(seen, first <= line.seen() ? line.seen() : -1);
        group.last = Math.max(group.last, line.lastMoved());
        byAge.remove(group.rows.firstKey());
        rows.add(line.hash(), group, first, row);
        recount(group, line.shared().bucket(), row, messages);
    }

    /** Removes a packed key, and returns its new line; null if its messages were {@linkplain #dropMessages dropped}. */
    @Nullable KeyLine unpack(Bucket bucket, long hash) {
        int number = rows.find(hash);
        OfTenant group = rows.group(number);
        if (group == null) {
            rows.remove(number);
            return null;
        }
        Row row = rows.value(number);
        KeyLine line = buckets.table().open(group.tenant, bucket).openLineOf(hash, true);
        if (row.positions == null) {
            line.pagedOut().add(firstOf(number));
        } else {
            line.pagedOut().takeFrom(row.positions);
        }
        line.entering(line.pagedOut().last());
        line.markSeen(Math.min(row.seen, line.pagedOut().last()));
        byAge.remove(group.rows.firstKey());
        rows.remove(number);
        recount(group, bucket, row, -line.count());
        return line;
    }

    /** Counts the messages of a row that was added, or with a negative number of one that was removed. */
    private void recount(OfTenant group, Bucket bucket, Row row, int messages) {
        group.count += messages;
        group.tenant.setPacked(group.count == 0 ? null : group);
        if (group.count > 0) {
            byAge.put(group.rows.firstKey(), group);
        }
        bucket.addPacked(messages);
        count += messages;
        footprint +=
                (long) Integer.signum(messages) * (KeyRows.ROW_BYTES + (row.positions == null ? 0 : POSITIONS_BYTES));
        seen = count == 0 ? -1 : seen;
    }

    /** Forgets all messages. Their keys stay parked. */
    public void dropMessages() {
        byAge.values().forEach(group -> group.tenant.setPacked(null));
        byAge.clear();
        rows.leaveGroups();
        buckets.forEach(bucket -> bucket.addPacked(-bucket.packed()));
        count = 0;
        footprint = 0;
        seen = -1;
    }
}
