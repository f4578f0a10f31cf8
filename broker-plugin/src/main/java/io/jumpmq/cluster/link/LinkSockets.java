package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Coalescing;
import io.jumpmq.broker.loop.Loop;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gives links access to the broker's event loops. Each connection belongs to one of them, so that lanes need no other
 * thread.
 */
public interface LinkSockets {
    /** The loops of client connections and queues. */
    List<Loop> loops();

    /** The Netty event loop that runs a loop, which may be the catalog's. */
    EventLoop eventLoop(Loop loop);

    /**
     * The {@link Coalescing} that decides whether a loop pauses to let input accumulate, and that must be told the size
     * of each read; null if the loop never pauses.
     */
    @Nullable Coalescing coalescing(Loop loop);

    /** The TLS context of one end of a link that is encrypted without configured certificates. */
    SslContext anonymousTls(boolean isCaller);

    /** A handler that joins the decrypted records of a socket read into one buffer. */
    ChannelHandler newRecordBatcher();

    /** A handler for a listening channel, which closes the sockets for which the process has no file descriptors to spare. */
    ChannelHandler newAdmission();

    Class<? extends ServerChannel> serverChannel();

    Class<? extends Channel> channel();
}
