// What the keys of policies and the arguments of queues mean.

export const LIMITS = {
    "message-ttl": ["number", "How long a message may stay in the queue, in milliseconds."],
    expires: ["number", "Deletes the queue after it has been unused for this many milliseconds."],
    "max-length": ["number", "The maximum number of ready messages."],
    "max-length-bytes": ["number", "The maximum total size of ready messages, in bytes."],
    "delivery-limit": ["number", "Quorum and elastic queues: the maximum number of redeliveries of a message."],
    "deduplication-window": ["number", "Discards a message whose id was accepted within this many milliseconds."],
    "deduplication-header": ["text", "The header that holds a message's id for the deduplication window."],
    overflow: ["text", "What a full queue does: drop-head, reject-publish or reject-publish-dlx."],
};

const CONSUMERS = {
    "delayed-retry-type": ["text", "Which requeued messages wait before a retry: disabled, failed, returned or all."],
    "delayed-retry-min": ["number", "The first delay before a retry, in milliseconds."],
    "delayed-retry-max": ["number", "The longest delay before a retry, in milliseconds."],
    "delayed-retry-multiplier": ["number", "Each delay is this many times the one before."],
    "on-reject": ["text", "What a reject without requeue means: dead-letter (default), or retry, which needs delayed retry."],
    "delivery-rate": ["text", "The most deliveries to all consumers together, evenly spaced: 50/s, 600/m or 1000/h."],
    "max-unacked": ["number", "The most unacknowledged deliveries of all consumers together."],
    "consumer-timeout": ["number", "How long a consumer may take to acknowledge a message, in milliseconds; 0 disables the timeout."],
};

const ELASTIC = {
    "on-delivery-limit": ["text", "Elastic queues only: dead-letter (default), or pause the key."],
    balance: ["text", "Elastic queues only: keys (default), load (moves keys to even the load) or free (no owners)."],
    "bucket-prefetch": ["number", "Elastic queues only: unacknowledged deliveries per bucket; 0 means no limit. Any value but 1 can cost the order of a key. Default: one delivery for each key."],
    "member-grace": ["number", "Elastic queues only: how long an absent named member keeps its keys, in milliseconds. Default: 0."],
    "member-ttl": ["number", "Elastic queues only: how long an absent named member is remembered, in milliseconds. Default: one hour."],
    "tenant-rate": ["text", "Queues with tenants only: the most deliveries of each tenant, such as 50/s."],
    "tenant-max-unacked": ["number", "Queues with tenants only: the most unacknowledged deliveries of each tenant."],
    "tenant-max-length": ["number", "Queues with tenants only: the most ready messages of each tenant; further publishes are nacked."],
};

const DEAD_LETTERS = {
    "dead-letter-exchange": ["text", "The exchange that receives expired, rejected and overflowing messages."],
    "dead-letter-routing-key": ["text", "The routing key for dead-lettered messages. Default: the message's own."],
    "dead-letter-strategy": ["text", "Quorum queues only: at-most-once, or at-least-once, which keeps a message until its target confirms it."],
};

export const POLICY = {
    ...LIMITS,
    ...DEAD_LETTERS,
    ...CONSUMERS,
    ...ELASTIC,
    "target-group-size": ["number", "Quorum queues only: the number of replicas to grow to."],
    ordered: ["boolean", "Consistent-hash exchanges only: weight changes keep each key in order."],
    "ordered-timeout": ["number", "Ordered rings only: how long a wait may stall, in milliseconds; 0 means no limit."],
    "alternate-exchange": ["text", "Exchanges only: the exchange that receives unroutable messages."],
};

/** Arguments of queues are named like keys of policies, and there are some more. */
export const QUEUE_ARGUMENTS = {
    ...Object.fromEntries(Object.entries({ ...LIMITS, ...DEAD_LETTERS, ...CONSUMERS, ...ELASTIC }).map(([name, told]) => [`x-${name}`, told])),
    "x-queue-type": ["text", "classic, quorum or elastic."],
    "x-quorum-initial-group-size": ["number", "Quorum queues only: the number of replicas. Default: 3."],
    "x-elastic": ["boolean", "Spreads keys over the queue's consumers, and keeps each key in order."],
    "x-elastic-buckets": ["number", "Elastic queues only: the number of buckets, from 16 to 65,536. Default: 4,096."],
    "x-hash-header": ["text", "Elastic queues only: the header that is the key. Default: the routing key."],
    "x-hash-property": ["text", "Elastic queues only: the property that is the key: message_id, correlation_id, timestamp or group_id."],
    "x-tenant-header": ["text", "Elastic queues only: the header that names a message's tenant. Tenants take turns."],
    "x-tenant-word": ["number", "Elastic queues only: which dot-separated word of the key names the tenant, counted from 1."],
    "x-single-active-consumer": ["boolean", "Delivers to only one consumer at a time."],
    "x-max-priority": ["number", "The highest message priority, at most 255."],
};
