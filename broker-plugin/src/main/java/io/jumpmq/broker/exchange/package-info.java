/**
 * Exchange types: how the bindings of one exchange decide where a message goes. Bindings change on the catalog's loop;
 * any thread routes, on immutable or concurrent state, without a lock.
 *
 * <p>The built-in types use the same API as plugins, {@link io.jumpmq.plugin.ExchangeType}. For each ring,
 * {@link Rebinds} remembers the binds that have changed weights, so that a node can report a weight that flaps.
 */
@NullMarked
package io.jumpmq.broker.exchange;

import org.jspecify.annotations.NullMarked;
