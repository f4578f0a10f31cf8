package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.Method;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/**
 * The arguments of a channel's latest basic.publish: a reserved short, two short strings and the flags. If the exchange
 * name or routing key is the same as in the previous publish, the same array is returned, so that callers can compare
 * it by identity, and nothing is allocated.
 */
final class PublishArguments {
    private static final byte[] NONE = {};
    private static final int EXCHANGE_AT = Short.BYTES;
    private static final int MAX_BYTES = EXCHANGE_AT + 2 * (1 + ShortString.MAX_BYTES) + 1;
    private static final int MANDATORY = 1;
    private static final int IMMEDIATE = 2;

    /** A copy of the encoded arguments. Copying them once is cheaper than several reads from Netty's buffer. */
    private byte[] copy = NONE;

    private byte[] exchange = NONE;
    private byte[] routingKey = NONE;
    private int flags;

    /** @throws io.jumpmq.value.AmqpException if the arguments are truncated or followed by extra bytes */
    void read(ByteBuf in, int index, int length) {
        if (length > MAX_BYTES) {
            throw Method.cannotDecode(in.slice(index, length));
        } else if (length > copy.length) {
            copy = new byte[length];
        }
        in.getBytes(index, copy, 0, length);
        int keyAt = endOfString(EXCHANGE_AT, length);
        int flagsAt = endOfString(keyAt, length);
        if (flagsAt != length - 1) {
            throw Method.cannotDecode(in.slice(index, length));
        }
        exchange = name(EXCHANGE_AT + 1, keyAt, exchange);
        routingKey = name(keyAt + 1, flagsAt, routingKey);
        flags = copy[flagsAt];
    }

    private int endOfString(int start, int length) {
        return start < length ? start + 1 + Byte.toUnsignedInt(copy[start]) : length;
    }

    private byte[] name(int from, int to, byte[] last) {
        return Arrays.equals(copy, from, to, last, 0, last.length) ? last : Arrays.copyOfRange(copy, from, to);
    }

    byte[] exchange() {
        return exchange;
    }

    /** The routing key, which need not be valid UTF-8. */
    byte[] routingKey() {
        return routingKey;
    }

    boolean isMandatory() {
        return (flags & MANDATORY) != 0;
    }

    boolean isImmediate() {
        return (flags & IMMEDIATE) != 0;
    }
}
