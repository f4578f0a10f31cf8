package io.jumpmq.session;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The first stage of every connection: it reads the client's protocol header, and then replaces itself with a {@link
 * Connection} for that protocol.
 */
public final class ProtocolNegotiation implements Connection {
    private final List<Protocol> protocols;
    private final ConnectionContext context;
    private final Consumer<Connection> chosen;
    private boolean closed;

    /**
     * Creates a connection that has received nothing yet.
     *
     * @param protocols at least one; a client with an unknown header is sent the header of the first
     * @param chosen receives the connection that replaces this one, before that connection gets any bytes
     */
    public ProtocolNegotiation(List<Protocol> protocols, ConnectionContext context, Consumer<Connection> chosen) {
        this.protocols = protocols;
        this.context = context;
        this.chosen = chosen;
    }

    @Override
    public void onBytes(ByteBuf in) {
        if (closed || in.readableBytes() < Protocol.HEADER_BYTES) {
            return;
        }
        long header = in.readLong();
        for (Protocol protocol : protocols) {
            if (protocol.recognizes(header)) {
                Connection connection = protocol.open(header, context);
                chosen.accept(connection);
                connection.onBytes(in);
                return;
            }
        }
        context.output()
                .reserve(Protocol.HEADER_BYTES)
                .writeLong(protocols.get(0).header());
        end("unsupported protocol header; expected "
                + protocols.stream().map(Protocol::name).collect(Collectors.joining(" or ")));
    }

    private void end(String why) {
        context.listener().failed(why);
        close();
    }

    private void close() {
        closed = true;
        context.output().close();
    }

    @Override
    public boolean isSuspended() {
        return false;
    }

    @Override
    public boolean isPaused() {
        return false;
    }

    @Override
    public void onWritable() {}

    @Override
    public void onTick(long nowMillis) {
        long handshakeMillis = context.settings().handshakeMillis();
        if (!closed && nowMillis - context.bornMillis() > handshakeMillis) {
            end("handshake timed out after " + handshakeMillis + " ms (handshake_timeout)");
        }
    }

    @Override
    public void shutDown(String reason) {
        context.listener().closing(reason);
        close();
    }

    @Override
    public void defect(Throwable defect) {
        end(
                defect instanceof OutOfMemoryError
                        ? "out of memory during the handshake: " + defect.getMessage()
                        : "INTERNAL_ERROR");
        if (!(defect instanceof OutOfMemoryError)) {
            context.loop().survived(defect);
        }
    }

    @Override
    public void onClosed() {
        closed = true;
    }

    @Override
    public @Nullable ConnectionInfo describe(ConnectionInfo.Socket socket) {
        return null;
    }
}
