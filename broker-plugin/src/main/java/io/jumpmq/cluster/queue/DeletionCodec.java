package io.jumpmq.cluster.queue;

import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.DeleteResult;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;

/** The wire format of {@link Order#DELETE} and its answer. */
final class DeletionCodec {
    private DeletionCodec() {}

    static void write(ByteBuf out, DeleteRequest request) {
        out.writeBoolean(request.ifUnused()).writeBoolean(request.ifEmpty()).writeBoolean(request.ifDrained());
        Wire.writeString(out, request.user());
    }

    static DeleteRequest readRequest(ByteBuf in) {
        return new DeleteRequest(in.readBoolean(), in.readBoolean(), in.readBoolean(), Wire.readString(in));
    }

    static void write(ByteBuf out, DeleteResult result) {
        Numbers.DELETE_STATUSES.write(out, result.status());
        out.writeInt(result.messages());
        Wire.writeString(out, result.cause());
    }

    static DeleteResult readResult(ByteBuf in) {
        return new DeleteResult(Numbers.DELETE_STATUSES.read(in), in.readInt(), Wire.readString(in));
    }
}
