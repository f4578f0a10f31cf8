/** The backlog of a delayed exchange, ordered by due time. */
@NullMarked
package io.jumpmq.broker.queue.delay;

import org.jspecify.annotations.NullMarked;
