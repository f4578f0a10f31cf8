package io.jumpmq.ring;

import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Which member of an elastic queue owns each of its buckets. Immutable: a change returns a new assignment, and can be
 * previewed by discarding that result.
 *
 * <p>Unlike a {@link Ring}, it has a constant number of buckets. A key therefore never changes its bucket ({@link
 * ElasticHash}), and a change moves whole buckets between members. Each bucket has an <i>owner</i>, which receives its
 * messages, and a <i>home</i>, which is the member that it normally belongs to. They differ while a <i>named</i> member
 * (one with an {@code x-member-id}) is absent: others borrow its buckets until it returns.
 *
 * <ul>
 * <li>Each present member owns its share of the buckets by weight, to within one bucket.
 * <li>While no member is absent, a change moves as few buckets as possible.
 * <li>If named members only leave and return, every bucket has its former owner once all are back.
 * </ul>
 *
 * <p>The {@link Balancer} departs from these shares with <i>overrides</i>. An override gives a bucket to a chosen
 * member while that member is present. It ends when the member is forgotten, or when a join or a change of weight gives
 * the bucket a new home.
 */
public final class Assignment {
    public static final int MIN_BUCKETS = 16;
    public static final int MAX_BUCKETS = 65_536;

    /** How many absent members are remembered. Beyond that, the longest absent are forgotten. */
    public static final int MAX_ABSENT = 1_000;

    /** Stands for "no member" where a member's index is expected. */
    static final int NONE = -1;

    /**
     * A member, present or remembered.
     *
     * @param weight from 1 to {@value Ring#MAX_WEIGHT}
     * @param named whether it is remembered after it leaves
     * @param leftAtMillis when an absent member left; 0 for a present one
     */
    public record Member(String id, int weight, boolean named, boolean present, long leftAtMillis) {
        public Member {
            Ring.requireWeight(weight);
            byte[] unused = DestinationCodec.TEXT.encode(id); // Refuses an id that encode() could not write.
        }
    }

    /** Receives the buckets whose owner changed. An owner is null while no member is present. */
    @FunctionalInterface
    public interface MoveListener {
        void moved(int bucket, @Nullable String from, @Nullable String to);
    }

    private final long epoch;
    private final List<Member> members;
    private final Map<String, Integer> indexById = new HashMap<>();

    /** The owner of each bucket, as an index into {@link #members} or {@link #NONE}. */
    private final int[] owners;

    /** The owners if there were no overrides. */
    private final int[] ownersByKeys;

    private final int[] homes;
    private final int[] overrides;

    /** The number of buckets that each member owns. */
    private final int[] owned;

    private volatile @Nullable RingState<String> table;

    Assignment(long epoch, List<Member> members, int[] ownersByKeys, int[] homes, int[] overrides) {
        this.epoch = epoch;
        this.members = members;
        this.ownersByKeys = ownersByKeys;
        this.homes = homes;
        this.overrides = overrides;
        this.owners = overridden(ownersByKeys, overrides, members);
        this.owned = Reassignment.countByMember(owners, members.size());
        for (int index = 0; index < members.size(); index++) {
            indexById.put(members.get(index).id(), index);
        }
    }

    /** Applies the overrides to the owners. If there are none, {@code overrides} may be empty. */
    private static int[] overridden(int[] ownersByKeys, int[] overrides, List<Member> members) {
        int[] owners = overrides.length == 0 ? ownersByKeys : ownersByKeys.clone();
        for (int bucket = 0; bucket < overrides.length; bucket++) {
            if (overrides[bucket] != NONE && members.get(overrides[bucket]).present()) {
                owners[bucket] = overrides[bucket];
            }
        }
        return owners;
    }

