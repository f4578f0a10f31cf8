/** Takes messages from a queue to another place without loss and in order: for moves, redrive, retirement and shovels. */
@NullMarked
package io.jumpmq.broker.transfer;

import org.jspecify.annotations.NullMarked;
