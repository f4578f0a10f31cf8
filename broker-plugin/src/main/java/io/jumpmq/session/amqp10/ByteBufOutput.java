package io.jumpmq.session.amqp10;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import org.apache.qpid.proton.codec.ReadableBuffer;
import org.apache.qpid.proton.codec.WritableBuffer;

/** Lets Proton's encoder append to a Netty buffer, usually a connection's current output buffer. */
final class ByteBufOutput implements WritableBuffer {
    private ByteBuf out;

    ByteBufOutput(ByteBuf out) {
        this.out = out;
    }

    void to(ByteBuf newOut) {
        out = newOut;
    }

    @Override
    public void put(byte value) {
        out.writeByte(value);
    }

    @Override
    public void putFloat(float value) {
        out.writeFloat(value);
    }

    @Override
    public void putDouble(double value) {
        out.writeDouble(value);
    }

    @Override
    public void put(byte[] source, int offset, int length) {
        out.writeBytes(source, offset, length);
    }

    @Override
    public void putShort(short value) {
        out.writeShort(value);
    }

    @Override
    public void putInt(int value) {
        out.writeInt(value);
    }

    @Override
    public void putLong(long value) {
        out.writeLong(value);
    }

    @Override
    public boolean hasRemaining() {
        return true;
    }

    @Override
    public int remaining() {
        return out.maxWritableBytes();
    }

    @Override
    public int position() {
        return out.writerIndex();
    }

    /** The encoder seeks back to fill in a length, and then forward again. */
    @Override
    public void position(int position) {
        out.writerIndex(position);
    }

    @Override
    public void put(ByteBuffer payload) {
        out.writeBytes(payload);
    }

    @Override
    public void put(ReadableBuffer payload) {
        payload.get(this);
    }

    @Override
    public int limit() {
        return out.maxCapacity();
    }
}
