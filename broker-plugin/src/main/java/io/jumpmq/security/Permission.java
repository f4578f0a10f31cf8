package io.jumpmq.security;

import io.jumpmq.value.PublicApi;

/**
 * What a user may do in one virtual host, as three patterns for the names of exchanges and queues. A pattern matches if
 * it is found anywhere in the name. As in RabbitMQ, the empty pattern matches only the empty name.
 */
@PublicApi
public record Permission(NamePattern configure, NamePattern write, NamePattern read) {
    /** Allows every operation on every resource. */
    public static final Permission ALL = of(".*", ".*", ".*");

    /** The operations, each of which has its own pattern. */
    @PublicApi
    public enum Operation {
        CONFIGURE,
        WRITE,
        READ
    }

    /**
     * Compiles the three patterns.
     *
     * @throws java.util.regex.PatternSyntaxException if one is invalid or too long
     */
    public static Permission of(String configure, String write, String read) {
        return new Permission(NamePattern.of(configure), NamePattern.of(write), NamePattern.of(read));
    }

    /** The operation's pattern as it was given, for listings. */
    public String text(Operation operation) {
        return pattern(operation).text();
    }

    /** Whether the operation is allowed on the exchange or queue with this name. */
    public boolean allows(Operation operation, String name) {
        return text(operation).isEmpty() ? name.isEmpty() : pattern(operation).fits(name);
    }

    private NamePattern pattern(Operation operation) {
        return switch (operation) {
            case CONFIGURE -> configure;
            case WRITE -> write;
            case READ -> read;
        };
    }
}
