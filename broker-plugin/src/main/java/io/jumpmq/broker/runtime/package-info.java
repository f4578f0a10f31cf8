/** Runs queues on their loops and connects them to publishers, the store, the catalog and other nodes. */
@NullMarked
package io.jumpmq.broker.runtime;

import org.jspecify.annotations.NullMarked;