    /**
     * An assignment without members.
     *
     * @throws IllegalArgumentException unless there are {@value #MIN_BUCKETS} to {@value #MAX_BUCKETS} buckets
     */
    public static Assignment empty(int buckets) {
        if (buckets < MIN_BUCKETS || buckets > MAX_BUCKETS) {
            throw new IllegalArgumentException(
                    "the number of buckets must be from " + MIN_BUCKETS + " to " + MAX_BUCKETS + ", not " + buckets);
        }
        int[] none = new int[buckets];
        Arrays.fill(none, NONE);
        return new Assignment(0, List.of(), none, none, new int[0]);
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @throws RingFormatException if the bytes are not an assignment
     */
    public static Assignment decode(byte[] bytes) {
        return AssignmentFormat.decode(bytes);
    }

    /** The members, owners, homes and overrides as bytes. */
    public byte[] encode() {
        return AssignmentFormat.encode(epoch, members, ownersByKeys, homes, overrides);
    }

    /** The assignment after a single {@link Edit#join}. */
    public Assignment join(String id, int weight, boolean named) {
        return edit().join(id, weight, named).apply();
    }

    /** The assignment after a single {@link Edit#leave}. */
    public Assignment leave(String id, long nowMillis) {
        return edit().leave(id, nowMillis).apply();
    }

    /**
     * Gives buckets to other members.
     *
     * @param newOwners by bucket, the id of a present member
     * @throws IllegalArgumentException if a bucket does not exist, or a member is not present
     */
    public Assignment withOverrides(Map<Integer, String> newOwners) {
        if (newOwners.isEmpty()) {
            return this;
        }
        int[] next = Arrays.copyOf(overrides, owners.length);
        Arrays.fill(next, overrides.length, next.length, NONE);
        newOwners.forEach((bucket, id) -> {
            Integer index = indexById.get(id);
            if (index == null || !members.get(index).present() || bucket < 0 || bucket >= next.length) {
                throw new IllegalArgumentException("cannot give bucket " + bucket + " to '" + id + "' in the " + this);
            }
            next[bucket] = index;
        });
        return new Assignment(epoch + 1, members, ownersByKeys, homes, next);
    }

    /** Undoes all overrides. Returns this assignment if there were none. */
    public Assignment withoutOverrides() {
        long next = Arrays.equals(owners, ownersByKeys) ? epoch : epoch + 1;
        return overrides.length == 0 ? this : new Assignment(next, members, ownersByKeys, homes, new int[0]);
    }

    /** Starts a batch of membership changes that share one reassignment. */
    public Edit edit() {
        return new Edit();
    }

    /** How many changes have moved a bucket. */
    public long epoch() {
        return epoch;
    }

    public int bucketCount() {
        return owners.length;
    }

    /** The id of the bucket's owner, or null while no member is present. */
    public @Nullable String ownerOf(int bucket) {
        return idAt(owners[bucket]);
    }

    /** The id of the member that the bucket returns to, or null if there is none. */
    public @Nullable String homeOf(int bucket) {
        return idAt(homes[bucket]);
    }

    /** The present and the remembered members, the oldest first. */
    public List<Member> members() {
        return members;
    }

    public @Nullable Member member(String id) {
        Integer index = indexById.get(id);
        return index == null ? null : members.get(index);
    }

    /**
     * How many buckets the member owns: 0 if it is absent or unknown, and possibly if its share is under one bucket.
     */
    public int bucketsOf(String id) {
        Integer index = indexById.get(id);
        return index == null ? 0 : owned[index];
    }

    /**
     * Reports each bucket that had another owner in {@code before}, in ascending order.
     *
     * @return how many there are
     */
    public int forEachMove(Assignment before, MoveListener listener) {
        if (before.bucketCount() != bucketCount()) {
            throw new IllegalArgumentException(
                    "cannot compare assignments of " + before.bucketCount() + " and " + bucketCount() + " buckets");
        }
        int moved = 0;
        for (int bucket = 0; bucket < owners.length; bucket++) {
            String from = before.ownerOf(bucket);
            String to = ownerOf(bucket);
            if (!Objects.equals(from, to)) {
                listener.moved(bucket, from, to);
                moved++;
            }
        }
        return moved;
    }

    /** The exact share of keys that had another owner in {@code before}, and between which members they move. */
    public Movement<String> movementFrom(Assignment before) {
        return Movement.between(before.table(), table());
    }

    /**
     * The owners as a {@link RingState} with the same buckets, which is empty while no member is present. Find a key's
     * bucket with {@link ElasticHash}, not with that state's own hash algorithm.
     */
    public RingState<String> table() {
        RingState<String> known = table;
        if (known == null) {
            Buckets.Edit<String> buckets = Buckets.<String>none().edit();
            for (int owner : owners) {
                if (owner != NONE) {
                    buckets.append(members.get(owner).id(), 1);
                }
            }
            known = new RingState<>(HashAlgorithm.JUMP, 0, epoch, buckets.done());
            table = known;
        }
        return known;
    }

    private @Nullable String idAt(int index) {
        return index == NONE ? null : members.get(index).id();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Assignment that
                && epoch == that.epoch
                && members.equals(that.members)
                && Arrays.equals(ownersByKeys, that.ownersByKeys)
                && Arrays.equals(overrides, that.overrides)
                && Arrays.equals(homes, that.homes);
    }

    @Override
    public int hashCode() {
        return Objects.hash(epoch, members);
    }

    @Override
    public String toString() {
        return "assignment of " + bucketCount() + " buckets to " + members.size() + " members, epoch " + epoch;
    }

    /** Membership changes that have not been applied yet. Not thread-safe. */
    public final class Edit {
        private final Map<String, Member> wanted = new LinkedHashMap<>();

        private Edit() {
            members.forEach(member -> wanted.put(member.id(), member));
        }

        /**
         * Adds a member, brings an absent one back, or changes the weight of a present one.
         *
         * @throws IllegalArgumentException if the weight is out of range, or the id is not valid Unicode
         */
        public Edit join(String id, int weight, boolean named) {
            wanted.put(id, new Member(id, weight, named, true, 0));
            return this;
        }

        /** Marks a named member absent, and forgets any other. Does nothing unless the member is present. */
        public Edit leave(String id, long nowMillis) {
            Member member = wanted.get(id);
            if (member == null || !member.present()) {
                return this;
            }
            if (!member.named()) {
                return forget(id);
            }
            wanted.put(id, new Member(id, member.weight(), true, false, nowMillis));
            return this;
        }

        /** Removes a member, present or absent. It is no longer the home of any bucket. */
        public Edit forget(String id) {
            wanted.remove(id);
            return this;
        }

        /** Forgets the absent members that left at {@code millis} or earlier. */
        public Edit forgetAbsentSince(long millis) {
            wanted.values().removeIf(member -> !member.present() && member.leftAtMillis() <= millis);
            return this;
        }

        /** Reassigns the buckets. Returns the original assignment if the members are unchanged. */
        public Assignment apply() {
            wanted.values().stream()
                    .filter(member -> !member.present())
                    .sorted(Comparator.comparingLong(Member::leftAtMillis).reversed())
                    .skip(MAX_ABSENT)
                    .toList()
                    .forEach(member -> forget(member.id()));
            List<Member> next = List.copyOf(wanted.values());
            if (next.equals(members)) {
                return Assignment.this;
            }
            int[] newIndex = new int[members.size()];
            Arrays.fill(newIndex, NONE);
            for (int index = 0; index < next.size(); index++) {
                Integer old = indexById.get(next.get(index).id());
                if (old != null) {
                    newIndex[old] = index;
                }
            }
            Reassignment result = new Reassignment(next, renumber(ownersByKeys, newIndex), renumber(homes, newIndex));
            int[] kept = keptOverrides(newIndex, result.homes());
            boolean moved = ownerWasForgotten(newIndex)
                    || !Arrays.equals(renumber(owners, newIndex), overridden(result.owners(), kept, next));
            return new Assignment(moved ? epoch + 1 : epoch, next, result.owners(), result.homes(), kept);
        }

        /**
         * Returns the overrides that survive a membership change. An override ends if its bucket gets a new home, so
         * that a new member gets its whole share at once.
         */
        private int[] keptOverrides(int[] newIndex, int[] newHomes) {
            int[] kept = renumber(overrides, newIndex);
            int[] oldHomes = renumber(homes, newIndex);
            for (int bucket = 0; bucket < kept.length; bucket++) {
                if (oldHomes[bucket] != NONE && oldHomes[bucket] != newHomes[bucket]) {
                    kept[bucket] = NONE;
                }
            }
            return kept;
        }

        private boolean ownerWasForgotten(int[] newIndex) {
            for (int old = 0; old < newIndex.length; old++) {
                if (newIndex[old] == NONE && owned[old] > 0) {
                    return true;
                }
            }
            return false;
        }

        private static int[] renumber(int[] byBucket, int[] newIndex) {
            int[] renumbered = new int[byBucket.length];
            for (int bucket = 0; bucket < byBucket.length; bucket++) {
                renumbered[bucket] = byBucket[bucket] == NONE ? NONE : newIndex[byBucket[bucket]];
            }
            return renumbered;
        }
    }
}
