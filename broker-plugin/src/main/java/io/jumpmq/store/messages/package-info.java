/** One segmented log for the messages of all queues, with its index, recovery and compaction. One thread drives it. */
@NullMarked
package io.jumpmq.store.messages;

import org.jspecify.annotations.NullMarked;
