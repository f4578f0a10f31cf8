/** Reads the keys and tenants of an elastic queue's messages, and measures how they spread over the buckets. */
@NullMarked
package io.jumpmq.broker.queue.elastic.keys;

import org.jspecify.annotations.NullMarked;
