package io.jumpmq.gossip;

import io.jumpmq.gossip.Member.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One member's state machine of the gossip protocol. It receives datagrams and the time, and calls {@link GossipOutput}
 * and the topics' handlers. Times are non-negative milliseconds that never go back. Not thread-safe.
 */
public final class Gossip {
    /** The size limit of a datagram. It fits the smallest MTU of IPv6, even in a tunnel. */
    public static final int MAX_DATAGRAM_BYTES = 1_200;

    public static final int MAX_PAYLOAD_BYTES = 1_024;

    /** Members beyond this number are ignored. */
    public static final int MAX_MEMBERS = 10_000;

    /** Topics are numbered from 1 to this. */
    public static final int MAX_TOPIC = 63;

    private final Seal seal;
    private final GossipOutput output;
    private final Counters counters = new Counters();
    private final ReplayFilter replays = new ReplayFilter();
    private final List<Topic> topics = new ArrayList<>();
    private final MemberTable table;
    private final Outbox outbox;
    private final Context context;
    private final Membership membership;
    private final Repair repair;
    private final FailureDetector detector;
    private final Reconnector reconnector;

    /**
     * Creates a member that knows no other member yet.
     *
     * @param self see {@link Member#starting}
     * @param random chooses peers; it need not be secure
     */
    public Gossip(Member self, GossipSettings settings, Seal seal, RandomGenerator random, GossipOutput output) {
        this.seal = seal;
        this.output = output;
        table = new MemberTable(self, random);
        outbox = new Outbox(table::self, seal, output, counters, settings.bytesPerSecond());
        context = new Context(settings, random, table, outbox, counters, output);
        membership = new Membership(context, this::onMemberChanged);
        topics.add(membership);
        repair = new Repair(context, topics);
        detector = new FailureDetector(context, membership, repair);
        reconnector = new Reconnector(context, membership);
    }

    /**
     * Adds a topic (a broadcast channel) in which a newer item replaces the older one.
     *
     * @param number the topic's number, which must be the same on all participating members
     * @param eligible selects the members that may receive the topic's items
     */
    public LatestTopic latest(int number, Predicate<Member> eligible, LatestTopic.Handler handler) {
        return add(new LatestTopic(context, number, eligible, handler));
    }

    /** Adds a topic in which every item is delivered. The parameters are those of {@link #latest}. */
    public EveryTopic every(int number, Predicate<Member> eligible, EveryTopic.Handler handler) {
        return add(new EveryTopic(context, number, eligible, handler));
    }

    private <T extends Topic> T add(T topic) {
        if (topic.number < 1 || topic.number > MAX_TOPIC || topic(topic.number) != null) {
            throw new IllegalArgumentException(
                    "topic " + topic.number + " is taken, or not between 1 and " + MAX_TOPIC);
        }
        topics.add(topic);
        return topic;
    }

    private @Nullable Topic topic(long number) {
        for (Topic topic : topics) {
            if (topic.number == number) {
                return topic;
            }
        }
        return null;
    }

    /**
     * Joins a cluster by announcing this member to the seeds, which are addresses of other members. It announces itself
     * again whenever a seed is not up. These seeds replace any earlier ones.
     */
    public void join(Collection<Address> seeds, long nowMillis) {
        reconnector.join(seeds, nowMillis);
        outbox.flush();
    }

    /**
     * Merges the list of {@link #members} that the caller has fetched from another member. In a large cluster this is
     * faster than waiting for {@link Repair} to find them.
     */
    public void learn(Collection<Member> members, long nowMillis) {
        for (Member member : members) {
            membership.merge(member, false, nowMillis);
            if (member.state() == State.DOWN) {
                membership.addDown(member, nowMillis);
            }
        }
    }

    /**
     * Sends the waiting items and announces that this member stops. It ignores all datagrams and ticks from then on.
     */
    public void leave(long nowMillis) {
        if (isRunning()) {
            broadcast(nowMillis);
            membership.leave();
            outbox.flush();
        }
    }

    private boolean isRunning() {
        return table.self().isUp();
    }

    /** Sends the waiting member states to random members now, ahead of the timer. */
    public void gossip(long nowMillis) {
        membership.push(nowMillis);
        outbox.flush();
    }

    /**
     * Sends each topic's waiting items now, ahead of the timer. It picks only eligible members, and sends no member
     * state.
     */
    public void broadcast(long nowMillis) {
        topics.subList(1, topics.size()).forEach(topic -> topic.push(nowMillis));
        outbox.flush();
    }

    /** When {@link #tick} is due; {@link Long#MAX_VALUE} for a member that is alone. Any other call may change it. */
    public long nextTickMillis() {
        long due = Math.min(detector.dueMillis(), Math.min(reconnector.dueMillis(), repair.dueMillis()));
        for (int i = 0; i < topics.size(); i++) {
            due = Math.min(due, topics.get(i).pushDueMillis());
        }
        return isRunning() ? due : Context.NEVER;
    }

    /** Runs the timers that are due. An early call is harmless. */
    public void tick(long nowMillis) {
        if (!isRunning()) {
            return;
        }
        detector.tick(nowMillis);
        if (nowMillis >= repair.dueMillis()) {
            repair.tick(nowMillis);
        }
        // Start with a random topic, so that the bandwidth limit starves none of them.
        int first = context.random().nextInt(topics.size());
        for (int i = 0; i < topics.size(); i++) {
            Topic topic = topics.get((first + i) % topics.size());
            if (nowMillis >= topic.pushDueMillis()) {
                topic.push(nowMillis);
            }
        }
        if (nowMillis >= reconnector.dueMillis()) {
            reconnector.tick(nowMillis);
        }
        outbox.flush();
    }

