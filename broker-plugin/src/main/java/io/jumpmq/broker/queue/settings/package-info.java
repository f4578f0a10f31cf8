/** The immutable rules of a queue and of its members, as read from arguments and policies. */
@NullMarked
package io.jumpmq.broker.queue.settings;

import org.jspecify.annotations.NullMarked;
