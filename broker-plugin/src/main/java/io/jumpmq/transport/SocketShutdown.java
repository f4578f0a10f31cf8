package io.jumpmq.transport;

import io.netty.channel.Channel;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ends a connection without the help of its event loop, through which all of Netty's own operations go. */
final class SocketShutdown {

    private static final Logger LOG = LoggerFactory.getLogger(SocketShutdown.class);

    private SocketShutdown() {}

    /**
     * Shuts down the socket's output, so that the client reads the end of the stream. The descriptor stays open until the
     * event loop closes the channel.
     */
    static void endOutput(Channel channel) {
        try {
            if (channel instanceof UnixChannel unix && unix.fd() instanceof Socket socket) {
                socket.shutdown(false, true);
            } else if (channel.unsafe() instanceof AbstractNioChannel.NioUnsafe nio
                    && nio.ch() instanceof SocketChannel socket) {
                socket.shutdownOutput();
            }
        } catch (IOException e) {
            LOG.trace("The client has already disconnected", e);
        }
    }
}
