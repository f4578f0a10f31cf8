/** The entry points, {@code Main} and the embedding API, and the wiring that starts and stops a node in order. */
@NullMarked
package io.jumpmq.app;

import org.jspecify.annotations.NullMarked;
