/**
 * Ready messages, in memory or paged out, and the pager that all kinds of queue share.
 *
 * <ul>
 *   <li>A {@link Backlog} holds a queue's ready messages. A classic or quorum queue has a
 *       {@link PriorityBacklog}, with one {@link PagedSequence} for each priority.
 *   <li>The {@link Pager} pages messages out and loads them; its owner only chooses the positions. Each load first
 *       reserves memory from the node's {@link io.jumpmq.broker.flow.MemoryBudget}.
 *   <li>{@link QueueStorage} writes to the log, and counts the messages in memory and those that are paged out.
 *   <li>The {@link Gate} holds the newer messages of the keys that a ring has moved, and exempts them from TTLs and
 *       length limits.
 * </ul>
 */
@NullMarked
package io.jumpmq.broker.queue.backlog;

import org.jspecify.annotations.NullMarked;
