package io.jumpmq.stats.gossip;

import io.jumpmq.gossip.Address;
import io.jumpmq.gossip.Counter;
import io.jumpmq.gossip.EveryTopic;
import io.jumpmq.gossip.Gossip;
import io.jumpmq.gossip.GossipOutput;
import io.jumpmq.gossip.GossipSettings;
import io.jumpmq.gossip.Member;
import io.jumpmq.gossip.Seal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a cluster whose members run the production gossip code, on one thread and in steps of a millisecond. The
 * seed decides everything. An <i>item</i> is one broadcast, and each member's items form a numbered <i>stream</i>.
 * Datagrams have their real size, but are not encrypted, because encryption would take most of the run time.
 */
final class GossipSimulation {
    /** The IPv4 and UDP headers. */
    static final int PACKET_HEADER_BYTES = 28;

    /** The length of the timer wheel, which exceeds the longest delay of a datagram or a timer. */
    private static final int WHEEL_MILLIS = 4_096;

    private static final Seal PADDING = new Seal() {
        @Override
        public byte[] seal(byte[] plain, int length) {
            byte[] datagram = new byte[length + OVERHEAD_BYTES];
            System.arraycopy(plain, 0, datagram, 0, length);
            return datagram;
        }

        @Override
        public byte[] open(byte[] datagram) {
            return Arrays.copyOf(datagram, datagram.length - OVERHEAD_BYTES);
        }
    };

    /** A datagram in flight, or a timer if it has no sender. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Event(Node to, @Nullable Address from, byte[] datagram) {}

    private final Network network;
    private final SplittableRandom random;
    private final List<Node> nodes = new ArrayList<>();
    private final List<List<Event>> wheel = new ArrayList<>();
    private final Map<Long, Long> published = new HashMap<>();
    private long nowMillis;
    private long publishedItems;
    private long lastDeliveryMillis;
    private long lastPayloadMillis;
    private long lastMemberChangeMillis;
    private long downVerdicts;

    /** Creates a cluster whose members know each other. */
    GossipSimulation(int size, Network network, long seed) {
        this.network = network;
        this.random = new SplittableRandom(seed);
        for (int i = 0; i < WHEEL_MILLIS; i++) {
            wheel.add(new ArrayList<>());
        }
        for (int i = 0; i < size; i++) {
            nodes.add(new Node(i, random.nextLong()));
        }
        List<Member> all = nodes.stream()
                .map(node -> node.gossip.self())
                .sorted(Comparator.comparingLong(Member::id))
                .toList();
        for (Node node : nodes) {
            node.gossip.learn(all, nowMillis);
            node.afterCall();
        }
    }

    /** One member, across all its restarts. */
    final class Node implements GossipOutput {
        private final int index;
        private final long id;
        private final Address address;
        private final Event timer = new Event(this, null, new byte[0]);
        private final List<Event> socketBuffer = new ArrayList<>();
        private final Map<Long, Long> heads = new HashMap<>();
        private Gossip gossip;
        private EveryTopic topic;
        private long timerMillis = Long.MAX_VALUE;
        private long delivered;
        private long itemsSent;
        private int side;
        private boolean isCrashed;
        private boolean isPaused;

        private Node(int index, long id) {
            this.index = index;
            this.id = id;
            this.address = new Address("10.0.0.1", index);
            boot();
        }

        private void boot() {
            Member self = Member.starting(
                    id,
                    1_800_000_000_000L + nowMillis,
                    address,
                    "region-" + network.region(index),
                    "router-" + index + "@host");
            gossip = new Gossip(self, GossipSettings.WAN, PADDING, random.split(), this);
            topic = gossip.every(1, member -> true, this::onItem);
            heads.clear();
            delivered = 0;
            itemsSent = 0;
        }

        private void onItem(long stream, long sequence, byte[] payload) {
            // An item that arrives out of order is not counted, so isDelivered() stays false.
            if (heads.merge(stream, 1L, Long::sum) == sequence) {
                delivered++;
            }
            lastDeliveryMillis = nowMillis;
        }

        @Override
        public void send(Address to, byte[] datagram) {
            Node receiver = nodes.get(to.port());
            if (receiver.side == side && random.nextDouble() >= network.loss()) {
                int latency = network.oneWayMillis(index, receiver.index);
                at(nowMillis + latency + random.nextInt(latency / 20 + 2), new Event(receiver, address, datagram));
            }
        }

