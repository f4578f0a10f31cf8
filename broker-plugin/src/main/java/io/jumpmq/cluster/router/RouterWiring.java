package io.jumpmq.cluster.router;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.cluster.link.ClusterSecret;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.DatagramChannel;
import java.net.InetSocketAddress;

/**
 * What a node and a router both need to take part in gossip.
 *
 * @param self this process, with the host and port at which others reach it
 * @param listen where the gossip socket is bound; it has the same port number as the TCP links
 * @param eventLoop runs the catalog's loop
 */
public record RouterWiring(
        Member self,
        InetSocketAddress listen,
        ClusterSecret secret,
        Loop loop,
        EventLoop eventLoop,
        Class<? extends DatagramChannel> channel) {}
