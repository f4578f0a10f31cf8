package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;

/**
 * The first part of a {@link KeyRange}. It may be empty although later pages are not.
 *
 * @param messages the key's ready and unsettled messages, by position
 * @param ready how many of them were ready. After a purge, how many it has dropped
 * @param unsettled how many of them consumers hold
 * @param unreadable how many damaged messages may belong to the key
 * @param next the position at which the next page begins
 * @param before the end of the range, lowered to the position of the next publish
 */
public record KeyPage(
        List<LogListener.Stored> messages, int ready, int unsettled, int unreadable, long next, long before) {
    public boolean isLast() {
        return next >= before;
    }
}
