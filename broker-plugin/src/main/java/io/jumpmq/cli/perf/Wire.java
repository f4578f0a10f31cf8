package io.jumpmq.cli.perf;

import io.jumpmq.cli.common.HandshakeTimeout;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** A blocking socket. One thread may write while another reads. */
final class Wire implements Closeable {
    private static final int READ_BYTES = 256 << 10;

    /** The received bytes that are not consumed yet. */
    final ByteBuf in = Unpooled.buffer(READ_BYTES * 2);

    private final SocketChannel socket;

    private Wire(SocketChannel socket) {
        this.socket = socket;
    }

    /** A protocol's first steps on a new socket. */
    interface Handshake<L> {
        L perform(Wire wire) throws IOException;
    }

    /** Connects and performs the handshake within the target's timeout. Closes the socket if either fails. */
    static <L> L open(Target target, Handshake<L> handshake) throws IOException {
        Wire wire = new Wire(SocketChannel.open());
        AtomicBoolean pending = new AtomicBoolean(true);
        // A blocking channel has no timeouts, so a timer closes it, which ends the blocked call.
        CompletableFuture.delayedExecutor(target.handshakeMillis(), TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> {
                    if (pending.getAndSet(false)) {
                        wire.abort();
                    }
                });
        try {
            wire.socket.connect(new InetSocketAddress(target.host(), target.port()));
            wire.socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
            L link = handshake.perform(wire);
            if (pending.getAndSet(false)) {
                return link;
            }
        } catch (IOException | RuntimeException e) {
            if (pending.getAndSet(false)) {
                wire.close();
                throw e;
            }
        }
        throw new SocketTimeoutException(HandshakeTimeout.EXPLANATION);
    }

    private void abort() {
        try {
            close();
        } catch (IOException e) {
            // The caller of open reports the timeout.
        }
    }

    /** Writes the whole buffer, and empties it. */
    void write(ByteBuf out) throws IOException {
        ByteBuffer bytes = out.nioBuffer();
        while (bytes.hasRemaining()) {
            socket.write(bytes);
        }
        out.clear();
    }

    /** Blocks until more bytes have arrived. */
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
