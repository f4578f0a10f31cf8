/** A server that is killed under load, and what its clients find afterwards. */
@NullMarked
package io.jumpmq.crash;

import org.jspecify.annotations.NullMarked;
