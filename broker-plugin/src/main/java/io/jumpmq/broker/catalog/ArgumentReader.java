package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Reads a queue's arguments by type, and refuses a wrong type or range with RabbitMQ's error text. */
final class ArgumentReader {
    /** Ten years, which is RabbitMQ's limit for durations. */
    static final long MAX_MILLIS = 315_360_000_000L;

    private final Change.QueueDeclared declared;
    private final FieldTable arguments;
    private final List<String> names;

    /**
     * Creates a reader that throws if it is asked for an argument that is not in {@code names}. A new argument
     * therefore cannot be left out of the caller's list of supported arguments.
     */
    ArgumentReader(Change.QueueDeclared declared, List<String> names) {
        this.declared = declared;
        this.arguments = declared.arguments();
        this.names = names;
    }

    /** The queue's description in error messages. */
    String queue() {
        return "queue '" + declared.name() + "' in vhost '" + declared.vhost() + "'";
    }

    @Nullable Object read(String name) {
        if (!names.contains(name)) {
            throw new IllegalArgumentException("the argument " + name + " is not listed");
        }
        return arguments.get(name);
    }

    @Nullable String text(String name) {
        Object value = read(name);
        if (!arguments.has(name)) {
            return null;
        } else if (value instanceof LongString text) {
            return text.toString();
        }
        throw invalid(name, "{unacceptable_type," + Inequivalence.typeOf(value) + "}");
    }

    boolean truth(String name) {
        Object value = read(name);
        if (value instanceof Boolean || !arguments.has(name)) {
            return Boolean.TRUE.equals(value);
        }
        throw invalid(name, "{unacceptable_type," + Inequivalence.typeOf(value) + "}");
    }

    OptionalLong integer(String name) {
        Object value = read(name);
        if (!arguments.has(name)) {
            return OptionalLong.empty();
        }
        if (!(value instanceof Number integer) || !Inequivalence.isInteger(value)) {
            throw invalid(name, whyNoInteger(value));
        }
        return OptionalLong.of(integer.longValue());
    }

    OptionalLong number(String name, long max) {
        OptionalLong given = integer(name);
        long number = given.orElse(0);
        if (number < 0) {
            throw invalid(name, "{value_negative," + number + "}");
        } else if (number > max) {
            throw invalid(name, "{value_too_large," + number + "}");
        }
        return given;
    }

    /** Returns RabbitMQ's error text for a value that is not an integer. */
    static String whyNoInteger(@Nullable Object value) {
        return "\"expected integer, got " + Inequivalence.typeOf(value) + "\"";
    }

    AmqpException invalid(String name, String reason) {
        return new AmqpException(
                ReplyCode.PRECONDITION_FAILED, "invalid arg '" + name + "' for " + queue() + ": " + reason);
    }
}
