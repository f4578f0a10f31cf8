package io.jumpmq.broker.queue.elastic.lines;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The lines that have messages in memory, and some that no longer have any. A line that is discarded is removed. */
public final class ResidentLines {
    private Set<MessageLine> resident = new LinkedHashSet<>();

    /**
     * Inserts a ready message into a line in memory. It does not call {@link Buckets#changed}, because a loaded message was
     * already counted in its line.
     */
    public void insert(MessageLine line, BucketEntry entry) {
        line.insert(entry);
        if (line.setResident(true)) {
            resident.add(line);
        }
    }

    /** Returns the lines that may have messages in memory, and forgets them, because the caller empties them all. */
    public List<MessageLine> takeAll() {
        List<MessageLine> taken = new ArrayList<>(resident);
        taken.forEach(line -> line.setResident(false));
        resident = new LinkedHashSet<>();
        return taken;
    }

    void forget(MessageLine line) {
        if (line.setResident(false)) {
            resident.remove(line);
        }
    }
}
