package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Balancer;
import io.jumpmq.ring.RingFormatException;
import io.jumpmq.ring.Traffic;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Updates an elastic queue's {@link Assignment} of buckets to members when members come and go, or the settings change.
 * A named member that loses its last consumer keeps its buckets for a <i>grace period</i>. Changes take effect at the
 * next {@link #review}, so several of them share one reassignment.
 */
public final class Roster {
    private static final long NEVER = Long.MAX_VALUE;
    private static final long NOW = Long.MIN_VALUE;
    private static final long SAVE_INTERVAL_MILLIS = 1_000;

    // A reassignment takes the loop some milliseconds, and a large fleet joins or leaves within seconds. So two
    // reassignments
    // are at least GAP_MILLIS apart for each MEMBERS_PER_GAP members.
    private static final int MEMBERS_PER_GAP = 24;
    private static final long GAP_MILLIS = 10;

    /**
     * The empty assignment. All queues that have the default number of buckets and have never had a member share it, to
     * save memory.
     */
    private static final Assignment UNASSIGNED = Assignment.empty(ElasticSettings.DEFAULT.buckets());

    private final Consumer<byte[]> tables;
    private final Consumer<QueueEvent> events;

    /** The members that have a consumer, by id, in the order in which they came. */
    private final Map<String, MemberOptions> connected = new LinkedHashMap<>();

    /** When each member in its grace period lost its last consumer. */
    private Map<String, Long> disconnectedAt = Map.of();

    private ElasticSettings settings;
    private Assignment assignment;

    /** The factor by which the members' weights are multiplied in the assignment; see {@link Weights}. */
    private int scale;

    /**
     * With {@code x-balance=load}: each bucket's measured share of the messages, by which the next {@link #review}
     * rebalances the buckets; null if no rebalance is due.
     */
    private @Nullable Traffic unbalanced;

    /** The bucket moves that the next {@link #review} applies: the new owner's id by bucket. */
    private Map<Integer, String> moves = Map.of();

    /** The members that get no buckets from members that leave, nor by {@code x-balance=load}. */
    private Set<String> avoided = Set.of();

    private long reviewAtMillis = NEVER;
    private long saveAtMillis = NEVER;
    private long savedAtMillis = NOW;
    private long reassignedAtMillis = NOW;
    private boolean hasPendingChange;

    /**
     * Creates a roster without members.
     *
     * @param tables receives the encoded assignment after a change, at most once a second, so that it can be saved for
     *     the next leader
     */
    public Roster(ElasticSettings settings, Consumer<byte[]> tables, Consumer<QueueEvent> events) {
        this.settings = settings;
        this.tables = tables;
        this.events = events;
        this.assignment =
                settings.buckets() == UNASSIGNED.bucketCount() ? UNASSIGNED : Assignment.empty(settings.buckets());
        this.scale = settings.weightScale();
    }

    public int weightScale() {
        return scale;
    }

    public Assignment assignment() {
        return assignment;
    }

    /**
     * Restores the assignment that an earlier leader has saved. Members keep their buckets if they connect before the
     * first {@link #review}.
     */
    public void restore(byte[] table) {
        try {
            Assignment restored = Assignment.decode(table);
            if (restored.bucketCount() == settings.buckets()) {
                assignment = restored;
                reviewAtMillis = NOW;
            }
        } catch (RingFormatException e) {
            // An unreadable table is ignored. Ordering does not depend on it; keys may only move to other members.
        }
    }

    public void adopt(ElasticSettings next) {
        avoided = next.balance() == balance() ? avoided : Set.of();
        settings = next;
        reviewAtMillis = NOW;
    }

    public Balance balance() {
        return settings.balance();
    }

    public boolean hasTenants() {
        return settings.tenants() != null;
    }

    /**
     * Schedules a rebalance by the latest measurement of the buckets' traffic, if the queue has {@code x-balance=load}.
     */
    public void measured(Traffic traffic) {
        if (balance() == Balance.LOAD) {
            unbalanced = traffic;
            reviewAtMillis = NOW;
        }
    }

    /**
     * Records the bucket moves that {@code LagControl} has chosen. {@link #review} must be called before the
     * members change.
     */
    public void move(Map<Integer, String> newOwners) {
        moves = newOwners;
        reviewAtMillis = moves.isEmpty() ? reviewAtMillis : NOW;
    }

    /** Names the members that fail, and so must get no further buckets. */
    public void avoid(Set<String> ids) {
        avoided = ids;
    }

    /** A member has a new active consumer, with these options. */
    public void connect(String id, MemberOptions options) {
        connected.put(id, options);
        membersChanged();
    }

    /** A member has lost its last consumer. */
    public void disconnect(String id) {
        connected.remove(id);
        membersChanged();
    }

    private void membersChanged() {
        long gapMillis = assignment.members().size() / MEMBERS_PER_GAP * GAP_MILLIS;
        reviewAtMillis = Math.min(reviewAtMillis, gapMillis == 0 ? NOW : reassignedAtMillis + gapMillis);
        hasPendingChange = true;
    }

    /** Whether a member has come or gone since the last reassignment. */
    public boolean hasPendingChange() {
        return hasPendingChange;
    }

    /** The next time at which {@link #review} has work, or {@link Long#MAX_VALUE}. */
    public long nextDeadline() {
        return Math.min(reviewAtMillis, saveAtMillis);
    }

    /** Applies the changes that are due. Returns whether members, consumers or settings may have changed. */
    public boolean review(long nowMillis) {
        boolean isDue = reviewAtMillis <= nowMillis;
        if (isDue) {
            reassign(nowMillis);
        }
        if (saveAtMillis <= nowMillis) {
            savedAtMillis = nowMillis;
            save();
        }
        return isDue;
    }

    /** Saves the assignment at once if it has changed. */
    public void save() {
        if (saveAtMillis != NEVER) {
            saveAtMillis = NEVER;
            tables.accept(assignment.encode());
        }
    }

    private void reassign(long nowMillis) {
        Assignment before = assignment;
        int scaleBefore = scale;
        scale = settings.weightScale();
        reassignedAtMillis = nowMillis;
        hasPendingChange = false;
        Assignment.Edit edit = before.edit();
        Map<String, Long> inGrace = new HashMap<>();
        for (Assignment.Member member : before.members()) {
            if (member.present() && !connected.containsKey(member.id())) {
                long since = disconnectedAt.getOrDefault(member.id(), nowMillis);
                if (member.named() && later(since, settings.graceMillis()) > nowMillis) {
                    inGrace.put(member.id(), since);
                    edit.join(member.id(), weightOf(member.id(), Weights.unscaled(member.weight(), scaleBefore)), true);
                } else {
                    edit.leave(member.id(), nowMillis);
                }
            }
        }
        connected.forEach((id, options) -> edit.join(id, weightOf(id, options.weight()), options.id() != null));
        Assignment edited =
                edit.forgetAbsentSince(nowMillis - settings.ttlMillis()).apply();
        assignment = balanced(edited);
        unbalanced = null;
        moves = Map.of();
        disconnectedAt = inGrace;
        reviewAtMillis = nextExpiryMillis();
        if (!assignment.equals(before)) {
            saveAtMillis = Math.max(nowMillis, savedAtMillis + SAVE_INTERVAL_MILLIS);
        }
        if (!edited.members().equals(before.members()) && balance() != Balance.FREE) {
            events.accept(new QueueEvent.Reassigned(before, scaleBefore, edited, scale));
        }
    }

    /**
     * Applies the queue's balancing mode to an assignment. A member in its grace period neither gives nor takes
     * buckets.
     */
    private Assignment balanced(Assignment edited) {
        return switch (balance()) {
            case KEYS, FREE -> edited.withoutOverrides();
            case LOAD ->
                unbalanced == null
                        ? moved(edited)
                        : Balancer.rebalance(moved(edited), unbalanced, new LinkedHashSet<>(takers()));
            case AUTO -> moved(edited);
        };
    }

    private List<String> takers() {
        return connected.keySet().stream().filter(id -> !avoided.contains(id)).toList();
    }

    /** Applies the chosen moves, and redirects the buckets that a membership change would give to an avoided member. */
    private Assignment moved(Assignment edited) {
        List<String> others = takers();
        Map<Integer, String> passed = new HashMap<>();
        if (!avoided.isEmpty() && !others.isEmpty()) {
            edited.forEachMove(assignment, (bucket, from, to) -> {
                if (to != null && avoided.contains(to)) {
                    passed.put(bucket, others.get(passed.size() % others.size()));
                }
            });
        }
        return edited.withOverrides(passed).withOverrides(moves);
    }

    private int weightOf(String id, int ownWeight) {
        return Weights.scaled(settings.operatorWeights().getOrDefault(id, ownWeight), scale);
    }

    /** When the next grace period ends, or the next absent member is forgotten. */
    private long nextExpiryMillis() {
        long next = NEVER;
        for (long since : disconnectedAt.values()) {
            next = Math.min(next, later(since, settings.graceMillis()));
        }
        for (Assignment.Member member : assignment.members()) {
            next = member.present() ? next : Math.min(next, later(member.leftAtMillis(), settings.ttlMillis()));
        }
        return next;
    }

    private static long later(long atMillis, long millis) {
        return atMillis + Math.min(millis, NEVER - Math.max(0, atMillis));
    }
}
