/** Where queues and their replicas are, and which nodes can hold them. */
@NullMarked
package io.jumpmq.broker.catalog.replica;

import org.jspecify.annotations.NullMarked;
