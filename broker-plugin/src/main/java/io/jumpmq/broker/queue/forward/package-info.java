/** Sends dead letters and due messages to other queues, and retries until these confirm them. */
@NullMarked
package io.jumpmq.broker.queue.forward;

import org.jspecify.annotations.NullMarked;
