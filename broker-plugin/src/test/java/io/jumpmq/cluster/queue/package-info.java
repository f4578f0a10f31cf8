/** Tests of access to queues on other nodes. */
@NullMarked
package io.jumpmq.cluster.queue;

import org.jspecify.annotations.NullMarked;
