package io.jumpmq.broker.exchange;

import io.jumpmq.amqp.FieldTable;

/**
 * An exchange type that {@link java.util.ServiceLoader} finds on the class path.
 *
 * @deprecated implement {@link io.jumpmq.plugin.ExchangeType}
 */
@Deprecated
public interface ExchangeType {
    /** The name that clients declare. */
    String name();

    /**
     * The router of a new exchange.
     *
     * @throws io.jumpmq.amqp.AmqpException when the arguments are invalid
     */
    Router create(FieldTable arguments);
}
