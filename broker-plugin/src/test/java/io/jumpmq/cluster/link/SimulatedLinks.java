package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.Simulation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The links of all nodes of a simulation, over its network. A message arrives in order or not at all. A {@linkplain
 * SimulatedNetwork#cut cut} direction holds its messages. An end that has heard nothing for {@link
 * Links#SILENCE_MILLIS} closes its lane, and the other end learns of that when it is reachable again, or by its own
 * timeout. So a connection may be half open for a while, as real ones are.
 */
public final class SimulatedLinks {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");
    private static final int HEARTBEAT_MILLIS = 1_000;
    private static final String NOBODY = "connection refused";

    private final Simulation simulation;
    private final SimulatedNetwork network;
    private final SplittableRandom random;

    /** The nodes, by their numbers in the simulated network. */
    private final Map<Integer, Node> nodes = new TreeMap<>();

    private final List<Connection> connections = new ArrayList<>();

    /**
     * Creates the links of a cluster that has no nodes yet.
     *
     * @param random chooses the backoff between connection attempts
     */
    public SimulatedLinks(Simulation simulation, SimulatedNetwork network, SplittableRandom random) {
        this.simulation = simulation;
        this.network = network;
        this.random = random;
    }

    /**
     * Adds a node that starts.
     *
     * @param place its number in the simulated network; its host name is {@code node-} and that number, with any port
     */
    public Links join(int place, Incarnation self) {
        Node node = new Node(place, self);
        if (nodes.put(place, node) != null) {
            throw new IllegalStateException("the process before it still runs at " + place);
        }
        return node;
    }

    /** Ends a node's process. It receives nothing more, and the nodes that can reach it learn of its end. */
    public void leave(int place) {
        Node node = nodes.remove(place);
        if (node != null) {
            node.gone = true;
            node.actor.leave(); // This also cancels the attempts that it had scheduled.
            for (Connection connection : List.copyOf(connections)) {
                connection.processEnded(node);
            }
            node.arrivals.forEach(Runnable::run); // Refuse the connections that waited while the node was paused.
        }
    }

    /** Pauses or resumes a node's process. While it is paused, incoming data waits, and it sends no heartbeats. */
    public void pause(int place, boolean on) {
        nodes.get(place).pause(on);
    }

    /** The bytes that a node has sent and its peers have not received yet. */
    public long unsentBytes(int place) {
        return connections.stream()
                .flatMap(connection -> Stream.of(connection.caller, connection.called))
                .filter(end -> end != null && end.node.place == place && !end.isOver)
                .mapToLong(end -> end.unsentBytes)
                .sum();
    }

    /** Delivers an event to a node now or, if the node is paused, after those that already wait. */
    private void arrive(int place, Runnable arrival) {
        Node node = nodes.get(place);
        if (node != null && (node.paused || !node.arrivals.isEmpty())) {
            node.arrivals.add(arrival);
            node.actor.execute(() -> node.arrivals.remove().run());
        } else {
            arrival.run();
        }
    }

    /** Resets all connections between two nodes, and loses what is in flight. */
    public void reset(int one, int other) {
        for (Connection connection : List.copyOf(connections)) {
            if (connection.isBetween(one, other)) {
                connection.reset();
            }
        }
    }

    /** The number of lanes, including half-open ones. */
    public int open() {
        return connections.size();
    }

    private record Route(Object peer, Links.Service service) {}

    private record Attempt(Route route, Runnable dial) {}

    private final class Node implements Links {
        private final int place;
        private final Incarnation self;
        private final Simulation.Actor actor = simulation.actor();
        private final Map<Service, LaneAcceptor> acceptors = new EnumMap<>(Service.class);
        private final Map<Route, Backoff> backoffs = new HashMap<>();
        private final Map<End, Attempt> attempts = new LinkedHashMap<>();
        private final Deque<Runnable> arrivals = new ArrayDeque<>();
        private boolean paused;
        private boolean gone;

        Node(int place, Incarnation self) {
            this.place = place;
            this.self = self;
        }

        void pause(boolean on) {
            paused = on;
            actor.pause(on);
        }

        @Override
        public long ignored() {
            return 0;
        }

        @Override
        public void serve(Service service, LaneAcceptor acceptor) {
            acceptors.put(service, acceptor);
        }

        @Override
        public void open(NodeId peer, Service service, int there, Loop loop, LaneHandler handler) {
            open(new Route(peer, service), () -> placeOf(peer), there, loop, handler);
        }

        private int placeOf(NodeId peer) {
            return nodes.values().stream()
                    .filter(node -> node.self.node().equals(peer))
                    .mapToInt(node -> node.place)
                    .findAny()
                    .orElse(place);
        }

        @Override
        public void open(String host, int port, Loop loop, LaneHandler handler) {
            int where = Integer.parseInt(host.substring(host.indexOf('-') + 1));
            open(new Route(where, Service.MEMBERS), () -> where, 0, loop, handler);
        }

        private void open(Route route, IntSupplier address, int there, Loop loop, LaneHandler handler) {
            Backoff backoff = backoffs.computeIfAbsent(route, unused -> new Backoff(random));
            End end = new End(this, loop, handler, backoff);
            Runnable dial = () -> {
                if (attempts.remove(end) == null) {
                    return;
                }
                int where = address.getAsInt();
                if (where == place) {
                    end.over(NOBODY);
                } else {
                    new Connection(end, where).dial(route, there);
                }
            };
            attempts.put(end, new Attempt(route, dial));
            actor.schedule(dial, backoff.pause(simulation.nowMillis()));
        }

        /** Ends the backoff of attempts to a peer that was unreachable. */
        void linked(NodeId peer) {
            List<Route> returned = backoffs.keySet().stream()
                    .filter(route -> route.peer.equals(peer))
                    .filter(route -> backoffs.get(route).peerLinked())
                    .toList();
            new LinkedHashMap<>(attempts).forEach((end, attempt) -> {
                if (returned.contains(attempt.route)) {
                    end.loop.run(end.handler::expected);
                    actor.execute(attempt.dial);
                }
            });
        }
    }

    /** The connection of one lane. Real lanes share connections. */
    private final class Connection {
        private final End caller;
        private final int callerPlace;
        private final int calledPlace;
        private @Nullable End called;
        private boolean broken;

        Connection(End caller, int calledPlace) {
            this.caller = caller;
            this.callerPlace = caller.node.place;
            this.calledPlace = calledPlace;
            connections.add(this);
            caller.connect(this);
        }

        boolean isBetween(int one, int other) {
            return (callerPlace == one && calledPlace == other) || (callerPlace == other && calledPlace == one);
        }

        void dial(Route route, int there) {
            carry(callerPlace, () -> {
                if (caller.isOver) {
                    return;
                }
                Node node = nodes.get(calledPlace);
                LaneAcceptor acceptor = node == null ? null : node.acceptors.get(route.service);
                if (node == null || acceptor == null || isAnother(node, route.peer)) {
                    carry(calledPlace, () -> caller.over(NOBODY));
                    return;
                }
                Loop loop = acceptor.loop(there);
                End end = new End(node, loop, acceptor.accept(caller.node.self, loop), null);
                called = end;
                end.connect(this);
                // The connecting end learns that the lane is open before any message on it arrives.
                carry(calledPlace, () -> caller.open(node.self));
                end.open(caller.node.self);
            });
        }

        private boolean isAnother(Node node, Object peer) {
            return peer instanceof NodeId id && !id.equals(node.self.node());
        }

        /** Delivers an event to the other end, unless the connection breaks first. */
        void carry(int from, Runnable arrival) {
            int to = from == callerPlace ? calledPlace : callerPlace;
            network.send(
                    from,
                    to,
                    () -> arrive(to, () -> {
                        if (!broken) {
                            arrival.run();
                        }
                    }));
        }

        @Nullable End otherThan(End end) {
            return end == caller ? called : caller;
        }

        void processEnded(Node node) {
            End gone = caller.node == node ? caller : called;
            if (gone != null && gone.node == node) {
                gone.isOver = true;
                End other = otherThan(gone);
                carry(node.place, () -> {
                    if (other != null) {
                        other.over("connection reset by peer");
                    }
                });
                forgetIfOver();
            }
        }

        void reset() {
            broken = true;
            arrive(callerPlace, () -> caller.over("connection reset"));
            if (called != null) {
                arrive(calledPlace, () -> called.over("connection reset"));
            }
        }

        void forgetIfOver() {
            if (caller.isOver && (called == null || called.isOver)) {
                connections.remove(this);
            }
        }
    }

    private final class End implements Lane {
        private final Node node;
        private final Loop loop;
        private final LaneHandler handler;
        private final @Nullable Backoff backoff;
        private @Nullable Connection connection;
        private @Nullable Incarnation peer;
        private long openedMillis;
        private long heardMillis;
        private long tickedMillis;
        private long unsentBytes;
        private boolean hasFailed;
        private boolean isClosing;
        private boolean isOver;

        End(Node node, Loop loop, LaneHandler handler, @Nullable Backoff backoff) {
            this.node = node;
            this.loop = loop;
            this.handler = handler;
            this.backoff = backoff;
        }

        void connect(Connection to) {
            connection = to;
            heardMillis = simulation.nowMillis();
            tickedMillis = heardMillis;
            node.actor.schedule(this::tick, HEARTBEAT_MILLIS);
        }

        private void tick() {
            if (isOver) {
                return;
            }
            long now = simulation.nowMillis();
            // A pause of this process must not count as the peer's silence.
            heardMillis += Math.max(0, now - tickedMillis - HEARTBEAT_MILLIS);
            tickedMillis = now;
            if (now - heardMillis >= Links.SILENCE_MILLIS) {
                over("nothing heard for " + Links.SILENCE_MILLIS + " ms");
                tellOther("connection reset by peer");
            } else {
                toOther(End::heard);
                node.actor.schedule(this::tick, HEARTBEAT_MILLIS);
            }
        }

        private void heard() {
            heardMillis = simulation.nowMillis();
        }

        private void toOther(Consumer<End> arrival) {
            Connection over = connection;
            if (over != null) {
                over.carry(node.place, () -> {
                    End other = over.otherThan(this);
                    if (other != null && !other.isOver && !other.isClosing) {
                        other.heard();
                        arrival.accept(other);
                    }
                });
            }
        }

        private void tellOther(String reason) {
            toOther(other -> other.over(reason));
        }

        void open(Incarnation with) {
            if (!isOver) {
                heard();
                peer = with;
                openedMillis = simulation.nowMillis();
                guarded(() -> handler.opened(this));
                node.linked(with.node());
            }
        }

        /** Runs the handler. If it throws, this logs the exception and closes the lane, as a real link does. */
        private void guarded(Runnable call) {
            loop.run(() -> {
                try {
                    call.run();
                } catch (RuntimeException e) {
                    hasFailed = true;
                    LOG.warn("Closed a lane to node {}: cannot process a message from it", peer, e);
                    close("what came was not understood: " + e);
                }
            });
        }

        void over(String reason) {
            if (!isOver) {
                isOver = true;
                long now = simulation.nowMillis();
                boolean hasLasted = peer != null && now - openedMillis >= Backoff.SUCCESS_MILLIS;
                if (backoff != null && (isClosing ? !hasFailed : hasLasted)) {
                    backoff.succeeded();
                } else if (backoff != null && peer == null) {
                    backoff.unreachable(now);
                } else if (backoff != null) {
                    backoff.failed(now);
                }
                if (connection != null) {
                    connection.forgetIfOver();
                }
                if (!node.gone) {
                    loop.run(() -> handler.closed(reason));
                }
            }
        }

        @Override
        public Incarnation peer() {
            if (peer == null) {
                throw new IllegalStateException("not open yet");
            }
            return peer;
        }

        @Override
        public void send(ByteBuf message) {
            if (message.readableBytes() > MAX_MESSAGE_BYTES) {
                throw new IllegalArgumentException("a message of " + message.readableBytes() + " bytes");
            }
            carry(message, (other, content) -> other.handler.received(content));
        }

        @Override
        public void extend(int extension, ByteBuf content) {
            carry(content, (other, arrived) -> other.handler.extended(extension, arrived));
        }

        private void carry(ByteBuf content, BiConsumer<End, ByteBuf> arrival) {
            byte[] bytes = ByteBufUtil.getBytes(content);
            content.release();
            if (isOver || isClosing) {
                return;
            }
            unsentBytes += bytes.length;
            toOther(other -> {
                boolean wasWritable = isWritable();
                unsentBytes -= bytes.length;
                if (!wasWritable && isWritable() && !isOver) {
                    guarded(handler::writable);
                }
                ByteBuf arrived = Unpooled.wrappedBuffer(bytes);
                other.guarded(() -> arrival.accept(other, arrived));
                arrived.release(); // If a handler has kept the buffer without copying it, its next read fails.
            });
        }

        @Override
        public long unsentBytes() {
            return unsentBytes;
        }

        @Override
        public void close(String reason) {
            if (!isOver && !isClosing) {
                isClosing = true;
                tellOther(reason);
                loop.send(loop, this::over, reason);
            }
        }
    }
}
