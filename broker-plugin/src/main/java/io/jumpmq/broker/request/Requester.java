package io.jumpmq.broker.request;

/**
 * Who may use a receipt. The receipt alone is not enough, because frameworks copy a delivery's headers into retries,
 * error queues and outputs, where other users can read them.
 */
public record Requester(String vhost, String user) {}
