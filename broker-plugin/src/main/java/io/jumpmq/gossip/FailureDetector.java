package io.jumpmq.gossip;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * SWIM's failure detector: it probes members, suspects those that do not answer, and declares them down when the
 * suspicion times out.
 *
 * <p>In each period it probes two members: a random one, as SWIM does, and its own successor in the order of ids, which
 * bounds the time to the first probe of a crashed member. Without an answer it asks other members (<i>relays</i>) to
 * probe the target, and repeats the direct ping meanwhile. The repeats cost nothing on a healthy network, and keep
 * heavy packet loss from causing a storm of suspicions.
 */
final class FailureDetector {
    /** Pings are repeated, and suspicions checked, this often in a period. */
    private static final int STEPS_PER_PERIOD = 10;

    private static final int SLACK_MILLIS = 100;

    /** Selects the low bits of the time, which a ping carries as its timestamp. */
    private static final int STAMP_MASK = (1 << 21) - 1;

    private static final class Probe {
        final Member target;
        final long deadlineMillis;
        long retryMillis;
        boolean isRelayed;

        Probe(Member target, long retryMillis, long deadlineMillis) {
            this.target = target;
            this.retryMillis = retryMillis;
            this.deadlineMillis = deadlineMillis;
        }
    }

    private final Context context;
    private final MemberTable table;
    private final Membership membership;
    private final Repair repair;
    private final RoundTrips roundTrips;
    private final List<Probe> probes = new ArrayList<>();
    private long periodMillis;
    private long roundMillis = Context.NEVER;
    private long checkMillis;

    FailureDetector(Context context, Membership membership, Repair repair) {
        this.context = context;
        this.table = context.table();
        this.membership = membership;
        this.repair = repair;
        this.roundTrips = new RoundTrips(context.settings().roundTripMillis());
        this.periodMillis = context.settings().probeMillis();
    }

    /**
     * Starts probing, unless it has started. The phase is random, so that members that start together do not probe
     * together.
     */
    void start(long nowMillis) {
        if (roundMillis == Context.NEVER) {
            roundMillis = nowMillis + context.random().nextLong(periodMillis);
        }
    }

    long dueMillis() {
        long due = membership.hasSuspects() ? Math.min(roundMillis, checkMillis) : roundMillis;
        for (int i = 0; i < probes.size(); i++) {
            due = Math.min(due, probes.get(i).retryMillis);
        }
        return due;
    }

    void tick(long nowMillis) {
        long stallMillis = nowMillis - Math.max(dueMillis(), checkMillis);
        if (stallMillis > periodMillis / 2) { // This process has stalled, so answers may still be unread.
            probes.clear();
            membership.extendSuspicions(stallMillis);
        }
        for (int i = probes.size() - 1; i >= 0; i--) {
            Probe probe = probes.get(i);
            if (nowMillis >= probe.deadlineMillis) {
                probes.remove(i);
                membership.suspect(probe.target, nowMillis);
            } else if (nowMillis >= probe.retryMillis) {
                retry(probe, nowMillis);
            }
        }
        if (nowMillis >= checkMillis && membership.hasSuspects()) {
            checkSuspects(nowMillis);
        }
        if (nowMillis >= roundMillis) {
            beginRound(nowMillis);
        }
    }

    /** Notes that a suspicion has begun. */
    void suspected(long nowMillis) {
        checkMillis = Math.max(checkMillis, nowMillis);
    }

    private void beginRound(long nowMillis) {
        int slowest = roundTrips.slowest();
        long relayMillis = 2L * slowest + SLACK_MILLIS;
        periodMillis = Math.max(context.settings().probeMillis(), RoundTrips.timeout(slowest) + relayMillis);
        membership.forgetAbsent(nowMillis);
        roundMillis = table.all().size() > 1 ? nowMillis + periodMillis : Context.NEVER;
        for (Member random : table.pick(1, 0, membership.eligible)) {
            probe(random, relayMillis, nowMillis);
            repair.sendDigests(random);
        }
        probe(table.successor(), relayMillis, nowMillis);
        Member disputed = membership.takeDisputed();
        if (disputed != null && disputed.isUp()) {
            probe(disputed, relayMillis, nowMillis);
        } else if (disputed != null) {
            Reconnector.announce(context, disputed);
        }
    }

