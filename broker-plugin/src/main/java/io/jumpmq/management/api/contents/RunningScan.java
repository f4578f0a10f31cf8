package io.jumpmq.management.api.contents;

import io.jumpmq.broker.queue.port.RunningPage;
import io.jumpmq.broker.queue.port.RunningPage.Running;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * The oldest of a queue's unsettled deliveries that match a search. The queue's loop only copies one page at a time, and the
 * caller's thread searches and sorts.
 *
 * @param total how many match
 * @param nowMillis the queue's time at the end of the scan
 */
record RunningScan(List<Running> oldestFirst, int total, long nowMillis) {
    /** @param pages reads the page that begins at a slot */
    static RunningScan of(IntFunction<RunningPage> pages, Predicate<Running> search, int limit) {
        NavigableSet<Running> oldest = new TreeSet<>(Running::compareAge);
        int total = 0;
        RunningPage page = pages.apply(0);
        while (true) {
            for (Running delivery : page.deliveries()) {
                if (search.test(delivery)) {
                    total++;
                    oldest.add(delivery);
                    if (oldest.size() > limit) {
                        oldest.pollLast();
                    }
                }
            }
            if (page.next() >= page.slots()) {
                return new RunningScan(List.copyOf(oldest), total, page.nowMillis());
            }
            int slots = page.slots();
            page = pages.apply(page.next());
            if (page.slots() > slots) { // The table has grown, so some deliveries would count twice.
                return of(pages, search, limit);
            }
        }
    }
}
