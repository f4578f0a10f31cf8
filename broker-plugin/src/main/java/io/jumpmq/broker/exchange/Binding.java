package io.jumpmq.broker.exchange;

import io.jumpmq.amqp.FieldTable;

/**
 * One binding of an exchange.
 *
 * @deprecated use {@link io.jumpmq.plugin.Binding}
 */
@Deprecated
public record Binding(Destination destination, String key, FieldTable arguments) {}