    /** Handles a datagram. A bad one is dropped and {@linkplain Counter counted}. */
    public void receive(Address from, byte[] datagram, long nowMillis) {
        if (!isRunning()) {
            return;
        }
        counters.count(Counter.DATAGRAMS_RECEIVED);
        counters.add(Counter.BYTES_RECEIVED, datagram.length);
        try {
            if (datagram.length > MAX_DATAGRAM_BYTES) {
                throw new DropException(Counter.DROPPED_OVERSIZED);
            }
            receive(from, new FrameReader(seal.open(datagram)), nowMillis);
        } catch (DropException e) {
            counters.count(e.reason());
        }
        outbox.flush();
    }

    private void receive(Address from, FrameReader in, long nowMillis) {
        long id = in.int64();
        long generation = in.number();
        long incarnation = in.number();
        long serial = in.number();
        int receiver = in.int32();
        Peer peer = new Peer(from, Peer.tag(id, generation));
        Member known = table.get(id);
        Member self = table.self();
        if (known != null && known.generation() > generation) {
            // The sender's generation is lower than the known one: either this is a replay, or the sender has restarted
            // after its clock was set back. If it is trying to join, send it the known record, so that it raises its
            // generation.
            if (receiver == Peer.ANY) {
                outbox.send(peer, known.frame(FrameType.REPAIRED_MEMBER));
            }
            throw new DropException(Counter.DROPPED_REPLAYED);
        } else if (id == self.id() || !replays.admit(id, generation, serial)) {
            throw new DropException(Counter.DROPPED_REPLAYED);
        } else if (receiver != Peer.ANY && receiver != Peer.tag(self.id(), self.generation())) {
            outbox.send(peer, self.frame(FrameType.JOIN)); // The sender may not know that this member has restarted.
            throw new DropException(Counter.DROPPED_REPLAYED);
        }
        Member sender = known == null || known.generation() < generation
                ? null
                : membership.heardFrom(known, incarnation, nowMillis);
        while (in.hasMore()) {
            onFrame(in.number(), in.body(), peer, id, sender, nowMillis);
        }
    }

    private void onFrame(
            long number, FrameReader in, Peer peer, long senderId, @Nullable Member sender, long nowMillis) {
        FrameType type = FrameType.of(number);
        if (type == null) {
            counters.count(Counter.UNKNOWN_FRAMES);
            if (number % 2 == 0) {
                outbox.send(
                        peer,
                        new FrameWriter(FrameType.UNSUPPORTED).number(number).frame());
            }
            return;
        }
        switch (type) {
            case PING -> {
                detector.receive(type, in, peer, senderId, nowMillis);
                if (sender == null) {
                    outbox.send(peer, table.self().frame(FrameType.JOIN));
                } else if (sender.state() == State.SUSPECT) {
                    outbox.send(peer, sender.stateFrame());
                }
            }
            case ACK, PING_REQ, RELAY, RELAY_ACK, INDIRECT_ACK -> detector.receive(type, in, peer, senderId, nowMillis);
            case JOIN -> {
                membership.receive(type, in, sender, nowMillis);
                outbox.send(peer, table.self().frame(FrameType.MEMBER));
                Member joined = table.get(senderId);
                if (joined != null) {
                    repair.sendDigests(joined);
                }
            }
            case MEMBER, STATE, REPAIRED_MEMBER -> membership.receive(type, in, sender, nowMillis);
            case UNSUPPORTED -> counters.count(Counter.UNSUPPORTED_FRAMES);
            default -> onTopicFrame(type, in, sender == null ? table.get(senderId) : sender, nowMillis);
        }
    }

    private void onTopicFrame(FrameType type, FrameReader in, @Nullable Member sender, long nowMillis) {
        Topic topic = topic(in.number());
        if (topic == null) {
            return;
        } else if (type != FrameType.DIGEST && type != FrameType.COMPARE) {
            if (topic == membership) {
                throw new DropException(Counter.DROPPED_MALFORMED);
            }
            topic.receive(type, in, sender, nowMillis);
        } else if (sender == null || !topic.eligible.test(sender)) {
            return;
        } else if (type == FrameType.DIGEST) {
            repair.onDigest(topic, in, sender, nowMillis);
        } else {
            repair.onCompare(topic, in, sender, nowMillis);
        }
    }

    private void onMemberChanged(@Nullable Member before, Member after, long nowMillis) {
        boolean isNewGeneration = before == null || before.generation() != after.generation();
        if (before != null && (isNewGeneration || !after.isUp())) {
            topics.forEach(topic -> topic.ended(before, nowMillis));
        }
        detector.start(nowMillis);
        if (after.state() == State.SUSPECT) {
            detector.suspected(nowMillis);
        } else if (after.state() == State.DOWN) {
            reconnector.start(nowMillis);
        } else if (before != null && before.state() == State.DOWN && !isNewGeneration) {
            reconnector.returned(nowMillis);
        }
        if (after.id() != table.self().id() && (before == null || isNewGeneration || before.state() != after.state())) {
            output.memberChanged(after);
        }
    }

    /** This member's current record. */
    public Member self() {
        return table.self();
    }

    /**
     * All members in the order of their ids, including this one and those that went down or left in the last ten
     * minutes.
     */
    public List<Member> members() {
        return List.copyOf(table.all());
    }

    public @Nullable Member member(long id) {
        return table.get(id);
    }

    /** How many member states and items wait to be sent. */
    public int backlog() {
        return topics.stream().mapToInt(Topic::backlog).sum();
    }

    public long count(Counter counter) {
        return counters.get(counter);
    }
}
