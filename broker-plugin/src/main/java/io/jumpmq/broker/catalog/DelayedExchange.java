package io.jumpmq.broker.catalog;

import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.RefusedException;
import io.jumpmq.plugin.Router;
import io.jumpmq.value.FieldTable;
import java.util.function.Function;

/**
 * The exchange type {@code x-delayed-message}. Such an exchange routes like the type that {@code x-delayed-type} names.
 * It keeps the messages that are not due yet in a hidden quorum queue, its {@linkplain HoldingQueues holding queue}.
 */
public final class DelayedExchange implements ExchangeType {
    static final String NAME = "x-delayed-message";
    public static final String ROUTING_TYPE = "x-delayed-type";

    private final Function<String, ExchangeType> types;

    /** @param types finds a type by its name, or throws */
    DelayedExchange(Function<String, ExchangeType> types) {
        this.types = types;
    }

    /** The name of the type by which an exchange routes. */
    static String routingType(Change.ExchangeDeclared declared) {
        return routingType(declared.type(), declared.arguments());
    }

    /** The name of the type by which an exchange with this type and these arguments routes. */
    public static String routingType(String type, FieldTable arguments) {
        String inner = type.equals(NAME) ? arguments.text(ROUTING_TYPE) : null;
        return inner == null ? type : inner;
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String description() {
        return "Holds each message for x-delay milliseconds, then routes it as x-delayed-type";
    }

    @Override
    public Router create(NewExchange exchange) {
        if (!(exchange.arguments().get(ROUTING_TYPE) instanceof String inner)) {
            throw new RefusedException("Invalid argument, 'x-delayed-type' must be an existing exchange type");
        } else if (inner.equals(NAME)) {
            throw new RefusedException("Invalid argument, 'x-delayed-message' can't be used for 'x-delayed-type'");
        }
        return types.apply(inner).create(exchange);
    }
}
