package io.jumpmq.ring;

import static io.jumpmq.ring.Assignment.NONE;

import io.jumpmq.ring.Assignment.Member;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * An {@link Assignment} as bytes, in the notation of {@link RingSnapshot}. The record that carries them has the
 * checksum. Version 1:
 *
 * <pre>
 * version  varint   1
 * epoch    8 bytes  big-endian
 * members  varint   how many; then for each, the oldest first:
 *   id       text
 *   weight   varint
 *   state    varint   0: anonymous; 1: named; 2: named and absent, followed by the time it left (8 bytes)
 * buckets  varint   how many; then for each:
 *   owner    varint   2 × the owner's number, plus 1 if the home is another member
 *   home     varint   the home's number, only in that case
 * </pre>
 *
 * <p>Members are numbered from 1; 0 means none. Version 2 is written only for an assignment with overrides. It appends
 * a varint for each bucket: the number of the member that overrides its owner.
 */
final class AssignmentFormat {
    private static final int VERSION = 1;
    private static final int WITH_OVERRIDES = 2;
    private static final int ANONYMOUS = 0;
    private static final int NAMED = 1;
    private static final int ABSENT = 2;

    private AssignmentFormat() {}

    static byte[] encode(long epoch, List<Member> members, int[] owners, int[] homes, int[] overrides) {
        SnapshotWriter writer = new SnapshotWriter();
        writer.writeVarint(overrides.length == 0 ? VERSION : WITH_OVERRIDES);
        writer.writeLong(epoch);
        writer.writeVarint(members.size());
        for (Member member : members) {
            writer.writeBlock(DestinationCodec.TEXT.encode(member.id()));
            writer.writeVarint(member.weight());
            if (member.present()) {
                writer.writeVarint(member.named() ? NAMED : ANONYMOUS);
            } else {
                writer.writeVarint(ABSENT);
                writer.writeLong(member.leftAtMillis());
            }
        }
        writer.writeVarint(owners.length);
        for (int bucket = 0; bucket < owners.length; bucket++) {
            boolean away = homes[bucket] != owners[bucket];
            writer.writeVarint(2 * (owners[bucket] + 1) + (away ? 1 : 0));
            if (away) {
                writer.writeVarint(homes[bucket] + 1);
            }
        }
        for (int member : overrides) {
            writer.writeVarint(member + 1);
        }
        return writer.toByteArray();
    }

    static Assignment decode(byte[] bytes) {
        SnapshotReader reader = new SnapshotReader(bytes);
        int version = reader.takeVarint();
        if (version != VERSION && version != WITH_OVERRIDES) {
            throw new RingFormatException(0, "unsupported version " + version + " (expected 1 or 2)");
        }
        long epoch = reader.takeEpoch();
        List<Member> members = readMembers(reader);
        int countOffset = reader.offset();
        int buckets = reader.takeVarint();
        if (buckets < Assignment.MIN_BUCKETS || buckets > Assignment.MAX_BUCKETS) {
            throw new RingFormatException(countOffset, "invalid number of buckets " + buckets);
        }
        int[] owners = new int[buckets];
        int[] homes = new int[buckets];
        readBuckets(reader, members, owners, homes);
        int[] overrides = readOverrides(reader, members.size(), version == WITH_OVERRIDES ? buckets : 0);
        reader.requireEnd();
        return new Assignment(epoch, members, owners, homes, overrides);
    }

    private static int[] readOverrides(SnapshotReader reader, int members, int buckets) {
        int[] overrides = new int[buckets];
        for (int bucket = 0; bucket < buckets; bucket++) {
            int offset = reader.offset();
            overrides[bucket] = reader.takeVarint() - 1;
            if (overrides[bucket] >= members) {
                throw new RingFormatException(offset, "bucket " + bucket + " refers to an unknown member");
            }
        }
        return overrides;
    }

    private static List<Member> readMembers(SnapshotReader reader) {
        List<Member> members = new ArrayList<>();
        Set<String> ids = new HashSet<>();
        for (int left = reader.takeVarint(); left > 0; left--) {
            int offset = reader.offset();
            try {
                String id = DestinationCodec.TEXT.decode(reader.takeBlock());
                int weight = reader.takeVarint();
                int state = reader.takeVarint();
                if (state > ABSENT) {
                    throw new RingFormatException(offset, "unknown member state " + state);
                }
                if (!ids.add(id)) {
                    throw new RingFormatException(offset, "duplicate member");
                }
                long leftAtMillis = state == ABSENT ? reader.takeLong() : 0;
                members.add(new Member(id, weight, state != ANONYMOUS, state != ABSENT, leftAtMillis));
            } catch (IllegalArgumentException e) {
                throw new RingFormatException(offset, String.valueOf(e.getMessage()));
            }
        }
        return List.copyOf(members);
    }

    private static void readBuckets(SnapshotReader reader, List<Member> members, int[] owners, int[] homes) {
        boolean anyPresent = members.stream().anyMatch(Member::present);
        for (int bucket = 0; bucket < owners.length; bucket++) {
            int offset = reader.offset();
            int code = reader.takeVarint();
            int owner = code / 2 - 1;
            int home = code % 2 == 0 ? owner : reader.takeVarint() - 1;
            if (owner >= members.size() || home >= members.size()) {
                throw new RingFormatException(offset, "bucket " + bucket + " refers to an unknown member");
            }
            if (owner == NONE ? anyPresent : !members.get(owner).present()) {
                throw new RingFormatException(offset, "bucket " + bucket + " is not owned by a present member");
            }
            owners[bucket] = owner;
            homes[bucket] = home;
        }
    }
}
