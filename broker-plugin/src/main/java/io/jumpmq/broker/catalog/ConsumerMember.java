package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.queue.settings.MemberOptions.ANONYMOUS_PREFIX;
import static io.jumpmq.broker.queue.settings.MemberOptions.MAX_CONCURRENCY;
import static io.jumpmq.broker.queue.settings.MemberOptions.MAX_ID_BYTES;
import static io.jumpmq.broker.queue.settings.MemberOptions.MAX_WEIGHT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses the consumer arguments of an elastic queue's members. A queue with a single active consumer reads two of them too. */
public final class ConsumerMember {
    static final String ID = "x-member-id";
    private static final String WEIGHT = "x-weight";
    static final String HEADERS = "x-assignment-headers";
    private static final String CONCURRENCY = "x-concurrency";
    static final Set<String> NAMES = Set.of(ID, WEIGHT, HEADERS, CONCURRENCY);

    private ConsumerMember() {}

    /**
     * Returns the options that a consumer's arguments ask for, of which a queue that is not elastic has only the headers.
     *
     * @param arguments returns an argument's value by its name, typed as in a field table; null if it is absent
     * @throws AmqpException PRECONDITION_FAILED if a value is invalid
     */
    public static MemberOptions of(Function<String, @Nullable Object> arguments, QueueRecord queue) {
        if (queue.settings().elastic() == null) {
            // A ring may give the queue a single active consumer later.
            return new MemberOptions(
                    null, MemberOptions.DEFAULT.weight(), 0, wantsHeaders(arguments.apply(HEADERS), queue));
        }
        Object id = arguments.apply(ID);
        Object weight = arguments.apply(WEIGHT);
        Object concurrency = arguments.apply(CONCURRENCY);
        return new MemberOptions(
                id == null ? null : id(id, queue),
                weight == null ? MemberOptions.DEFAULT.weight() : positiveInteger(WEIGHT, weight, MAX_WEIGHT, queue),
                0,
                wantsHeaders(arguments.apply(HEADERS), queue),
                concurrency == null ? 0 : positiveInteger(CONCURRENCY, concurrency, MAX_CONCURRENCY, queue));
    }

    private static boolean wantsHeaders(@Nullable Object value, QueueRecord queue) {
        if (value == null) {
            return false;
        }
        if (!(TextValues.parse(value) instanceof Boolean wants)) {
            throw invalid(HEADERS, queue, "expected true or false");
        }
        return wants;
    }

    private static int positiveInteger(String name, Object argument, int max, QueueRecord queue) {
        Object value = TextValues.parse(argument);
        String range = "expected an integer from 1 to " + max;
        if (!(value instanceof Number number) || !Inequivalence.isInteger(value)) {
            throw invalid(name, queue, range + ", got a value of another type");
        } else if (number.longValue() < 1 || number.longValue() > max) {
            throw invalid(name, queue, range + ", got " + number);
        }
        return number.intValue();
    }

    static String id(Object value, QueueRecord queue) {
        if (!(value instanceof LongString string)) {
            throw invalid(ID, queue, "expected a string");
        }
        String id = string.toString();
        String fault = Arrays.equals(id.getBytes(UTF_8), string.bytes()) ? faultOfId(id) : "expected UTF-8 text";
        if (fault != null) {
            throw invalid(ID, queue, fault);
        }
        return id;
    }

    /** Why a string is not a valid member id; null if it is valid. */
    static @Nullable String faultOfId(String id) {
        int bytes = id.getBytes(UTF_8).length;
        if (bytes == 0 || bytes > MAX_ID_BYTES) {
            return "expected 1 to " + MAX_ID_BYTES + " bytes, got " + bytes;
        } else if (id.chars().anyMatch(Character::isISOControl)) {
            return "expected UTF-8 text without control characters";
        }
        return id.startsWith(ANONYMOUS_PREFIX)
                ? "the prefix '" + ANONYMOUS_PREFIX + "' is reserved for anonymous members"
                : null;
    }

    private static AmqpException invalid(String name, QueueRecord queue, String reason) {
        return new AmqpException(
                ReplyCode.PRECONDITION_FAILED, "invalid arg '" + name + "' for " + queue + ": " + reason);
    }
}