        @Override
        public void memberChanged(Member member) {
            lastMemberChangeMillis = nowMillis;
            downVerdicts += member.state() == Member.State.DOWN ? 1 : 0;
        }

        private void handle(Event event) {
            if (isCrashed) {
                return;
            } else if (isPaused) {
                socketBuffer.add(event);
                return;
            } else if (event.from != null) {
                gossip.receive(event.from, event.datagram, nowMillis);
            } else if (nowMillis >= timerMillis) {
                timerMillis = Long.MAX_VALUE;
                gossip.tick(nowMillis);
            }
            afterCall();
        }

        private void afterCall() {
            if (gossip.count(Counter.ITEMS_SENT) != itemsSent) {
                itemsSent = gossip.count(Counter.ITEMS_SENT);
                lastPayloadMillis = nowMillis;
            }
            long due = Math.min(Math.max(gossip.nextTickMillis(), nowMillis + 1), nowMillis + WHEEL_MILLIS - 1);
            if (due < timerMillis) {
                timerMillis = due;
                at(due, timer);
            }
        }

        /** Broadcasts the next item of this member's stream. */
        void publish(int bytes) {
            publishedItems++;
            if (!topic.publish(id, published.merge(id, 1L, Long::sum), new byte[bytes], nowMillis)) {
                throw new IllegalStateException("the backlog is full");
            }
            afterCall();
        }

        void crash() {
            isCrashed = true;
        }

        /** Restarts the member with no state except the address of one other member. */
        void restart(Node seed) {
            isCrashed = false;
            timerMillis = Long.MAX_VALUE;
            boot();
            gossip.join(List.of(seed.address), nowMillis);
            afterCall();
        }

        void pause() {
            isPaused = true;
        }

        void resume() {
            isPaused = false;
            socketBuffer.forEach(this::handle);
            socketBuffer.clear();
        }

        /** Moves the member to a side of a partition. Only members on the same side reach each other. */
        void moveToSide(int newSide) {
            side = newSide;
        }
    }

    private void at(long millis, Event event) {
        wheel.get((int) (millis % WHEEL_MILLIS)).add(event);
    }

    void run(long millis) {
        for (long end = nowMillis + millis; nowMillis < end; ) {
            nowMillis++;
            List<Event> due = wheel.get((int) (nowMillis % WHEEL_MILLIS));
            for (int i = 0; i < due.size(); i++) {
                due.get(i).to.handle(due.get(i));
            }
            due.clear();
        }
    }

    /**
     * Runs until the condition holds, which it tests every 100 ms, or until the time is over. Returns whether it holds.
     */
    boolean runUntil(BooleanSupplier condition, long maxMillis) {
        for (long end = nowMillis + maxMillis; !condition.getAsBoolean(); run(100)) {
            if (nowMillis >= end) {
                return false;
            }
        }
        return true;
    }

    List<Node> nodes() {
        return nodes;
    }

    Node randomNode() {
        return nodes.get(random.nextInt(nodes.size()));
    }

    /** Whether each running member has delivered each item, once and in order. */
    boolean isDelivered() {
        return nodes.stream().allMatch(node -> node.isCrashed || node.delivered == publishedItems);
    }

    /**
     * Whether each running member regards the latest run of every running member as alive, and the crashed members as
     * down.
     */
    boolean isMembershipKnown() {
        return nodes.stream().allMatch(node -> node.isCrashed || knowsAll(node));
    }

    private boolean knowsAll(Node observer) {
        List<Member> members = observer.gossip.members();
        return members.size() == nodes.size()
                && members.stream().allMatch(member -> {
                    Node node = nodes.get(member.address().port());
                    return member.generation() == node.gossip.self().generation()
                            && member.state() == (node.isCrashed ? Member.State.DOWN : Member.State.ALIVE);
                });
    }

    long total(Counter counter) {
        return nodes.stream().mapToLong(node -> node.gossip.count(counter)).sum();
    }

    long nowMillis() {
        return nowMillis;
    }

    long publishedItems() {
        return publishedItems;
    }

    long lastDeliveryMillis() {
        return lastDeliveryMillis;
    }

    long lastPayloadMillis() {
        return lastPayloadMillis;
    }

    long lastMemberChangeMillis() {
        return lastMemberChangeMillis;
    }

    /** How often any member has declared another down. */
    long downVerdicts() {
        return downVerdicts;
    }
}
