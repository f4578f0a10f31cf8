/** A queue's entries, and the log to which it writes them. */
@NullMarked
package io.jumpmq.broker.queue.log;

import org.jspecify.annotations.NullMarked;
