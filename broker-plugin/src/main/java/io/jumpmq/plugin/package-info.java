/**
 * The plugin API. An {@link io.jumpmq.plugin.ExchangeType} creates a {@link io.jumpmq.plugin.Router} for each exchange,
 * and the router chooses each message's destinations. The built-in exchange types use the same API.
 *
 * <p>This package depends only on the JDK. A plugin works with every release that has the {@link
 * io.jumpmq.plugin.PluginApi#VERSION} that it was built for.
 *
 * <p><b>Threads.</b> The catalog's thread creates, validates, binds, unbinds, snapshots and restores, one call at a
 * time. Any number of threads route, also during those calls. State that routing reads must therefore be immutable
 * behind a volatile reference, or concurrent, like {@link java.util.concurrent.ConcurrentHashMap}. No method may block.
 *
 * <p><b>Determinism.</b> Every restart and every node replays an exchange's bindings, so the same calls in the same
 * order must produce the same state. That state must not depend on a clock, a random number, a file or the order of a
 * hash map. The routing of a message may.
 *
 * <p><b>Failures.</b> {@link io.jumpmq.plugin.Router#validate} and {@link io.jumpmq.plugin.ExchangeType#create} refuse
 * invalid input with a {@link io.jumpmq.plugin.RefusedException}; any other exception from them fails only that
 * command. An exception during routing fails only that message. Binding must succeed after validation: an exception
 * there would leave the catalog half changed, so the broker shuts down.
 *
 * <p><b>Values</b> of arguments and headers: {@link java.lang.String}; {@code byte[]} for octets and for text that is
 * not UTF-8; {@link java.lang.Byte}, {@link java.lang.Short}, {@link java.lang.Integer} and {@link java.lang.Long} as
 * the client chose; {@link java.lang.Float}, {@link java.lang.Double}, {@link java.math.BigDecimal}, {@link
 * java.lang.Boolean}, {@link java.time.Instant}; {@link java.util.List} and {@link java.util.Map} of values; null.
 *
 * <p>Every public type here is public API, and keeps working in later releases.
 */
@NullMarked
package io.jumpmq.plugin;

import org.jspecify.annotations.NullMarked;
