package io.jumpmq.gossip;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * All gossip members, this one included, in the order of their ids. It holds only references to immutable records, so
 * that several tables in one process can share them.
 */
final class MemberTable {
    /**
     * The number of random draws for each member to pick. If they find too few eligible members, the table is scanned
     * instead.
     */
    private static final int DRAWS = 4;

    private final RandomGenerator random;
    private final Checksums checksums = new Checksums();
    private final List<Member> members = new ArrayList<>();
    private Member self;
    private int up;

    /** The table positions of the members in this member's region; null if they must be computed again. */
    private int @Nullable [] near;

    MemberTable(Member self, RandomGenerator random) {
        this.self = self;
        this.random = random;
        put(self);
    }

    Member self() {
        return self;
    }

    List<Member> all() {
        return members;
    }

    /** The number of members that are alive or suspect. */
    int up() {
        return up;
    }

    /** The checksums of the members that are up. */
    Checksums checksums() {
        return checksums;
    }

    @Nullable Member get(long id) {
        int position = position(id);
        return position < 0 ? null : members.get(position);
    }

    private int position(long id) {
        int low = 0;
        int high = members.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            long found = members.get(middle).id();
            if (found == id) {
                return middle;
            } else if (found < id) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -low - 1;
    }

    void put(Member member) {
        int position = position(member.id());
        if (position < 0) {
            members.add(-position - 1, member);
            near = null;
        } else {
            Member before = members.set(position, member);
            account(before, -1);
            near = before.region().equals(member.region()) ? near : null;
        }
        account(member, 1);
        self = member.id() == self.id() ? member : self;
    }

    void remove(long id) {
        account(members.remove(position(id)), -1);
        near = null;
    }

    private void account(Member member, int change) {
        if (member.isUp()) {
            up += change;
            checksums.toggle(member.id(), 31 * member.generation() + Checksums.hash(member.incarnation(), 0));
        }
    }

    /** The next alive member in the order of ids, which wraps around. */
    @Nullable Member successor() {
        int own = position(self.id());
        for (int i = 1; i < members.size(); i++) {
            Member next = members.get((own + i) % members.size());
            if (next.state() == Member.State.ALIVE) {
                return next;
            }
        }
        return null;
    }

    /**
     * Picks up to {@code count} distinct other members at random, among those that are up and eligible. If possible,
     * {@code nearCount} of them are from this member's region.
     */
    List<Member> pick(int count, int nearCount, Predicate<Member> eligible) {
        List<Member> picked = new ArrayList<>(count);
        if (nearCount > 0) {
            int[] positions = near();
            fill(picked, nearCount, positions.length, i -> members.get(positions[i]), eligible);
        }
        fill(picked, count, members.size(), members::get, eligible);
        return picked;
    }

    /**
     * Picks the members to which an update is forwarded: the next member of this region in the order of ids, a random
     * one of this region, and others from anywhere. With purely random choices an update would miss 2 % of the members;
     * always including the next one ensures that some member sends to each.
     */
    List<Member> pickForPush(int count, Predicate<Member> eligible) {
        List<Member> picked = new ArrayList<>(count);
        int[] positions = near();
        int own = Arrays.binarySearch(positions, position(self.id()));
        for (int i = 1; i < positions.length && picked.isEmpty(); i++) {
            offer(picked, members.get(positions[(own + i) % positions.length]), eligible);
        }
        fill(picked, count / 2, positions.length, i -> members.get(positions[i]), eligible);
        fill(picked, count, members.size(), members::get, eligible);
        return picked;
    }

    private int[] near() {
        if (near == null) {
            near = IntStream.range(0, members.size())
                    .filter(i -> members.get(i).region().equals(self.region()))
                    .toArray();
        }
        return near;
    }

    private void fill(
            List<Member> picked, int count, int size, IntFunction<Member> candidates, Predicate<Member> eligible) {
        int draws = DRAWS * count;
        int position = 0;
        for (int i = 0; i < draws + size && picked.size() < count; i++) {
            position = i < draws ? random.nextInt(size) : (position + 1) % size;
            offer(picked, candidates.apply(position), eligible);
        }
    }

    private void offer(List<Member> picked, Member candidate, Predicate<Member> eligible) {
        if (candidate.isUp()
                && candidate.id() != self.id()
                && !picked.contains(candidate)
                && eligible.test(candidate)) {
            picked.add(candidate);
        }
    }
}
