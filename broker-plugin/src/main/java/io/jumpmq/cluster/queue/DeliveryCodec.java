package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.MessageWriter;
import io.netty.buffer.ByteBuf;

/** Encodes a delivery without its attempt, which older releases do not send. */
final class DeliveryCodec {
    /** A bit of the delivery count: a bucket follows. Only elastic queues set it, which nodes of earlier versions never use. */
    private static final int HAS_BUCKET = Integer.MIN_VALUE;

    private DeliveryCodec() {}

    static void write(ByteBuf out, Delivery delivery, boolean speaksVersion3, MessageWriter messages) {
        out.writeLong(delivery.position());
        int acquired = Math.min(delivery.acquiredCount(), Byte.MAX_VALUE);
        out.writeByte(speaksVersion3 ? acquired : Math.abs(acquired)); // Earlier versions know only counts.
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
