package io.jumpmq.session.amqp10;

import java.util.function.Consumer;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.jspecify.annotations.Nullable;

/**
 * The delivery ids that a session has used, to make a client's dispositions safe for proton. Proton counts through a range one id
 * at a time: it ignores a range that wraps around, and never finishes one that ends at 2^32-1.
 */
final class SentDeliveries {
    private static final long TOP_ID = 0xffff_ffffL;

    private long highestId = -1;
    private @Nullable Top top;

    /** The delivery with the id 2^32-1, which has to be settled without proton. */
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
     * Passes on the parts of a range that proton can handle and that have been sent. The disposition is changed for each part.
     *
     * @return the top delivery if the range includes it; else null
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
        if (first <= end) {
            range.setFirst(UnsignedInteger.valueOf(first));
            range.setLast(UnsignedInteger.valueOf(end));
            proton.accept(range);
        }
    }
}
