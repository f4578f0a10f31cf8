/** Compact structures for numbers and positions, which know nothing of messages. */
@NullMarked
package io.jumpmq.broker.queue.index;

import org.jspecify.annotations.NullMarked;
