package io.jumpmq.broker.queue.dedup;

import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StateSlot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Stores the deduplication ids of persistent messages in the queue's log. A stored message contains its own id, so the
 * two become safe together. Before the message is deleted from the log, its id is copied to a <i>page</i>: an entry of
 * the {@link StateRecords} at a later position.
 *
 * <p>The messages whose ids are in no page yet are the <i>tail</i>. They lie within {@link #TAIL_POSITIONS} and {@link
 * #TAIL_MILLIS} of the last page, where recovery looks for them.
 */
final class IdLog {
    static final int TAIL_POSITIONS = 1024;
    static final int TAIL_MILLIS = 100;

    // Small pages are merged when they reach this number of ids, or this number of pages.
    private static final int MERGE_IDS = 1000;
    private static final int MERGE_PAGES = 256;

    private static final long NO_TAIL = Long.MAX_VALUE;

    /** @param end the {@link IdSet}'s sequence number after the page's last id */
    private record Page(long position, long end) {}

    private final IdSet ids;
    private final StateRecords states;
    private final ArrayDeque<Page> pages = new ArrayDeque<>(0);

    // The last pages, which are not merged yet: their number, and the sequence number of their first id.
    private int smallPages;
    private long smallFrom;

    private long tailPosition = NO_TAIL;
    private long pageMillis = Long.MIN_VALUE;
    private long lastMillis;

    IdLog(IdSet ids, StateRecords states) {
        this.ids = ids;
        this.states = states;
    }

    /** Writes a page if the next message would otherwise lie too far from the last page for recovery to find it. */
    void beforeAppend(long nextPosition, long nowMillis) {
        lastMillis = nowMillis;
        if (pages.isEmpty()
                || nextPosition - pages.getLast().position > TAIL_POSITIONS
                || nowMillis - TAIL_MILLIS > pageMillis) {
            write();
        }
    }

    /** Adds a stored message, whose id is in the set, to the tail. */
    void appended(long position) {
        tailPosition = Math.min(tailPosition, position);
    }

    /**
     * Writes a page if messages of the tail may be deleted or marked as dead next.
     *
     * @param position the highest position that may be affected
     */
    void beforeRemoval(long position) {
        if (position >= tailPosition) {
            write();
        }
    }

    private void write() {
        long from = pages.isEmpty() ? ids.first() : pages.getLast().end;
        smallFrom = smallPages == 0 ? from : smallFrom;
        List<Long> merged = new ArrayList<>();
        if (ids.end() - smallFrom >= MERGE_IDS || smallPages >= MERGE_PAGES) {
            from = smallFrom;
            for (; smallPages > 0; smallPages--) {
                merged.add(pages.removeLast().position);
            }
        } else {
            smallPages++;
        }
        byte[] page = IdPage.encode(lastMillis, ids, from, ids.end());
        pages.add(new Page(states.append(StateSlot.IDS, page, true, merged), ids.end()));
        pageMillis = lastMillis;
        tailPosition = NO_TAIL;
    }

    /** Recovery has added the ids of the page at this position to the set. */
    void recovered(long position) {
        pages.add(new Page(position, ids.end()));
    }

    /**
     * Deletes each page whose ids have all expired or been evicted. Recovery also needs a page to find the messages
     * that follow it, so a page stays until the ids of the next page are gone too.
     */
    void trim() {
        while (!pages.isEmpty()) {
            Page oldest = pages.remove();
            if ((pages.isEmpty() ? ids.end() : pages.element().end) > ids.first()) {
                pages.addFirst(oldest);
                return;
            }
            states.delete(oldest.position);
            smallPages = Math.min(smallPages, pages.size());
        }
        tailPosition = NO_TAIL;
    }
}
