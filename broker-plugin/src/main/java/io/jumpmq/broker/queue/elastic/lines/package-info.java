/**
 * An elastic queue's ready messages by bucket, tenant and key, and the rule that keeps each key in order.
 *
 * <p>A bucket's messages wait in one {@link SharedLine} for each tenant. A key that would block the others gets its own
 * {@link KeyLine}. The {@link OrderRule} decides which messages may leave without harming a key's order.
 */
@NullMarked
package io.jumpmq.broker.queue.elastic.lines;

import org.jspecify.annotations.NullMarked;
