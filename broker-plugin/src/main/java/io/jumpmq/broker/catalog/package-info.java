/**
 * All metadata: virtual hosts, users, policies, exchanges, queues and bindings. A deterministic state machine turns
 * each command into changes, and applies them. Only the catalog's loop writes; any thread may read.
 *
 * <p>{@link io.jumpmq.broker.catalog.decision.Decisions} turns a {@link Command} into {@link Change}s or an error, and
 * only {@link Catalog#apply} changes the state.
 *
 * <p>The catalog records each weight that an operator, a file or a retirement sets on a ring as a {@link RingWeight}, with
 * its author, so that a bind which undoes it can be reported. If the weight is pinned, every bind of the destination gets it.
 *
 * <p>Each {@link VirtualHost} routes messages through its exchanges.
 */
@NullMarked
package io.jumpmq.broker.catalog;

import org.jspecify.annotations.NullMarked;
