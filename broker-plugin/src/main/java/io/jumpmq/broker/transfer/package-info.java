/**
 * Takes messages from a queue to another place without loss and in order: for moving messages, returning dead letters,
 * draining a queue from a ring, and shovels.
 */
@NullMarked
package io.jumpmq.broker.transfer;

import org.jspecify.annotations.NullMarked;
