/** Tests of the ends of shovels that use a connection. */
@NullMarked
package io.jumpmq.transport.shovel;

import org.jspecify.annotations.NullMarked;
