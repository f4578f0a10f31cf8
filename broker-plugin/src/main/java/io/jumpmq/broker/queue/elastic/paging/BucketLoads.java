package io.jumpmq.broker.queue.elastic.paging;

import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.UnsortedLine;
import io.jumpmq.broker.queue.elastic.turns.LoadChoice;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.elastic.turns.RankedLine;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the paged-out messages of an elastic queue that are loaded next. At most one load is in flight. It serves all
 * requests since the previous load: from members with capacity, from a get, and for dropping the oldest messages. While the queue has unsorted messages, each load also reads some of those, and the
 * next follows at once, because any key may wait behind them.
 */
public final class BucketLoads {
    /** The most that a load reads for all members. */
    private static final int MAX_LOAD_BYTES = 4 << 20;

    /**
     * How far a load for members may advance in the log, from the median position of the previous one. The unit is the number
     * of messages that all members may have in memory. It is below 1, so that members whose messages are older can catch up.
     */
    private static final double READ_AHEAD = 0.75;

    private final Buckets buckets;
    private final BucketPaging paging;
    private final Pager pager;
    private final QueueOutput output;
    private final KeySearch search;

    /** The members that wait for the next load, in the order in which they asked. */
    private final Set<Owner> waiting = new LinkedHashSet<>();

    /** The members for which the load in flight reads, each with the index of its first message there. */
    private final Map<Owner, Integer> starts = new LinkedHashMap<>(0);

    /** The line whose first message a {@code basic.get} waits for. */
    private @Nullable MessageLine fetched;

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

    /** The median position of the latest load for members. */
    private long middle;

    public BucketLoads(Buckets buckets, BucketPaging paging, Pager pager, QueueOutput output) {
        this.buckets = buckets;
        this.paging = paging;
        this.pager = pager;
        this.output = output;
        this.search = new KeySearch(buckets);
    }

    public boolean isInFlight() {
        return load != null;
    }

    /** Whether a load could start now. */
    public boolean isIdle() {
        return pager.isIdle();
    }

    // Requests for loads. Nothing is loaded before start().

    /**
     * Requests a load for a member if its oldest messages are paged out, or few are in memory. It is called when the
     * member has capacity, or has just taken a message.
     */
    public void supply(Owner member) {
        if (member.hasPagedOut() && member.wantsLoad(shareMessages())) {
            waiting.add(member);
        }
    }

    public void supplyOldest(boolean mayAccumulate) {
        accumulates &= mayAccumulate;
        wantsOldest = true;
    }

    public void supplyGet(MessageLine line, boolean mayAccumulate) {
        accumulates &= mayAccumulate;
        fetched = line;
    }

    /** Counts a message that was fetched or dropped. */
    public void tookOldest() {
        oldestTaken = Math.min(oldestTaken + 1, Pager.MAX_LOAD_MESSAGES);
    }

    public boolean isAsked() {
        return wantsOldest
                || fetched != null
                || !waiting.isEmpty()
                || search.isActive()
                || buckets.unsorted().maySort();
    }

    // Loading.

    /** How many messages one member may load: the members with a backlog share the memory equally. */
    private int shareMessages() {
        return messagesForOneOf(Math.max(1, buckets.turns().busyOwners()));
    }

    private int messagesForOneOf(int sharers) {
        int fitting = pager.messagesIn(paging.keepBytes(output.keepBytes()) / 2 / sharers);
        return Math.min(fitting, output.capacities().loadMessages());
    }

    /**
     * Loads the requested messages, as far as memory can be reserved. No load may be in flight.
     *
     * @param heldBytes the memory that the queue cannot page out
     */
    public void start(long heldBytes) {
        Load next = new Load(loadCount++);
        starts.clear();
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
        int ahead = messagesForOneOf(1);
        if (search.isActive() && pager.reserve(ahead, outstandingBytes)) {
            search.addTo(next, ahead);
        }
        long most = Math.min((long) share * waiting.size(), Math.max(1, MAX_LOAD_BYTES / pager.messageBytes()));
        if (most > 0 && pager.reserve(most, outstandingBytes)) {
            addMembers(next, share, next.size() + most);
        }
        if (buckets.unsorted().maySort() && pager.reserve(ahead, outstandingBytes)) {
            buckets.unsorted().chooseForSorting(ahead, next::add);
        }
        if (next.size() == 0) {
            pager.endLoad();
        } else {
            load = next;
            pager.load(next.positionsFrom(0));
        }
    }

    private void addOldest(Load next, int count) {
        ObjIntConsumer<SharedLine> addFront = (line, depth) -> next.addParts(line.front(), depth);
        MessageLine oldest = wantsOldest ? buckets.oldest() : null;
        int lines = buckets.table().busyLines() + buckets.parked().byAge().size();
        int depth = Math.max(1, count / Math.max(1, lines));
        if (fetched != null) {
            next.addParts(fetched, depth);
            buckets.gets().visitNext(count, addFront);
        }
        if (oldest != null) {
            buckets.unpackOldest(count - 1);
            next.add(oldest, oldest instanceof UnsortedLine ? count : depth);
            buckets.parked().byAge().headMap(buckets.table().firstLagPosition()).values().stream()
                    .limit(count)
                    .forEach(line -> next.add(line, depth));
            buckets.table().visitOldest(count - next.size(), addFront);
        }
        oldestTaken = 0;
    }

    /** Adds the waiting members' messages to a load, at most about {@code share} for each member. */
    private void addMembers(Load next, int share, long end) {
        int from = next.size();
        long horizon = middle
                + (long) (READ_AHEAD * share * Math.max(1, buckets.turns().busyOwners()));
        LoadChoice choice = new LoadChoice(buckets.turns(), share, horizon, targetFor(next));
        for (Iterator<Owner> members = waiting.iterator(); members.hasNext() && next.size() < end; ) {
            Owner member = members.next();
            members.remove();
            starts.put(member, next.size());
            choice.addFor(member);
        }
        long[] chosen = next.positionsFrom(from);
        Arrays.sort(chosen);
        middle = chosen.length == 0 ? middle : chosen[chosen.length / 2];
    }

    private LoadChoice.Target targetFor(Load next) {
        return new LoadChoice.Target() {
            @Override
            public RankedLine line(int id) {
                return buckets.table().line(id).ranked();
            }

            @Override
            public int add(int lineId, int depth, long last) {
                return next.addParts(buckets.table().line(lineId).next(), depth, last);
            }
        };
    }

    /** Receives loaded messages from the log, and wakes the members that waited for them. */
    public void loaded(LogListener.Loaded loaded) {
        Load asked = Objects.requireNonNull(load, "no load is in flight");
        load = null;
        int reached = 0;
        for (Pager.Page page : pager.pages(loaded)) {
            paging.loaded(asked.lineAt(reached++), page);
        }
        asked.lines().forEach(buckets::changed);
        search.loaded(asked, reached);
        for (Map.Entry<Owner, Integer> start : starts.entrySet()) {
            buckets.turns().awake().wake(start.getKey());
            if (start.getValue() >= reached) {
                waiting.add(start.getKey()); // The load ended before this member's messages, so it asks again.
            }
        }
    }
}
