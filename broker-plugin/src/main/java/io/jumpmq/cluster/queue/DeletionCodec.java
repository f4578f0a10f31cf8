package io.jumpmq.cluster.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.DeleteRequest;
import io.jumpmq.broker.queue.DeleteResult;
import io.netty.buffer.ByteBuf;

/** The wire format of {@link Order#DELETE} and its answer. */
final class DeletionCodec {
    private DeletionCodec() {}

    static void write(ByteBuf out, DeleteRequest request) {
        out.writeBoolean(request.ifUnused()).writeBoolean(request.ifEmpty()).writeBoolean(request.ifDrained());
        MessageWriter.write(out, request.user().getBytes(UTF_8));
    }

    static DeleteRequest readRequest(ByteBuf in) {
        return new DeleteRequest(in.readBoolean(), in.readBoolean(), in.readBoolean(), text(in));
    }

    static void write(ByteBuf out, DeleteResult result) {
        Numbers.DELETE_STATUSES.write(out, result.status());
        out.writeInt(result.messages());
        MessageWriter.write(out, result.cause().getBytes(UTF_8));
    }

    static DeleteResult readResult(ByteBuf in) {
        return new DeleteResult(Numbers.DELETE_STATUSES.read(in), in.readInt(), text(in));
    }

    private static String text(ByteBuf in) {
        return new String(MessageReader.bytes(in), UTF_8);
    }
}
