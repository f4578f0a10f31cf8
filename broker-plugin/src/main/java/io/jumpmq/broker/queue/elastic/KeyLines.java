package io.jumpmq.broker.queue.elastic;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** The {@link KeyLine}s of one bucket, as {@link ParkedKeys} indexes them. */
final class KeyLines {
    final Map<Long, KeyLine> byHash = new HashMap<>();

    /** The lines that are no longer parked, by the position of their oldest message. */
    final TreeMap<Long, KeyLine> resumed = new TreeMap<>();

    int parkedMessages;
}
