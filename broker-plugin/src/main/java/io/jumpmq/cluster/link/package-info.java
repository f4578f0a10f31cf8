/**
 * Authenticated connections between nodes. Each carries lanes: ordered streams between a local and a remote event loop.
 * The packages that open lanes define their messages.
 *
 * <p>{@link Links} keeps the connections and opens their lanes, and {@link Rpc} sends single requests over them.
 */
@NullMarked
package io.jumpmq.cluster.link;

import org.jspecify.annotations.NullMarked;
