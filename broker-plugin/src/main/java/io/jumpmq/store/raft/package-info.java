/** A cluster member's Raft log, vote and snapshot on disk, for MicroRaft. */
@NullMarked
package io.jumpmq.store.raft;

import org.jspecify.annotations.NullMarked;
