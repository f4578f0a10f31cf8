package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import java.util.List;

/** What the running queues of one node share. */
public record QueueContext(
        Incarnation incarnation,
        List<Loop> loops,
        CatalogActor commands,
        MessageStore store,
        MemoryBudget memory,
        Backpressure backpressure,
        BrokerCounters counters,
        QueueRegistry queues) {}
