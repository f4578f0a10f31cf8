package io.jumpmq.cluster;

import io.jumpmq.simulation.EventCounts;

/** What all parts of a {@link KeyedWorkStory} share. */
record WorkContext(
        WorkPlan plan,
        Dice dice,
        EventCounts counts,
        ReplicatedCluster cluster,
        WorkNodes nodes,
        WorkLedger jobs,
        ReplacedLeaderInvariant replaced) {}
