package io.jumpmq.gossip;

import java.util.Collection;
import java.util.List;

/**
 * Joins a cluster and heals partitions. It announces this member to the seeds (the addresses given to {@link
 * Gossip#join}) that are not up, and to members that are down. Each member does so only at random, so that every such
 * target gets about two announcements per probe period from the whole cluster. When a down member answers, this class
 * pings all other down and suspect members, which are probably back too.
 */
final class Reconnector {
    /** After a down member has returned, the other down members are pinged this many times. */
    private static final int SWEEPS = 3;

    private final Context context;
    private final Membership membership;
    private List<Address> seeds = List.of();
    private long dueMillis = Context.NEVER;
    private long notBeforeMillis;
    private int sweeps;

    Reconnector(Context context, Membership membership) {
        this.context = context;
        this.membership = membership;
    }

    void join(Collection<Address> newSeeds, long nowMillis) {
        List<Address> before = seeds;
        seeds = newSeeds.stream()
                .filter(seed -> !seed.equals(context.table().self().address()))
                .toList();
        seeds.stream().filter(seed -> !before.contains(seed)).forEach(seed -> announce(context, seed));
        start(nowMillis);
    }

    void start(long nowMillis) {
        dueMillis = Math.min(dueMillis, nowMillis + intervalMillis());
    }

    void returned(long nowMillis) {
        sweeps = SWEEPS;
        dueMillis = Math.min(dueMillis, Math.max(nowMillis, notBeforeMillis));
    }

    private int intervalMillis() {
        return context.settings().probeMillis() / 2;
    }

    long dueMillis() {
        return dueMillis;
    }

    void tick(long nowMillis) {
        List<Member> down = membership.down();
        dueMillis = down.isEmpty() && seeds.isEmpty() ? Context.NEVER : nowMillis + intervalMillis();
        if (sweeps > 0) {
            notBeforeMillis = nowMillis + intervalMillis();
            sweeps--;
            sweep(down, nowMillis);
        }
        if (context.random().nextInt(context.table().up()) < down.size()) {
            announce(context, down.get(context.random().nextInt(down.size())));
        }
        if (context.random().nextInt(context.table().up()) < seeds.size()) {
            Address seed = seeds.get(context.random().nextInt(seeds.size()));
            if (context.table().all().stream()
                    .noneMatch(member -> member.isUp() && member.address().equals(seed))) {
                announce(context, seed);
            }
        }
    }

    private void sweep(List<Member> down, long nowMillis) {
        int start = context.random().nextInt(down.size() + 1);
        for (int i = 0; i < down.size() && context.outbox().allowance(nowMillis) > 0; i++) {
            FailureDetector.ping(context, down.get((start + i) % down.size()), nowMillis);
        }
        for (Member suspect : membership.suspectsSince(nowMillis)) {
            if (context.outbox().allowance(nowMillis) > 0) {
                FailureDetector.challenge(context, suspect, nowMillis);
            }
        }
    }

    /**
     * Announces this member to one that is down. It also tells that member that it is regarded as down, so that it
     * refutes this by raising its SWIM incarnation number.
     */
    static void announce(Context context, Member down) {
        context.outbox().send(new Peer(down.address(), Peer.ANY), down.stateFrame());
        announce(context, down.address());
    }

    static void announce(Context context, Address address) {
        context.outbox()
                .send(new Peer(address, Peer.ANY), context.table().self().frame(FrameType.JOIN));
    }
}
