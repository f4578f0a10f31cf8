package io.jumpmq.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;

/** The frames with which a client opens a connection, without waiting for answers. */
public final class OpeningFrames {
    private OpeningFrames() {}

    /** Writes the frames that log in as guest, open the virtual host {@code /}, and open channel 1. */
    public static void write(ByteBuf out, int channelMax, int heartbeatSeconds) {
        FrameWriter.protocolHeader(out);
        FrameWriter.method(
                out,
                0,
                new Method.ConnectionStartOk(FieldTable.EMPTY, "PLAIN", "\0guest\0guest".getBytes(UTF_8), "en_US"));
        FrameWriter.method(out, 0, new Method.ConnectionTuneOk(channelMax, 131_072, heartbeatSeconds));
        FrameWriter.method(out, 0, new Method.ConnectionOpen("/"));
        FrameWriter.method(out, 1, new Method.ChannelOpen());
    }
}
