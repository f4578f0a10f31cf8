package io.jumpmq.broker.queue.elastic;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The {@link KeyLine}s of one shared line, as {@link ParkedKeys} indexes them. */
final class KeyLines {
    final Map<Long, KeyLine> byHash = new HashMap<>();

    /** The lines that are not parked, by the position of their oldest message. */
    final TreeMap<Long, KeyLine> unparked = new TreeMap<>();

    /** Those lines and the shared line, in the order of their next turns. */
    final Set<MessageLine> turns = new LinkedHashSet<>();

    int parkedMessages;
    int unparkedMessages;

    KeyLines(SharedLine shared) {
        turns.add(shared);
    }
}
