/**
 * Authenticated connections between nodes. Each carries lanes: ordered streams between a local and a remote event loop.
 * The packages that open lanes define their messages.
 */
@NullMarked
package io.jumpmq.cluster.link;

import org.jspecify.annotations.NullMarked;
