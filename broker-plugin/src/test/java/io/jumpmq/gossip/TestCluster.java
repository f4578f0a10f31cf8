package io.jumpmq.gossip;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/**
 * A simulated cluster of a few gossip members with real encryption. Time advances in steps of 5 ms, and each datagram
 * arrives in the step after it was sent.
 */
final class TestCluster {
    static final byte[] KEY = new byte[32];
    static final int CLUSTER = 7;
    private static final int STEP_MILLIS = 5;

    @SuppressWarnings("ArrayRecordComponent")
    record Datagram(int from, int to, byte[] bytes) {}

    final List<Datagram> sent = new ArrayList<>();
    final Map<Integer, Gossip> members = new TreeMap<>();
    BiPredicate<Integer, Integer> isCut = (from, to) -> false;
    GossipSettings settings = GossipSettings.LAN;
    long now = 1_000;
    private final SplittableRandom random = new SplittableRandom(1);
    private int delivered;

    static Address address(int id) {
        return new Address("member", id);
    }

    Seal seal() {
        return Seal.aesGcm(KEY, CLUSTER, random.split());
    }

    /** Starts or restarts a member, without joining a cluster. */
    Gossip start(int id, long generation, String region) {
        Gossip gossip = new Gossip(
                Member.starting(id, generation, address(id), region, "generation " + generation),
                settings,
                seal(),
                random.split(),
                (to, bytes) -> sent.add(new Datagram(id, to.port(), bytes)));
        members.put(id, gossip);
        return gossip;
    }

    /**
     * Creates members 1 to {@code size}, the odd ones in one region and the even ones in another, and joins them
     * through the first.
     */
    TestCluster form(int size) {
        for (int id = 1; id <= size; id++) {
            start(id, 1, id % 2 == 0 ? "even" : "odd").join(List.of(address(1)), now);
        }
        run(3_000);
        return this;
    }

    Gossip get(int id) {
        return members.get(id);
    }

    void run(long millis) {
        for (long end = now + millis; now < end; ) {
            now += STEP_MILLIS;
            for (int due = sent.size(); delivered < due; delivered++) {
                Datagram datagram = sent.get(delivered);
                if (members.containsKey(datagram.to) && !isCut.test(datagram.from, datagram.to)) {
                    get(datagram.to).receive(address(datagram.from), datagram.bytes, now);
                }
            }
            members.values().stream()
                    .filter(member -> member.nextTickMillis() <= now)
                    .forEach(member -> member.tick(now));
        }
    }

    /** The states that the other members report for this one; null for those that do not know it. */
    Set<Member.State> viewsOf(int id) {
        Set<Member.State> states = new HashSet<>();
        members.forEach((other, gossip) -> {
            if (other != id) {
                states.add(gossip.member(id) == null ? null : gossip.member(id).state());
            }
        });
        return states;
    }

    long total(Counter counter) {
        return members.values().stream()
                .mapToLong(member -> member.count(counter))
                .sum();
    }

    /** The datagrams that an action sends. */
    List<Datagram> sentBy(Runnable action) {
        int before = sent.size();
        action.run();
        return List.copyOf(sent.subList(before, sent.size()));
    }
}
