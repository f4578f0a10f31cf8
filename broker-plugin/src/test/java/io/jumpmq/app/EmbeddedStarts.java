package io.jumpmq.app;

import io.jumpmq.app.cluster.ClusterSettings;

/** Gives tests in other packages the builder's internal settings. */
public final class EmbeddedStarts {
    private EmbeddedStarts() {}

    /** A builder of a cluster node. */
    public static JumpMq.Builder inCluster(ClusterSettings cluster) {
        return JumpMq.builder().cluster(cluster);
    }
}
