package io.jumpmq.cli.perf;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.concurrent.atomic.LongAdder;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Role;

/** Publishes over AMQP 1.0. Each message names its destination in its {@code to} property. */
final class Publisher10 extends Publisher implements Link10.Receiver {
    /**
     * The offset of the delivery id: after the frame header, the transfer's descriptor and list header, the handle and
     * a type code.
     */
    private static final int ID_AT = 8 + 3 + 3 + 1 + 1;

    private static final int TAG_AT = ID_AT + Integer.BYTES + 2;

    private final Link10 link;
    private volatile long limit;

    Publisher10(Link10 link, Plan plan, Meter meter, Run run, long seed) {
        super(plan, meter, run, seed);
        this.link = link;
    }

    @Override
    void begin() throws IOException {
        link.attach(Role.SENDER, null, null, plan.confirms() == 0);
    }

    private String address(String key) {
        return plan.exchange().isEmpty() ? "/queues/" + key : "/exchanges/" + plan.exchange() + "/" + key;
    }

    /**
     * The key follows the transfer, the header section, and the start of the properties: descriptor, list header, two
     * nulls, and a string's type and length.
     */
    @Override
    int keyOffset() {
        return TAG_AT + Integer.BYTES + 2 + 7 + 6 + 2 + 2 + address("").getBytes(UTF_8).length;
    }

    @Override
    int tailBytes() {
        return 0;
    }

    /**
     * Encodes a message. It bypasses the codec to get fixed offsets, because the codec would choose the shortest form
     * of each number.
     */
    @Override
    byte[] template(String key) {
        byte[] to = address(key).getBytes(UTF_8);
        ByteBuf out = Unpooled.buffer();
        out.writeInt(0).writeByte(2).writeByte(0).writeShort(0);
        out.writeByte(0)
                .writeByte(0x53)
                .writeByte(0x14)
                .writeByte(0xc0)
                .writeByte(15)
                .writeByte(5); // A transfer:
        out.writeByte(0x43).writeByte(0x70).writeInt(0); // handle, delivery-id,
        out.writeByte(0xa0).writeByte(Integer.BYTES).writeInt(0).writeByte(0x43); // delivery-tag, message-format,
        out.writeByte(plan.confirms() == 0 ? 0x41 : 0x42); // settled.
        out.writeByte(0)
                .writeByte(0x53)
                .writeByte(0x70)
                .writeByte(0xc0)
                .writeByte(2)
                .writeByte(1); // A header:
        out.writeByte(plan.persistent() ? 0x41 : 0x42); // durable.
        out.writeByte(0)
                .writeByte(0x53)
                .writeByte(0x73)
                .writeByte(0xc0)
                .writeByte(to.length + 5)
                .writeByte(3);
        out.writeByte(0x40).writeByte(0x40).writeByte(0xa1).writeByte(to.length).writeBytes(to); // Properties: to.
        out.writeByte(0).writeByte(0x53).writeByte(0x75).writeByte(0xb0).writeInt(plan.size()); // Data.
        out.writeZero(plan.size());
        return ByteBufUtil.getBytes(out.setInt(0, out.readableBytes()));
    }

    /** Writes a message's delivery id. Delivery ids start at 0, and message numbers at 1. */
    @Override
    void putNumber(ByteBuf out, int start, long number) {
        out.setInt(start + ID_AT, (int) number - 1);
        out.setInt(start + TAG_AT, (int) number - 1);
    }

    @Override
    long limit() {
        return limit;
    }

    @Override
    void write(ByteBuf out) throws IOException {
        link.write(out);
    }

    @Override
    void read() throws IOException {
        link.receive(this);
    }

    @Override
    public void frame(Object body, ByteBuf payload) {
        if (body instanceof Flow flow && flow.getHandle() != null) {
            limit = flow.getDeliveryCount().longValue() + flow.getLinkCredit().longValue();
        } else if (body instanceof Disposition disposition) {
            long first = disposition.getFirst().longValue();
            long last = disposition.getLast() == null
                    ? first
                    : disposition.getLast().longValue();
            LongAdder outcome = disposition.getState() instanceof Accepted
                    ? meter.confirmed
                    : disposition.getState() instanceof Released ? meter.returned : meter.refused;
            answered(first + 1, last + 1, outcome);
        }
    }
}
