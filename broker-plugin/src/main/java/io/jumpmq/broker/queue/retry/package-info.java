/**
 * Delayed retries and pauses of a queue's keys. The queue's loop owns all state.
 *
 * <ul>
 *   <li>{@link Retries} decides when a requeued message returns. Its {@link KeyTable} parks the failing and paused
 *       keys, and {@link Attempts} decides whether a requeue counts as a failure.
 *   <li>{@link OrderlyStops} keeps what a stopping consumer hands back off the list of stuck keys.
 *   <li>{@link Suspects} finds the message or the tenant that crashes consumers.
 *   <li>The queue and each of its tenants have an {@link Outage}. Its {@link OutageEvidence} decides whether a failure
 *       counts, and its {@link FailureBudget} how fast messages leave. The {@link Lookahead} tells it from poison at the
 *       head of every key.
 * </ul>
 */
@NullMarked
package io.jumpmq.broker.queue.retry;

import org.jspecify.annotations.NullMarked;
