package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the paged-out messages of an elastic queue that are loaded next. At most one load is in flight. It serves all
 * requests since the previous load: from members with capacity, from a get, and for dropping the oldest messages.
 */
final class BucketLoads {
    /** The most that a load reads for all members. */
    private static final int MAX_LOAD_BYTES = 4 << 20;

    /** While all members are busy, the tenants' unsorted messages are sorted this many times as fast as they are delivered. */
    private static final int SORTED_PER_DELIVERY = 4;

    /** The positions that one load reads from the log. Those of the same line are in ascending order. */
    private static final class Load {
        final long number;
        final List<MessageLine> lines = new ArrayList<>();

        /** The line of each element of {@link #positions}. */
        final List<MessageLine> lineAt = new ArrayList<>();

        /** The members whose messages it reads, each with the index of its first one in {@link #positions}. */
        final Map<ElasticMember, Integer> starts = new LinkedHashMap<>();

        long[] positions = new long[64];

        Load(long number) {
            this.number = number;
        }

        int size() {
            return lineAt.size();
        }

        /**
         * Adds about {@code depth} of a shared line's next messages to this load, beginning with its part {@code first}.
         * They come in equal numbers from the line itself and from the lines of its keys that are not parked.
         */
        void add(SharedLine shared, MessageLine first, int depth) {
            KeyLines keys = shared.keys;
            int part = keys == null ? depth : Math.max(1, depth / keys.turns.size());
            add(first, part);
            if (keys != null && depth > 1) {
                keys.turns.stream().limit(depth).forEach(line -> add(line, part));
            }
        }

        /** Adds the first messages of a line, unless its head is in memory or already asked for. */
        void add(MessageLine line, int depth) {
            if (line.lastLoad != number && line.needsLoad()) {
                line.lastLoad = number;
                lines.add(line);
                if (size() + depth > positions.length) {
                    positions = Arrays.copyOf(positions, 2 * (size() + depth));
                }
                for (int end = line.pagedOut.copy(positions, size(), size() + depth); size() < end; ) {
                    lineAt.add(line);
                }
            }
        }
    }

    private final Buckets buckets;
    private final BucketPaging paging;
    private final Pager pager;
    private final QueueOutput output;

    /** The members that wait for the next load, in the order in which they asked. */
    private final Set<ElasticMember> waiting = new LinkedHashSet<>();

    /** The line whose first message a {@code basic.get} waits for. */
    private @Nullable MessageLine fetched;

    /** How many of the tenants' unsorted messages the next load may read. */
    private int sortable;

    private boolean wantsOldest;

    /**
     * Whether the messages loaded for a get or for dropping may pile up in memory. If so, the load must wait for a
     * memory reservation.
     */
    private boolean accumulates = true;

    /**
     * How many messages were fetched or dropped since the last load for a get or a drop. The next such load reads twice
     * as many.
     */
    private int oldestTaken;

    private @Nullable Load load;
    private long loadCount;

    BucketLoads(Buckets buckets, BucketPaging paging, Pager pager, QueueOutput output) {
        this.buckets = buckets;
        this.paging = paging;
        this.pager = pager;
        this.output = output;
    }

    boolean isInFlight() {
        return load != null;
    }

    /** Whether a load could start now. */
    boolean isIdle() {
        return pager.isIdle();
    }

    // Requests for loads. Nothing is loaded before start().

    /**
     * Requests a load for a member if its oldest messages are paged out, or few are in memory. It is called when the
     * member has capacity, or has just taken a message.
     */
    void supply(ElasticMember member) {
        if (member.pagedOut.firstPosition() < member.inMemory.firstPosition()
                || (!member.pagedOut.isEmpty()
                        && member.inMemory.size() <= Math.min(shareMessages(), member.pagedOut.size()) / 2)) {
            waiting.add(member);
        }
    }

    void supplyOldest(boolean mayAccumulate) {
        accumulates &= mayAccumulate;
        wantsOldest = true;
    }

    void supplyGet(MessageLine line, boolean mayAccumulate) {
        accumulates &= mayAccumulate;
        fetched = line;
    }

    /** Asks for as many unsorted messages as one load can read, because someone lacks messages. */
    void supplyUnsorted() {
        sortable = Pager.MAX_LOAD_MESSAGES;
    }

    void countDelivery() {
        sortable = Math.min(sortable + SORTED_PER_DELIVERY, Pager.MAX_LOAD_MESSAGES);
    }

    /** Whether the queue has unsorted messages that a load could read. */
    boolean maySort() {
        return buckets.tenantLines != null && buckets.tenantLines.maySort();
    }

    /** Counts a message that was fetched or dropped. */
    void tookOldest() {
        oldestTaken = Math.min(oldestTaken + 1, Pager.MAX_LOAD_MESSAGES);
    }

