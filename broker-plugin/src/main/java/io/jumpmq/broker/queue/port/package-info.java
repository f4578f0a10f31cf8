/** How sessions and other nodes use a queue: its interfaces, requests and replies. */
@NullMarked
package io.jumpmq.broker.queue.port;

import org.jspecify.annotations.NullMarked;
