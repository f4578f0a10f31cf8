package io.jumpmq.gossip;

import io.jumpmq.gossip.Member.State;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * SWIM's rules for the states of members. See {@link Member} for the terms <i>incarnation</i> and <i>generation</i>.
 *
 * <pre>
 * ALIVE   → SUSPECT  a probe fails, here or elsewhere
 * SUSPECT → DOWN     the suspicion times out here
 * DOWN    → ALIVE    a datagram arrives from the member
 * any     → ALIVE    the member raises its incarnation, or restarts
 * any     → LEFT     the member announces that it stops
 * </pre>
 *
 * <p>Unlike in the SWIM paper, DOWN is never passed on: each member times a suspicion by itself. So the two sides of a
 * healed partition cannot declare each other's members down, and DOWN states do not crowd out other updates.
 */
final class Membership extends Topic {
    /** How long a member stays in the table after it went down or left. */
    static final long FORGET_MILLIS = 600_000;

    /** Receives each change of another member, and each new generation of this one. */
    interface Listener {
        void changed(@Nullable Member before, Member after, long nowMillis);
    }

    private final MemberTable table;
    private final Listener listener;
    private final Backlog<Long> backlog;

    /** Since when each member is suspect, the oldest first. */
    private final Map<Long, Long> suspects = new LinkedHashMap<>();

    /** Since when each member is down or has left, the oldest first. */
    private final Map<Long, Long> absent = new LinkedHashMap<>();

    /**
     * A member that is up in this member's view and down in a peer's, or the other way round. The failure detector
     * contacts it in its next period.
     */
    private @Nullable Member disputed;

    Membership(Context context, Listener listener) {
        super(context, 0, member -> true);
        this.table = context.table();
        this.listener = listener;
        this.backlog = new Backlog<>(context);
    }

    @Override
    void receive(FrameType type, FrameReader in, @Nullable Member sender, long nowMillis) {
        if (type != FrameType.STATE) {
            merge(Member.read(in), type != FrameType.REPAIRED_MEMBER, nowMillis);
            return;
        }
        Member known = table.get(in.int64());
        long generation = in.number();
        long incarnation = in.number();
        State state = Member.readState(in);
        if (known != null && known.generation() == generation && incarnation >= known.incarnation()) {
            merge(known.with(incarnation, state), true, nowMillis);
        }
    }

    /** Applies a peer's record of a member. */
    void merge(Member heard, boolean passOn, long nowMillis) {
        Member known = table.get(heard.id());
        if (known == null) {
            if (heard.isUp() && table.all().size() < Gossip.MAX_MEMBERS) {
                change(null, heard, passOn, nowMillis);
            }
        } else if (known.id() == table.self().id()) {
            refute(heard, nowMillis);
        } else if (heard.state() == State.DOWN) {
            disputed = known.state() == State.ALIVE && heard.supersedes(known) ? known : disputed;
        } else if (heard.supersedes(known)) {
            change(known, heard, passOn, nowMillis);
        } else if (known.state() == State.DOWN && heard.state() == State.ALIVE && heard.compareVersion(known) == 0) {
            disputed = known;
        }
    }

    private void refute(Member heard, long nowMillis) {
        Member self = table.self();
        if (!heard.supersedes(self)) {
            return;
        }
        context.counters().count(Counter.REFUTATIONS);
        Member renewed = heard.generation() == self.generation()
                ? self.with(heard.incarnation() + 1, State.ALIVE)
                // A peer knows a later generation of this member, so this member's clock was set back before it
                // restarted. Take a generation above that one.
                : Member.starting(self.id(), heard.generation() + 1, self.address(), self.region(), self.metadata());
        table.put(renewed);
        passOn(self, renewed, nowMillis);
        if (renewed.generation() != self.generation()) {
            listener.changed(self, renewed, nowMillis);
        }
    }

    /** Notes a datagram from a member, which proves that the member is running. Returns its record. */
    Member heardFrom(Member known, long incarnation, long nowMillis) {
        boolean isNewer = incarnation > known.incarnation();
        if (known.state() == State.LEFT || (!isNewer && known.state() != State.DOWN)) {
            return known;
        }
        Member alive = known.with(Math.max(incarnation, known.incarnation()), State.ALIVE);
        change(known, alive, isNewer, nowMillis);
        return alive;
    }

