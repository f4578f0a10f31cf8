package io.jumpmq.cli.perf;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;

/** Publishes over AMQP 0-9-1. */
final class BasicPublisher extends Publisher implements Link.Receiver {
    private static final int PERSISTENT = 2;

    private final Link link;

    /** All messages with lower numbers have been acked or nacked. */
    private long low = 1;

    BasicPublisher(Link link, Plan plan, Meter meter, Run run, long seed) {
        super(plan, meter, run, seed);
        this.link = link;
    }

    @Override
    void begin() throws IOException {
        if (plan.confirms() > 0) {
            link.call(new Method.ConfirmSelect(false), Method.ConfirmSelectOk.class);
        }
    }

    /** The offset of the routing key. It follows the method id, a reserved short, the exchange and a length octet. */
    @Override
    int keyOffset() {
        int prefix = FrameReader.OVERHEAD - 1 + Integer.BYTES + Short.BYTES;
        return prefix + 1 + plan.exchange().getBytes(UTF_8).length + 1;
    }

    /** The last frame's end octet, plus the framing between the frames of a body that needs several. */
    @Override
    int tailBytes() {
        int max = link.frameMax() - FrameReader.OVERHEAD;
        return max > 0 ? 1 + (plan.size() - 1) / max * FrameReader.OVERHEAD : 1;
    }

    @Override
    byte[] template(String key) {
        ByteBuf out = Unpooled.buffer();
        int start = FrameWriter.begin(out, FrameReader.METHOD, 1);
        out.writeInt(Method.BasicPublish.ID);
        out.writeShort(0);
        shortString(out, plan.exchange().getBytes(UTF_8));
        shortString(out, key.getBytes(US_ASCII));
        out.writeByte(plan.mandatory() ? 1 : 0);
        FrameWriter.end(out, start);
        MessageProperties properties = new MessageProperties(
                null,
                null,
                plan.headers(),
                plan.persistent() ? PERSISTENT : null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null);
        FrameWriter.content(out, 1, PropertiesCodec.encode(properties), new byte[plan.size()], link.frameMax());
        byte[] bytes = new byte[out.readableBytes()];
        out.readBytes(bytes);
        return bytes;
    }

    private static void shortString(ByteBuf out, byte[] text) {
        out.writeByte(text.length).writeBytes(text);
    }

    @Override
    void write(ByteBuf out) throws IOException {
        link.write(out);
    }

    @Override
    void read() throws IOException {
        link.receive(this);
    }

    /** Handles acks, nacks and returns. */
    @Override
    public void frame(FrameReader frame, ByteBuf in) {
        if (frame.type() != FrameReader.METHOD) {
            return;
        }
        int at = frame.payloadIndex();
        int id = in.getInt(at);
        if (id == Method.BasicAck.ID || id == Method.BasicNack.ID) {
            long tag = in.getLong(at + Integer.BYTES);
            boolean multiple = (in.getByte(at + Integer.BYTES + Long.BYTES) & 1) != 0;
            answered(multiple ? low : tag, tag, id == Method.BasicAck.ID ? meter.confirmed : meter.refused);
            low = multiple ? Math.max(low, tag + 1) : low;
        } else if (id == Method.BasicReturn.ID) {
            meter.returned.increment();
        }
    }
}
