package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.replica.Elections;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import java.util.Comparator;
import java.util.List;

/**
 * What a node reports of its Raft log, so that a node restored from a backup can learn which entries and votes it may
 * have lost.
 *
 * @param voters the voters as of the last entry
 * @param elections the latest leader elections that the node has applied, by which nodes check that their logs have the
 *     same history
 * @param hasEarlierElections whether earlier elections were left out. The sender includes them once it knows that the
 *     receiver's applied index is that far back
 * @param isRestored whether the node was restored from a backup and has not caught up yet
 */
record LogState(
        int term, End end, List<NodeId> voters, Elections elections, boolean hasEarlierElections, boolean isRestored) {

    /**
     * The term and index of a log's last entry. In Raft, a node does not vote for a candidate whose log ends before its
     * own.
     */
    record End(int term, long index) implements Comparable<End> {
        private static final Comparator<End> ORDER =
                Comparator.comparingInt(End::term).thenComparingLong(End::index);

        @Override
        public int compareTo(End other) {
            return ORDER.compare(this, other);
        }
    }

    void write(ByteBuf out) {
        out.writeInt(term).writeInt(end.term).writeLong(end.index);
        Wire.writeList(out, voters, (to, voter) -> Wire.writeUuid(to, voter.value()));
        Wire.writeList(
                out, elections.latest(), (to, one) -> to.writeLong(one.index()).writeLong(one.leader()));
        out.writeBoolean(hasEarlierElections).writeBoolean(isRestored);
    }

    static LogState read(ByteBuf in) {
        return new LogState(
                in.readInt(),
                new End(in.readInt(), in.readLong()),
                Wire.readList(in, from -> NodeId.of(from.readLong(), from.readLong())),
                new Elections(Wire.readList(in, from -> new Elections.Election(from.readLong(), from.readLong()))),
                in.readBoolean(),
                in.readBoolean());
    }
}
