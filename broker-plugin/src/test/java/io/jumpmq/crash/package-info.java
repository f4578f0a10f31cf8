/** Tests that kill a server under load, and check what its clients find afterwards. */
@NullMarked
package io.jumpmq.crash;

import org.jspecify.annotations.NullMarked;
