/** An elastic queue's ready messages by bucket, tenant and key, and the rule that keeps each key in order. */
@NullMarked
package io.jumpmq.broker.queue.elastic.lines;

import org.jspecify.annotations.NullMarked;
