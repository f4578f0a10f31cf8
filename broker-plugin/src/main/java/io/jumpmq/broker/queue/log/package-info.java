/**
 * A queue's entries, and the log to which it writes them.
 *
 * <p>The store implements {@link MessageLog}. For a classic queue, {@link WriteBehindLog} may delay a write briefly, so
 * that a message that is acknowledged meanwhile is never written. {@link StateRecords} keeps deduplication ids, stamps,
 * pauses, barriers, the gate and assignment numbers as entries of the same log.
 */
@NullMarked
package io.jumpmq.broker.queue.log;

import org.jspecify.annotations.NullMarked;
