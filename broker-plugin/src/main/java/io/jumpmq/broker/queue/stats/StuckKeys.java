package io.jumpmq.broker.queue.stats;

import java.util.List;

/** How many keys of a queue are stuck, and the oldest of them. */
public record StuckKeys(int total, List<StuckKey> oldestFirst) {}
