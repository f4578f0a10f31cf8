package io.jumpmq.broker.queue.dedup;

import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StateSlot;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Stores the deduplication ids of persistent messages in the queue's log. A stored message contains its own id, so the
 * two become safe together. Before the message is deleted from the log, its id is copied to a <i>page</i>: a
 * {@linkplain StateRecords state record} that holds a list of ids.
 *
 * <p>The messages whose ids are in no page yet are the <i>tail</i>. They were all appended within {@link
 * #TAIL_POSITIONS} positions and {@link #TAIL_MILLIS} ms after the last page. So recovery has to read only that part of
 * the log to find their ids, and knows roughly when they arrived.
 */
final class IdLog {
    static final int TAIL_POSITIONS = 1024;
    static final int TAIL_MILLIS = 100;

    // Recent small pages are merged into one when they hold MERGE_IDS ids in total, or when there are MERGE_PAGES of
    // them.
    private static final int MERGE_IDS = 1000;
    private static final int MERGE_PAGES = 256;

    private static final long NO_TAIL = Long.MAX_VALUE;

    /**
     * A page in the log.
     *
     * @param end the sequence number, in the {@link IdSet}, that follows the page's last id
     */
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

    /** Notes that a message was appended to the log, and that its id is in the {@link IdSet} but in no page yet. */
    void appended(long position) {
        tailPosition = Math.min(tailPosition, position);
    }

    /**
     * Called before messages are deleted from the log or marked as dead. It writes a page if any of their ids may not
     * be in a page yet.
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

    /** Registers a page that recovery has found at this position, after its ids were added to the {@link IdSet}. */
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
