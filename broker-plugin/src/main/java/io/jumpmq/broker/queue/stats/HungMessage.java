package io.jumpmq.broker.queue.stats;

/**
 * A message on which its consumer seems to hang, as a skip must name it.
 *
 * @param key the message's key in full. The caller must not change it
 */
@SuppressWarnings("ArrayRecordComponent") // The key is never changed, and records are not compared.
public record HungMessage(byte[] key, long position) {}
