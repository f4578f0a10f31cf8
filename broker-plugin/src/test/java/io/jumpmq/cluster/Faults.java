package io.jumpmq.cluster;

import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Injects the faults of networks, disks, clocks and operators into a cluster at random times. Each seed has its own
 * mixture.
 */
final class Faults {
    private enum Kind {
        SPLIT,
        ISOLATED_LEADER,
        ONE_WAY,
        MUTE,
        DEAF,
        PAIR,
        MENDED,
        WEATHER,
        POWER_LOSS,
        KILL,
        FAILED_WRITE,
        FAILED_CALL,
        LARGE_ENTRIES,
        START,
        CLOCK,
        TRANSFER,
        MEMBERS,
        FLOOD
    }

    private static final int MAX_NODES = 8;
    private static final int MAX_WEIGHT = 5;

    /**
     * To simulate large log entries, each node gets a random limit below this number. It takes a snapshot whenever it
     * has applied more entries than its limit since the last one.
     */
    private static final int MAX_LOG_SIZE = 30;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final int calmMillis;
    private final List<Kind> kinds = new ArrayList<>();
    private boolean over;
    private int floods;

    Faults(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.calmMillis = 100 + random.nextInt(2500);
        for (Kind kind : Kind.values()) {
            boolean remedy = kind == Kind.MENDED || kind == Kind.START;
            int weight = random.nextInt(3) > 0 || remedy ? 1 + random.nextInt(MAX_WEIGHT) : 0;
            kinds.addAll(Collections.nCopies(weight * (remedy ? 3 : 1), kind));
        }
    }

    /** Schedules the next fault. */
    void begin() {
        cluster.time().after(random.nextInt(calmMillis), () -> {
            if (!over) {
                strike();
                begin();
            }
        });
    }

    /** Ends all faults of links, disks and nodes. */
    void end() {
        over = true;
        cluster.network().weather(SimulatedRaftNetwork.Weather.FAIR);
        cluster.network().mend();
        cluster.nodes().forEach(node -> {
            if (node.isUp()) {
                node.store().heal();
            } else {
                node.start();
            }
        });
    }

    private void strike() {
        SimulatedRaftNode node = any(cluster.nodes());
        SimulatedRaftNode other = any(cluster.nodes());
        switch (any(kinds)) {
            case SPLIT -> split();
            case ISOLATED_LEADER -> isolateLeader();
            case ONE_WAY -> cluster.network().cut(node.name(), other.name());
            case MUTE -> cluster.nodes().forEach(each -> cluster.network().cut(node.name(), each.name()));
            case DEAF -> cluster.nodes().forEach(each -> cluster.network().cut(each.name(), node.name()));
            case PAIR -> cluster.network().cutBoth(node.name(), other.name());
            case MENDED -> cluster.network().mend();
            case WEATHER -> cluster.network().weather(weather());
            case POWER_LOSS -> node.crash();
            case KILL -> node.kill();
            case FAILED_WRITE -> node.failAfter(random.nextInt(20));
            case FAILED_CALL -> failOneCall(node);
            case LARGE_ENTRIES -> cluster.nodes().forEach(each -> each.limitLog(random.nextInt(MAX_LOG_SIZE)));
            case START -> startStopped();
            case CLOCK -> node.jumpClock(random.nextInt(10_000));
            case TRANSFER -> handOver();
            case MEMBERS -> changeMembers();
            case FLOOD -> flood();
        }
    }

    private void failOneCall(SimulatedRaftNode node) {
        if (node.isUp()) {
            node.store().failOnceAfter(random.nextInt(20));
        }
    }

    private SimulatedRaftNetwork.Weather weather() {
        if (random.nextInt(3) == 0) {
            return SimulatedRaftNetwork.Weather.FAIR;
        }
        return new SimulatedRaftNetwork.Weather(
                random.nextDouble() * 0.3,
                random.nextDouble() * 0.3,
                1 + random.nextInt(100),
                random.nextDouble() * 0.2,
                1 + random.nextInt(10_000));
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void split() {
        List<SimulatedRaftNode> left = new ArrayList<>();
        List<SimulatedRaftNode> right = new ArrayList<>();
        cluster.nodes().forEach(node -> (random.nextBoolean() ? left : right).add(node));
        for (SimulatedRaftNode here : left) {
            for (SimulatedRaftNode there : right) {
                cluster.network().cutBoth(here.name(), there.name());
            }
        }
    }

    private void isolateLeader() {
        SimulatedRaftNode leader = cluster.leader();
        if (leader != null) {
            cluster.network().isolate(leader.name());
            flood();
        }
    }

    private void startStopped() {
        cluster.nodes().stream().filter(node -> !node.isUp()).toList().forEach(SimulatedRaftNode::start);
    }

    private void handOver() {
        SimulatedRaftNode leader = cluster.leader();
        if (leader != null) {
            leader.transferLeadership(
                    any(List.copyOf(leader.engine().getEffectiveMembers().getMembers())));
        }
    }

    private void changeMembers() {
        SimulatedRaftNode leader = cluster.leader();
        if (leader == null) {
            return;
        }
        RaftNode engine = leader.engine();
        List<RaftEndpoint> members = List.copyOf(engine.getEffectiveMembers().getMembers());
        List<RaftEndpoint> learners = members.stream()
                .filter(member ->
                        !engine.getEffectiveMembers().getVotingMembers().contains(member))
                .toList();
        if (!learners.isEmpty() && random.nextInt(4) > 0) {
            leader.change(any(learners), MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER);
        } else if (members.size() > 5 || random.nextInt(3) == 0) {
            leader.change(any(members), MembershipChangeMode.REMOVE_MEMBER);
        } else if (cluster.nodes().size() < MAX_NODES) {
            SimulatedRaftNode joining = cluster.addNode();
            joining.start();
            leader.change(joining.name(), MembershipChangeMode.ADD_LEARNER);
        }
    }

    /** Sends many commands at once without waiting for answers. */
    private void flood() {
        SimulatedRaftNode node = cluster.someNode(random);
        if (node != null) {
            int count = 1 + random.nextInt(20);
            floods++;
            for (int i = 0; i < count && node.isUp(); i++) {
                node.append(new RaftAppend(-floods, i), RaftAnswer.ignored());
            }
        }
    }
}