    private void probe(@Nullable Member target, long relayMillis, long nowMillis) {
        if (target != null) {
            long retryMillis = nowMillis + roundTrips.timeout(target);
            // Allow at least the shortest probe period. Otherwise, on a fast network, a brief pause of the target would
            // cause a suspicion.
            long deadlineMillis = Math.max(
                    retryMillis + relayMillis, nowMillis + context.settings().probeMillis());
            probes.add(new Probe(target, retryMillis, deadlineMillis));
            ping(context, target, nowMillis);
        }
    }

    private void retry(Probe probe, long nowMillis) {
        ping(context, probe.target, nowMillis);
        probe.retryMillis = Math.min(probe.deadlineMillis, nowMillis + periodMillis / STEPS_PER_PERIOD);
        if (!probe.isRelayed) {
            probe.isRelayed = true;
            byte[] request = naming(FrameType.PING_REQ, probe.target.id());
            for (Member relay : table.pick(context.settings().relays(), 0, other -> other.id() != probe.target.id())) {
                context.send(relay, request);
            }
        }
    }

    /**
     * Declares members down whose suspicion has timed out. In the second half of a suspicion it also asks the suspect
     * directly, in case this member has missed the refutation.
     */
    private void checkSuspects(long nowMillis) {
        checkMillis = nowMillis + periodMillis / STEPS_PER_PERIOD;
        long timeout = context.settings().suspicionMillis(table.all().size(), periodMillis);
        membership.suspectsSince(nowMillis - timeout).forEach(suspect -> membership.declareDown(suspect, nowMillis));
        List<Member> late = membership.suspectsSince(nowMillis - timeout / 2);
        if (!late.isEmpty()) {
            challenge(context, late.get(context.random().nextInt(late.size())), nowMillis);
        }
    }

    /**
     * Tells a member that it is suspected, and pings it. If it is running, it refutes the suspicion by raising its SWIM
     * incarnation number.
     */
    static void challenge(Context context, Member suspect, long nowMillis) {
        context.send(suspect, suspect.stateFrame());
        ping(context, suspect, nowMillis);
    }

    static void ping(Context context, Member target, long nowMillis) {
        context.send(
                target,
                new FrameWriter(FrameType.PING).number(nowMillis & STAMP_MASK).frame());
    }

    private static byte[] naming(FrameType type, long id) {
        return new FrameWriter(type).int64(id).frame();
    }

    /**
     * Handles a frame of a direct or relayed probe. Relays keep no state: each frame names the member at the far end.
     */
    void receive(FrameType type, FrameReader in, Peer from, long senderId, long nowMillis) {
        switch (type) {
            case PING ->
                context.outbox()
                        .send(
                                from,
                                new FrameWriter(FrameType.ACK)
                                        .number(in.number(STAMP_MASK))
                                        .frame());
            case ACK -> {
                int roundTrip = (int) (nowMillis - in.number(STAMP_MASK)) & STAMP_MASK;
                Member sender = table.get(senderId);
                if (sender != null) {
                    roundTrips.add(sender.region(), roundTrip);
                }
                answered(senderId);
            }
            case PING_REQ -> forward(in.int64(), FrameType.RELAY, senderId);
            case RELAY -> context.outbox().send(from, naming(FrameType.RELAY_ACK, in.int64()));
            case RELAY_ACK -> forward(in.int64(), FrameType.INDIRECT_ACK, senderId);
            case INDIRECT_ACK -> answered(in.int64());
            default -> throw new IllegalArgumentException(type + " is not a frame of a probe");
        }
    }

    private void forward(long to, FrameType type, long senderId) {
        Member member = table.get(to);
        if (member != null) {
            context.send(member, naming(type, senderId));
        }
    }

    private void answered(long id) {
        probes.removeIf(probe -> probe.target.id() == id);
    }
}
