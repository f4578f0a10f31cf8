/** The threads that write, flush and load messages for the queues, with group commit. */
@NullMarked
package io.jumpmq.store.writer;

import org.jspecify.annotations.NullMarked;
