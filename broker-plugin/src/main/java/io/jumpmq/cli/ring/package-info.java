/** {@code jumpmq ring} and {@code jumpmq elastic}: inspect and change how keys map to queues. */
@NullMarked
package io.jumpmq.cli.ring;

import org.jspecify.annotations.NullMarked;
