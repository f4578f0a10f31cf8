package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.runtime.QueueContext;

/** What the parts of one queue's leader share: the node's services, the queue, its loop and its mailbox. */
record LeaderContext(QueueContext node, QueueRecord queue, Loop loop, QueueMailbox mailbox) {}
