package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.codec.CommandCodec;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A batch of commands that a node has proposed. It may enter the log several times, through several leaders; duplicates
 * are recognized by {@code origin} and {@code number}.
 *
 * @param origin the node that proposed it
 * @param number its number among that node's requests, from 1
 * @param floor all of that node's requests below this number are answered, and are never repeated
 * @param isSequence whether the request is a <i>sequence</i>, whose commands are evaluated separately and in order, up
 *     to the first that is refused. They then have consecutive numbers from {@code number}
 */
record Request(Incarnation origin, long number, long floor, CatalogLog.Batch batch, boolean isSequence) {
    /** Splits a sequence into one request per command, each with its own number. Any other request is a single step. */
    List<Request> steps() {
        if (!isSequence) {
            return List.of(this);
        }
        List<Request> steps = new ArrayList<>();
        for (CatalogLog.Batch one : batch.each()) {
            steps.add(new Request(origin, number + steps.size(), floor, one, false));
        }
        return steps;
    }

    byte[] encode() {
        ByteBuf out = Unpooled.buffer();
        Wire.writeUuid(out, origin.node().value())
                .writeLong(origin.number())
                .writeLong(number)
                .writeLong(floor)
                .writeLong(batch.atMillis())
                .writeBoolean(batch.awaited());
        Wire.writeString(out, batch.user());
        Wire.writeList(out, batch.commands(), (to, command) -> Wire.writeBytes(to, CommandCodec.encode(command)));
        if (isSequence) {
            out.writeBoolean(true);
        }
        return ByteBufUtil.getBytes(out);
    }

    /**
     * Decodes a request.
     *
     * @throws IllegalArgumentException if this version does not know it
     * @throws IndexOutOfBoundsException if it is truncated
     */
    static Request decode(byte[] bytes) {
        return EngineCodec.whole(Unpooled.wrappedBuffer(bytes), Request::read);
    }

    private static Request read(ByteBuf in) {
        Incarnation origin = new Incarnation(NodeId.of(in.readLong(), in.readLong()), in.readLong());
        long number = in.readLong();
        long floor = in.readLong();
        long atMillis = in.readLong();
        boolean awaited = in.readBoolean();
        String user = Wire.readString(in);
        List<Command> commands = Wire.readList(in, Request::readCommand);
        boolean isSequence = in.isReadable() && in.readBoolean();
        return new Request(origin, number, floor, new CatalogLog.Batch(commands, user, awaited, atMillis), isSequence);
    }

    private static Command readCommand(ByteBuf in) {
        Command command = CommandCodec.decode(ByteBuffer.wrap(Wire.readBytes(in)));
        if (command == null) {
            throw new IllegalArgumentException("unknown command type");
        }
        return command;
    }
}
