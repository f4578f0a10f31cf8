package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.cluster.Member;
import io.microraft.RaftEndpoint;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.impl.log.DefaultSnapshotChunkOrBuilder;
import io.microraft.model.impl.log.DefaultSnapshotEntryOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftEndpointPersistentStateOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftTermPersistentStateOrBuilder;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Creates the Raft log of a new cluster. The log begins with a snapshot of the first node's catalog. A joining node
 * receives that snapshot like any other, and if the first node is stopped while it founds the cluster, it recovers from
 * the snapshot too.
 */
final class Founding {
    private static final long INDEX = 1;
    private static final int TERM = 1;

    private Founding() {}

    /** Writes the Raft state of a cluster with only this member, and returns it. */
    static RestoredRaftState found(RaftStore store, UUID cluster, Member first, Catalog catalog) throws IOException {
        RaftEndpoint self = new Voter(first.id());
        RaftGroupMembersView members = new DefaultRaftGroupMembersViewOrBuilder()
                .setLogIndex(0)
                .setMembers(Set.of(self))
                .setVotingMembers(Set.of(self))
                .build();
        RaftEndpointPersistentState endpoint = new DefaultRaftEndpointPersistentStateOrBuilder()
                .setLocalEndpoint(self)
                .setVoting(true)
                .build();
        RaftTermPersistentState term = new DefaultRaftTermPersistentStateOrBuilder()
                .setTerm(TERM)
                .setVotedFor(null)
                .build();
        List<SnapshotChunk> parts = parts(snapshot(cluster, first, catalog), members);
        store.persistAndFlushLocalEndpoint(endpoint);
        store.persistAndFlushTerm(term);
        for (SnapshotChunk part : parts) {
            store.persistSnapshotChunk(part);
        }
        store.flush();
        // Without this record, the next start founds the cluster again.
        store.persistAndFlushInitialGroupMembers(members);
        return new RestoredRaftState(
                endpoint,
                members,
                term,
                new DefaultSnapshotEntryOrBuilder()
                        .setIndex(INDEX)
                        .setTerm(TERM)
                        .setSnapshotChunks(parts)
                        .setGroupMembersView(members)
                        .build(),
                List.of());
    }

    private static List<Change> snapshot(UUID cluster, Member first, Catalog catalog) {
        List<Change> all = new ArrayList<>(catalog.snapshotWithHistories());
        all.addAll(Decisions.found(catalog, cluster, first));
        return all;
    }

    private static List<SnapshotChunk> parts(List<Change> snapshot, RaftGroupMembersView members) {
        List<Object> parts = new ArrayList<>();
        CatalogReplica.encode(snapshot, parts::add);
        List<SnapshotChunk> chunks = new ArrayList<>();
        for (int i = 0; i < parts.size(); i++) {
            chunks.add(new DefaultSnapshotChunkOrBuilder()
                    .setIndex(INDEX)
                    .setTerm(TERM)
                    .setOperation(parts.get(i))
                    .setSnapshotChunkIndex(i)
                    .setSnapshotChunkCount(parts.size())
                    .setGroupMembersView(members)
                    .build());
        }
        return chunks;
    }
}