    boolean isAsked() {
        return wantsOldest || fetched != null || !waiting.isEmpty() || (sortable > 0 && maySort());
    }

    // Loading.

    /** How many messages one member may load: the members with a backlog share the memory equally. */
    private int shareMessages() {
        return Math.min(
                output.capacities().loadMessages(),
                pager.messagesIn(paging.keepBytes(output.keepBytes()) / 2 / Math.max(1, buckets.busyMembers())));
    }

    /**
     * Loads the requested messages, as far as memory can be reserved. No load may be in flight.
     *
     * @param heldBytes the memory that the queue cannot page out
     */
    void start(long heldBytes) {
        Load next = new Load(loadCount++);
        long outstandingBytes = heldBytes + pager.messageBytes();
        int share = shareMessages();
        pager.resume();
        if (wantsOldest || fetched != null) {
            int count = Math.min(share, 1 + 2 * oldestTaken);
            if (pager.reserve(count, accumulates ? outstandingBytes : 0)) {
                addOldest(next, count);
            }
            wantsOldest = false;
            fetched = null;
            accumulates = true;
        }
        long most = Math.min((long) share * waiting.size(), Math.max(1, MAX_LOAD_BYTES / pager.messageBytes()));
        if (most > 0 && pager.reserve(most, outstandingBytes)) {
            addMembers(next, share, next.size() + most);
        }
        int unsorted = Math.min(
                Math.min(sortable, output.capacities().loadMessages()),
                pager.messagesIn(paging.keepBytes(output.keepBytes()) / 2));
        if (unsorted > 0 && maySort() && pager.reserve(unsorted, outstandingBytes)) {
            Objects.requireNonNull(buckets.tenantLines).chooseForSorting(unsorted, next::add);
            sortable = 0;
        }
        if (next.size() == 0) {
            pager.endLoad();
        } else {
            load = next;
            pager.load(Arrays.copyOf(next.positions, next.size()));
        }
    }

    private void addOldest(Load next, int count) {
        int depth = Math.max(
                1,
                count
                        / Math.max(
                                1,
                                buckets.byAge.size() + buckets.restrainedByAge.size() + buckets.parked.byAge.size()));
        if (fetched != null) {
            next.add(fetched.shared(), fetched, depth);
        }
        MessageLine oldest = wantsOldest ? buckets.oldest() : null;
        if (oldest != null) {
            next.add(oldest, oldest instanceof UnsortedLine ? count : depth);
            buckets.parked.byAge.headMap(buckets.byAge.firstPosition()).values().stream()
                    .limit(count)
                    .forEach(line -> next.add(line, depth));
        }
        int[] visited = {0};
        for (BucketHeap heap : List.of(buckets.byAge, buckets.restrainedByAge)) {
            heap.visit(id -> {
                SharedLine line = buckets.shared(id);
                next.add(line, line.front(), depth);
                return ++visited[0] < count && next.size() < count;
            });
        }
        oldestTaken = 0;
    }

    /**
     * Adds the waiting members' messages to a load, at most about {@code share} for each member. That number is divided
     * equally among the member's lines, beginning with the line that delivers first.
     */
    private void addMembers(Load next, int share, long end) {
        for (Iterator<ElasticMember> members = waiting.iterator(); members.hasNext() && next.size() < end; ) {
            ElasticMember member = members.next();
            members.remove();
            int start = next.size();
            int depth = Math.max(1, share / Math.max(1, member.busyLines));
            BucketHeap inMemory = member.inMemory;
            next.starts.put(member, start);
            member.pagedOut.visit(id -> {
                SharedLine line = buckets.shared(id);
                int taken = next.size() - start;
                boolean isWanted =
                        taken + inMemory.size() < share || (taken < share && line.rank < inMemory.firstPosition());
                if (isWanted) {
                    next.add(line, Objects.requireNonNull(line.next), depth);
                }
                return isWanted;
            });
        }
    }

    /** Receives loaded messages from the log, and wakes the members that waited for them. */
    void loaded(LogListener.Loaded loaded) {
        Load asked = Objects.requireNonNull(load, "no load is in flight");
        load = null;
        int reached = 0;
        for (Pager.Page page : pager.pages(loaded)) {
            paging.loaded(asked.lineAt.get(reached++), page);
        }
        asked.lines.forEach(buckets::changed);
        for (Map.Entry<ElasticMember, Integer> start : asked.starts.entrySet()) {
            buckets.awake.wake(start.getKey());
            if (start.getValue() >= reached) {
                waiting.add(start.getKey()); // The load ended before this member's messages, so it asks again.
            }
        }
    }
}
