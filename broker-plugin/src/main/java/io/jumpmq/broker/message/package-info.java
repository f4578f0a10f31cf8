/**
 * Messages as their publishers sent them. They are immutable, and shared by all queues and threads.
 *
 * <p>A {@link Message} keeps its header and body encoded as they arrived, and its {@link MessageFormat} tells in which
 * protocol's encoding.
 */
@NullMarked
package io.jumpmq.broker.message;

import org.jspecify.annotations.NullMarked;
