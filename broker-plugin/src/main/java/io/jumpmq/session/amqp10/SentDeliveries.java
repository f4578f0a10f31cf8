package io.jumpmq.session.amqp10;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.function.Consumer;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the delivery ids that a session has used, and splits the client's disposition ranges so that Proton can handle
 * them. Proton loops over a range one id at a time, so it ignores a range that wraps around, and loops forever on one
 * that ends at 2^32-1.
 */
final class SentDeliveries {
    private static final long TOP_ID = 0xffff_ffffL;

    /** The most sent ids that one range may cover. Proton takes some tens of milliseconds for them. */
    private static final long MAX_RANGE = 10_000_000;

    private long highestId = -1;
    private @Nullable Top top;

    /** The delivery with the id 2^32-1, which must be settled without Proton. */
    record Top(String linkName, Binary tag) {}

    /** Records a delivery id. Returns whether it is 2^32-1, in which case the caller must call {@link #wroteTop}. */
    boolean wrote(UnsignedInteger id) {
        highestId = Math.max(highestId, id.longValue());
        return id.longValue() == TOP_ID;
    }

    void wroteTop(Top delivery) {
        top = delivery;
    }

    /**
     * Passes to Proton the parts of a range that it can handle and whose deliveries have been sent. The disposition is
     * modified for each part.
     *
     * @return the delivery with the id 2^32-1 if the range includes it; otherwise null
     */
    @Nullable Top split(Disposition range, Consumer<Disposition> proton) {
        long first = range.getFirst().longValue();
        long last = range.getLast() == null ? first : range.getLast().longValue();
        boolean wraps = last < first && top != null;
        pass(range, first, wraps ? TOP_ID : last, proton);
        if (wraps) {
            pass(range, 0, last, proton);
        }
        return wraps || last == TOP_ID ? top : null;
    }

    private void pass(Disposition range, long first, long last, Consumer<Disposition> proton) {
        long end = Math.min(last, Math.min(highestId, TOP_ID - 1));
        if (end - first >= MAX_RANGE) {
            throw new AmqpException(
                    ReplyCode.NOT_ALLOWED, "a disposition may cover at most " + MAX_RANGE + " deliveries");
        } else if (first <= end) {
            range.setFirst(UnsignedInteger.valueOf(first));
            range.setLast(UnsignedInteger.valueOf(end));
            proton.accept(range);
        }
    }
}
