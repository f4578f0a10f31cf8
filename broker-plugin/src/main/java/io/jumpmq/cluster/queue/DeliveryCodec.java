package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.MessageWriter;
import io.netty.buffer.ByteBuf;

/**
 * Encodes a delivery for a lane. It omits the {@linkplain Delivery#attempt attempt number}, which the caller writes
 * only if the delivery has to be settled.
 */
final class DeliveryCodec {
    /** A flag in the encoded delivery count, which says that a bucket number follows. Only elastic queues set it. */
    private static final int HAS_BUCKET = Integer.MIN_VALUE;

    private DeliveryCodec() {}

    static void write(ByteBuf out, Delivery delivery, MessageWriter messages) {
        out.writeLong(delivery.position());
        out.writeByte(Math.min(delivery.acquiredCount(), Byte.MAX_VALUE));
        if (delivery.bucket() == Delivery.NO_BUCKET) {
            out.writeInt(delivery.deliveryCount());
        } else {
            out.writeInt(delivery.deliveryCount() | HAS_BUCKET).writeShort(delivery.bucket());
        }
        messages.write(out, delivery.message());
    }

    static Delivery read(ByteBuf in, int attempt, MessageReader messages) {
        long position = in.readLong();
        int acquired = in.readByte();
        int count = in.readInt();
        int bucket = (count & HAS_BUCKET) == 0 ? Delivery.NO_BUCKET : in.readUnsignedShort();
        return new Delivery(messages.read(in), position, attempt, acquired, count & ~HAS_BUCKET, bucket);
    }
}