    /** Marks a member as suspect after a failed probe, unless its record has changed since. */
    void suspect(Member probed, long nowMillis) {
        Member known = table.get(probed.id());
        if (known != null && known.state() == State.ALIVE && known.compareVersion(probed) == 0) {
            context.counters().count(Counter.SUSPICIONS);
            change(known, known.with(State.SUSPECT), true, nowMillis);
        }
    }

    private void change(@Nullable Member before, Member after, boolean passOn, long nowMillis) {
        table.put(after);
        if (before != null) {
            suspects.remove(after.id());
            absent.remove(after.id());
        }
        if (after.state() != State.ALIVE) {
            (after.isUp() ? suspects : absent).put(after.id(), nowMillis);
        }
        if (passOn) {
            passOn(before, after, nowMillis);
        }
        listener.changed(before, after, nowMillis);
    }

    /**
     * Queues a change for gossip. A short frame with only the state is enough if this generation of the member was
     * already known here. Otherwise it queues the member's whole record, as it also does if an earlier whole record
     * still waits to be sent.
     */
    private void passOn(@Nullable Member before, Member after, long nowMillis) {
        byte[] waiting = backlog.get(after.id());
        boolean isKnown = before != null
                && before.generation() == after.generation()
                && (waiting == null || FrameType.of(waiting[0]) == FrameType.STATE);
        backlog.put(after.id(), isKnown ? after.stateFrame() : after.frame(FrameType.MEMBER), nowMillis);
    }

    /** Adds a member that a peer regards as down, so that the caller can list it. */
    void addDown(Member down, long nowMillis) {
        if (table.get(down.id()) == null && table.all().size() < Gossip.MAX_MEMBERS) {
            change(null, down, false, nowMillis);
        }
    }

    /** Announces this member's departure directly to some members, because it stops before its next regular gossip. */
    void leave() {
        table.put(table.self().with(State.LEFT));
        byte[] frame = table.self().frame(FrameType.MEMBER);
        for (Member member : table.pick(GossipSettings.transmissions(table.up()), 0, eligible)) {
            context.send(member, frame);
        }
    }

    /** Returns and clears {@link #disputed}. */
    @Nullable Member takeDisputed() {
        Member member = disputed;
        disputed = null;
        return member;
    }

    boolean hasSuspects() {
        return !suspects.isEmpty();
    }

    /** The members that became suspect at or before a time. */
    List<Member> suspectsSince(long millis) {
        return since(suspects, millis);
    }

    List<Member> down() {
        return absent.isEmpty()
                ? List.of()
                : since(absent, Context.NEVER).stream()
                        .filter(member -> member.state() == State.DOWN)
                        .toList();
    }

    private List<Member> since(Map<Long, Long> times, long millis) {
        List<Member> found = new ArrayList<>();
        for (Map.Entry<Long, Long> entry : times.entrySet()) {
            if (entry.getValue() > millis) {
                break;
            }
            found.add(Objects.requireNonNull(table.get(entry.getKey())));
        }
        return found;
    }

    void declareDown(Member suspect, long nowMillis) {
        backlog.remove(suspect.id());
        change(suspect, suspect.with(State.DOWN), false, nowMillis);
    }

    /** Extends all suspicions after this process has stalled, because it could not receive refutations meanwhile. */
    void extendSuspicions(long stallMillis) {
        suspects.replaceAll((id, since) -> since + stallMillis);
    }

    void forgetAbsent(long nowMillis) {
        for (Member member : since(absent, nowMillis - FORGET_MILLIS)) {
            absent.remove(member.id());
            table.remove(member.id());
        }
    }

    @Override
    Checksums checksums() {
        return table.checksums();
    }

    @Override
    List<Supplier<byte[]>> entries(int bucketMask) {
        List<Supplier<byte[]>> entries = new ArrayList<>();
        for (Member member : table.all()) {
            if (Checksums.isIn(bucketMask, member.id())) {
                entries.add(() -> member.frame(FrameType.REPAIRED_MEMBER));
            }
        }
        return entries;
    }

    @Override
    void push(long nowMillis) {
        backlog.transmit(eligible, nowMillis);
    }

    @Override
    long pushDueMillis() {
        return backlog.dueMillis();
    }

    @Override
    int backlog() {
        return backlog.size();
    }
}
