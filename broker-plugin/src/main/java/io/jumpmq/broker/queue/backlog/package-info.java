/** Ready messages, in memory or paged out, and the pager that all kinds of queue share. */
@NullMarked
package io.jumpmq.broker.queue.backlog;

import org.jspecify.annotations.NullMarked;
