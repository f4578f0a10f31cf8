@NullMarked
package io.jumpmq.store.raft;

import org.jspecify.annotations.NullMarked;
