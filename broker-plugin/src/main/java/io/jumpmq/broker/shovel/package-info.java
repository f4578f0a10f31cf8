/** Runs dynamic shovels: chooses their node, connects their ends, and transfers their messages. */
@NullMarked
package io.jumpmq.broker.shovel;

import org.jspecify.annotations.NullMarked;
