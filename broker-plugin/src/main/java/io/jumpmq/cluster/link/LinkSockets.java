package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Coalescing;
import io.jumpmq.broker.loop.Loop;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The broker's loops as links need them: each connection belongs to one of them, so that lanes need no other thread. */
public interface LinkSockets {
    /** Those that clients' connections and queues belong to. */
    List<Loop> loops();

    /** What runs a loop, that of the catalog among them. */
    EventLoop eventLoop(Loop loop);

    /** What is told of how much each read brings; null: nothing is. */
    @Nullable Coalescing coalescing(Loop loop);

    /** A handler that joins the decrypted records of a socket read into one buffer. */
    ChannelHandler newRecordBatcher();

    Class<? extends ServerChannel> serverChannel();

    Class<? extends Channel> channel();
}
