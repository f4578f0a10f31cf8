/** An elastic queue's consumers: their members, the buckets that those own, and how each consumer works. */
@NullMarked
package io.jumpmq.broker.queue.elastic.members;

import org.jspecify.annotations.NullMarked;
