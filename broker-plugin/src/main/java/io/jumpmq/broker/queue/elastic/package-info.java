/**
 * The elastic queue: buckets of keys, the members that own them, and the hand-over between members.
 *
 * <p>An elastic queue has its own backlog ({@link BucketBacklog}), feed ({@link ElasticFeed}) and dispatcher
 * ({@link io.jumpmq.broker.queue.elastic.members.ElasticMembers}). The
 * {@link io.jumpmq.broker.queue.elastic.turns.Turns} choose the next message, and the {@link DeliveryRule} decides
 * whether that message may leave; see {@code docs/internals/next-message.md}.
 *
 * <p>Each subpackage may use only those after it:
 *
 * <ul>
 *   <li>{@code diagnosis}: verdicts, warnings and listings for operators
 *   <li>{@code balancing}: measures lag, and moves or lends buckets
 *   <li>{@code members}: the consumers and their buckets
 *   <li>{@code paging}: which messages go to disk, and which are loaded next
 *   <li>{@code lines}: the ready messages, by bucket, tenant and key
 *   <li>{@code turns}: the order in which the lines are served
 *   <li>{@code keys}: a message's key and tenant
 * </ul>
 */
@NullMarked
package io.jumpmq.broker.queue.elastic;

import org.jspecify.annotations.NullMarked;
