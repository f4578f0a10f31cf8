/** Messages as their publishers sent them. They are immutable, and shared by all queues and threads. */
@NullMarked
package io.jumpmq.broker.message;

import org.jspecify.annotations.NullMarked;
