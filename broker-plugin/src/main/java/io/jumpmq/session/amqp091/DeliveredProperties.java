package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.amqp.EncodedProperties;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.dedup.CopyMark;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the properties that a consumer receives. They are the published ones without BCC and internal headers, plus the
 * delivery's counts and receipt. The headers have only {@linkplain FieldTable#withStandardTypes standard types}.
 */
final class DeliveredProperties {
    private static final String BCC = "BCC";
    private static final String DELIVERY_COUNT = "x-delivery-count";
    private static final String ACQUIRED_COUNT = "x-acquired-count";

    private static final byte[] DELIVERY_COUNT_NAME = DELIVERY_COUNT.getBytes(UTF_8);
    private static final byte[] ACQUIRED_COUNT_NAME = ACQUIRED_COUNT.getBytes(UTF_8);
    private static final byte[] RECEIPT_NAME = Receipt.HEADER.getBytes(UTF_8);
    private static final byte[] COPY_MARK_NAME = CopyMark.HEADER.getBytes(UTF_8);

    /** The names of the headers that {@link #cleaned} may remove. */
    private static final byte[][] REMOVABLE_NAMES = Stream.concat(
                    Stream.of(BCC, DELIVERY_COUNT, ACQUIRED_COUNT, Receipt.HEADER, CopyMark.HEADER),
                    DeadLetter.INTERNAL_HEADERS.stream())
            .map(name -> name.getBytes(UTF_8))
            .toArray(byte[][]::new);

    /** The headers that the broker adds to a message on its way. If a frame is full, the broker prefers the earlier ones. */
    private static final List<String> BROKER_HEADERS = List.of(
            "x-death",
            CopyMark.HEADER,
            DELIVERY_COUNT,
            ACQUIRED_COUNT,
            "x-first-death-reason",
            "x-first-death-queue",
            "x-first-death-exchange",
            "x-last-death-reason",
            "x-last-death-queue",
            "x-last-death-exchange",
            "x-shovelled",
            "x-shovelled-timestamp",
            "x-postponed-until",
            "x-postponed-count",
            Receipt.HEADER,
            "x-failed-uncounted",
            "x-postponed-clock");

    private DeliveredProperties() {}

    /** The properties of a delivery from a queue. The message must be in the AMQP 0-9-1 format. */
    static byte[] of(Message message, Delivery delivery, QueueRecord queue, @Nullable Receipt receipt, int frameMax) {
        boolean counts = queue.settings().countsDeliveries();
        boolean countsAcquisitions = counts && delivery.redelivered();
        String mark = CopyMark.of(delivery, queue.id(), queue.settings().deduplication());
        byte[] properties = cleaned(message.header(), counts, countsAcquisitions, receipt != null, mark != null);
        Long count = counts ? delivery.reportedCount(queue.settings().retry()) : null;
        if (count != null) {
            properties = EncodedProperties.withLongHeader(properties, DELIVERY_COUNT_NAME, count);
        }
        if (countsAcquisitions) {
            properties = EncodedProperties.withLongHeader(
                    properties, ACQUIRED_COUNT_NAME, Math.max(0, delivery.acquiredCount()));
        }
        if (receipt != null) {
            properties = EncodedProperties.withTextHeader(properties, RECEIPT_NAME, receipt.encoded());
        }
        if (mark != null) {
            properties = EncodedProperties.withTextHeader(properties, COPY_MARK_NAME, mark.getBytes(UTF_8));
        }
        return FrameWriter.headerFits(properties, frameMax) ? properties : fitted(properties, frameMax);
    }

    /** The properties of a direct reply, which passes no queue. */
    static byte[] ofReply(Message message) {
        return withStandardTypes(message.header(), message.header().headers());
    }

    /** Removes the headers that no consumer may see, another delivery's receipt, and those that this delivery replaces. */
    private static byte[] cleaned(
            MessageHeader header, boolean counts, boolean countsAcquisitions, boolean getsReceipt, boolean getsMark) {
        if (EncodedProperties.hasPlainHeaders(header.encoded(), REMOVABLE_NAMES)) {
            return header.encoded();
        }
        FieldTable headers = header.headers();
        Map<String, @Nullable Object> removals = new HashMap<>();
        if (headers.get(BCC) instanceof List) { // A BCC that is no list is ordinary user data.
            removals.put(BCC, null);
        }
        for (String name : DeadLetter.INTERNAL_HEADERS) {
            if (headers.has(name)) {
                removals.put(name, null);
            }
        }
        if (headers.has(Receipt.HEADER) && (getsReceipt || Receipt.parse(headers.get(Receipt.HEADER)) != null)) {
            removals.put(Receipt.HEADER, null);
        }
        if (getsMark && headers.has(CopyMark.HEADER)) {
            removals.put(CopyMark.HEADER, null);
        }
        if (counts && headers.has(DELIVERY_COUNT)) {
            removals.put(DELIVERY_COUNT, null);
        }
        if (countsAcquisitions && headers.has(ACQUIRED_COUNT)) {
            removals.put(ACQUIRED_COUNT, null);
        }
        return removals.isEmpty()
                ? withStandardTypes(header, headers)
                : EncodedProperties.withHeaders(
                        header.encoded(), headers.with(removals).withStandardTypes());
    }

    @SuppressWarnings("ReferenceEquality") // Equal tables may differ in their types.
    private static byte[] withStandardTypes(MessageHeader header, FieldTable headers) {
        FieldTable standard = headers.withStandardTypes();
        return standard == headers ? header.encoded() : EncodedProperties.withHeaders(header.encoded(), standard);
    }

    /**
     * Leaves out the broker's headers for which the frame has no room, because most clients end their connection at a
     * frame that is too large, and so could never receive the message. If the publisher's own properties do not fit
     * either, it leaves out nothing.
     */
    private static byte[] fitted(byte[] properties, int frameMax) {
        FieldTable headers = EncodedProperties.headers(properties);
        List<String> added = BROKER_HEADERS.stream().filter(headers::has).toList();
        Map<String, @Nullable Object> removals = new HashMap<>();
        added.forEach(name -> removals.put(name, null));
        byte[] fitting = EncodedProperties.withHeaders(properties, headers.with(removals));
        if (!FrameWriter.headerFits(fitting, frameMax)) {
            return properties;
        }
        for (String name : added) {
            removals.remove(name);
            byte[] more = EncodedProperties.withHeaders(properties, headers.with(removals));
            if (FrameWriter.headerFits(more, frameMax)) {
                fitting = more;
            } else {
                removals.put(name, null);
            }
        }
        return fitting;
    }
}
