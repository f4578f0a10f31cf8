/** The routes for connections, channels and consumers, and the search for the connections that consume from a queue. */
@NullMarked
package io.jumpmq.management.api.connections;

import org.jspecify.annotations.NullMarked;
