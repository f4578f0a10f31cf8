package io.jumpmq.cluster.queue;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.broker.request.Receipts;
import io.jumpmq.broker.request.Requester;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;

/** Encodes a worker's request for {@link Order#RECEIPT}. The receipt's node is the one that gets the request. */
final class ReceiptCodec {
    private ReceiptCodec() {}

    static void write(ByteBuf out, Receipts.Request request) {
        Wire.writeString(out, request.requester().vhost());
        Wire.writeString(out, request.requester().user());
        out.writeLong(request.receipt().holder()).writeLong(request.receipt().tag());
        Numbers.VERBS.write(out, request.asked().verb());
        out.writeLong(request.asked().millis());
    }

    static Receipts.Request read(ByteBuf in, NodeId self) {
        return new Receipts.Request(
                new Requester(Wire.readString(in), Wire.readString(in)),
                new Receipt(self, in.readLong(), in.readLong()),
                new DeliveryRequest(Numbers.VERBS.read(in), in.readLong()));
    }
}
