/** Moves an elastic queue's messages between its lines and the log. */
@NullMarked
package io.jumpmq.broker.queue.elastic.paging;

import org.jspecify.annotations.NullMarked;
