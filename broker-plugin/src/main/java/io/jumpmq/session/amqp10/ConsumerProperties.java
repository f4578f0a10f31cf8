package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.ConsumerMember;
import io.jumpmq.broker.catalog.ConsumerReceipts;
import io.jumpmq.broker.catalog.ConsumerTimeout;
import io.jumpmq.broker.catalog.ConsumerWorker;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.value.LongString;
import java.util.OptionalLong;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedByte;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.UnsignedShort;
import org.apache.qpid.proton.engine.Sender;
import org.jspecify.annotations.Nullable;

/** Reads the properties of a consumer's attach frame, which correspond to the arguments of {@code basic.consume}. */
final class ConsumerProperties {
    private ConsumerProperties() {}

    static int priority(Sender link) {
        Object priority = get(link, "rabbitmq:priority");
        return priority instanceof Number number ? (int) number.doubleValue() : 0; // The cast clamps it.
    }

    static OptionalLong timeoutMillis(Sender link, QueueRecord queue) {
        String name = "rabbitmq:consumer-timeout";
        return ConsumerTimeout.of(name, get(link, name), queue);
    }

    /** See {@link ConsumerMember#of}. */
    static MemberOptions member(Sender link, QueueRecord queue) {
        return ConsumerMember.of(name -> get(link, name), queue);
    }

    /** See {@link ConsumerWorker#of}. */
    static long worker(Sender link, SessionMachine session, QueueRecord queue) {
        return ConsumerWorker.of(session.connection().context().id(), session.number(), name -> get(link, name), queue);
    }

    static ConsumerReceipts receipts(Sender link, QueueRecord queue) {
        return ConsumerReceipts.of(get(link, ConsumerReceipts.ARGUMENT), queue);
    }

    /** Returns a link property, with unsigned integers and text converted to field table types. */
    private static @Nullable Object get(Sender link, String name) {
        Object value = link.getRemoteProperties() == null
                ? null
                : link.getRemoteProperties().get(Symbol.valueOf(name));
        if (value instanceof UnsignedLong unsigned) {
            return unsigned.longValue() < 0 ? Long.MAX_VALUE : unsigned.longValue();
        } else if (value instanceof UnsignedInteger
                || value instanceof UnsignedShort
                || value instanceof UnsignedByte) {
            return ((Number) value).longValue();
        } else if (value instanceof String || value instanceof Symbol) {
            return new LongString(value.toString().getBytes(UTF_8));
        }
        return value;
    }
}
