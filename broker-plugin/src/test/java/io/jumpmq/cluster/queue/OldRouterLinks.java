package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.RouteStamp;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.cluster.link.LaneAcceptor;
import io.jumpmq.cluster.link.LaneHandler;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.Links.Service;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.function.BooleanSupplier;

/** Links whose publishes, once {@code isStale}, appear as those of a router of d75d6c42 with outdated routes. */
public record OldRouterLinks(Links links, BooleanSupplier isStale) implements Links {
    @Override
    public void serve(Service service, LaneAcceptor acceptor) {
        links.serve(service, acceptor);
    }

    @Override
    public void open(NodeId peer, Service service, int there, Loop loop, LaneHandler handler) {
        links.open(peer, service, there, loop, new Handler(handler, isStale));
    }

    @Override
    public void open(String host, int port, Loop loop, LaneHandler handler) {
        links.open(host, port, loop, handler);
    }

    @Override
    public long ignored() {
        return links.ignored();
    }

    private record Handler(LaneHandler handler, BooleanSupplier isStale) implements LaneHandler {
        @Override
        public void expected() {
            handler.expected();
        }

        @Override
        public void opened(Lane lane) {
            handler.opened(new RoutedLane(lane, isStale));
        }

        @Override
        public void received(ByteBuf message) {
            handler.received(message);
        }

        @Override
        public boolean extended(int extension, ByteBuf content) {
            return handler.extended(extension, content);
        }

        @Override
        public void writable() {
            handler.writable();
        }

        @Override
        public void closed(String reason) {
            handler.closed(reason);
        }
    }

    private record RoutedLane(Lane lane, BooleanSupplier isStale) implements Lane {
        @Override
        public void send(ByteBuf message) {
            if (isStale.getAsBoolean()) {
                lane.extend(Numbers.ROUTED_AT, Unpooled.copyLong(RouteStamp.STALE, 0));
            }
            lane.send(message);
        }

        @Override
        public Incarnation peer() {
            return lane.peer();
        }

        @Override
        public void extend(int extension, ByteBuf content) {
            lane.extend(extension, content);
        }

        @Override
        public boolean isWritable() {
            return lane.isWritable();
        }

        @Override
        public long unsentBytes() {
            return lane.unsentBytes();
        }

        @Override
        public void close(String reason) {
            lane.close(reason);
        }
    }
}
