package io.jumpmq.plugin;

/**
 * An exchange type, found by {@link java.util.ServiceLoader}. An implementation needs a public constructor without
 * parameters, and its class name in {@code META-INF/services/io.jumpmq.plugin.ExchangeType}.
 */
public interface ExchangeType {
    /** The type name that clients declare. By convention it begins with {@code x-}. It must never change. */
    String name();

    /** A short description for operators. */
    String description();

    /**
     * Creates the {@link Router} for an exchange that has no bindings yet. The broker also calls this to validate a
     * declaration and to try changes on a copy, so it may create many more routers than there are exchanges. It
     * discards them without notice.
     *
     * @throws RefusedException if the arguments are invalid for this type
     */
    Router create(NewExchange exchange);
}
