package io.jumpmq.broker.queue.elastic.paging;

import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.index.PositionList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Reads on in the shared lines whose loaded messages have all stepped aside, because another key may wait behind them. Each
 * load reads twice as many of a line's messages as the one before.
 */
final class KeySearch {
    private final Buckets buckets;

    /** The lines, each with the number of messages to read next. */
    private final Map<SharedLine, Integer> depths = new LinkedHashMap<>(0);

    KeySearch(Buckets buckets) {
        this.buckets = buckets;
    }

    boolean isActive() {
        return !depths.isEmpty();
    }

    /** Adds about {@code count} messages to a load. If the lines want more, the oldest go first, so that they share one pass over the log. */
    void addTo(Load load, int count) {
        int each = Math.min(count, Math.max(1, 2 * count / depths.size()));
        long[] wanted = new long[each * depths.size()];
        int size = 0;
        for (Map.Entry<SharedLine, Integer> entry : depths.entrySet()) {
            size = entry.getKey().pagedOut().copy(wanted, size, size + Math.min(each, entry.getValue()));
        }
        Arrays.sort(wanted, 0, size);
        long last = size > count ? wanted[count - 1] : PositionList.NONE;
        for (var entries = depths.entrySet().iterator(); entries.hasNext(); ) {
            Map.Entry<SharedLine, Integer> entry = entries.next();
            SharedLine line = entry.getKey();
            load.add(line, Math.min(each, entry.getValue()), last);
            if (!line.needsLoad()) {
                entries.remove();
                update(line);
            } else if (line.headPosition() <= last) {
                entries.remove();
            }
        }
    }

    /** Continues in the lines of a load that has reached this many messages, after those have been placed. */
    void loaded(Load load, int reached) {
        for (int i = 0; i < reached; i++) {
            if (load.lineAt(i) instanceof SharedLine shared && shared.needsLoad() && shared.mayHideOtherKey()) {
                depths.merge(shared, 2, Integer::sum);
            }
        }
        for (MessageLine line : load.lines()) {
            if (line instanceof SharedLine shared) {
                update(shared);
            }
        }
    }

    private void update(SharedLine line) {
        if (line.setSearched(isActive() && depths.containsKey(line))) {
            buckets.changed(line);
        }
    }
}
