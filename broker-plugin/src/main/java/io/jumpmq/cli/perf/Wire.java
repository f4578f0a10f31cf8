package io.jumpmq.cli.perf;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** A blocking socket: a thread may write while another reads. */
final class Wire implements Closeable {
    private static final int READ_BYTES = 256 << 10;

    /** What has come and was not taken out yet. */
    final ByteBuf in = Unpooled.buffer(READ_BYTES * 2);

    private final SocketChannel socket;

    /** Connects. */
    Wire(Target target) throws IOException {
        socket = SocketChannel.open();
        try {
            socket.connect(new InetSocketAddress(target.host(), target.port()));
            socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /** Writes all that is in the buffer, and empties it. */
    void write(ByteBuf out) throws IOException {
        ByteBuffer bytes = out.nioBuffer();
        while (bytes.hasRemaining()) {
            socket.write(bytes);
        }
        out.clear();
    }

    /** Waits for more. */
    void read() throws IOException {
        in.discardReadBytes();
        in.ensureWritable(READ_BYTES);
        ByteBuffer room = in.nioBuffer(in.writerIndex(), in.writableBytes());
        int count = socket.read(room);
        if (count < 0) {
            throw new EOFException("the broker closed the connection");
        }
        in.writerIndex(in.writerIndex() + count);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
