package io.jumpmq.broker.catalog;

import io.jumpmq.broker.cluster.Member;
import java.util.List;
import java.util.UUID;

/** Builds the catalogs in which the log entries of earlier releases are decided. */
public final class OldClusters {
    private OldClusters() {}

    /** The changes with which releases up to 1.1.0 founded a cluster. They leave it at catalog version 1. */
    public static List<Change> founding(UUID cluster, Member first) {
        return List.of(
                new Change.ClusterFounded(cluster, first.id()),
                new Change.MemberPut(first, ClusterRecord.CATALOG_VERSION));
    }
}
