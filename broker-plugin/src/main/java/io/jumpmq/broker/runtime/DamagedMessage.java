package io.jumpmq.broker.runtime;

/**
 * A message that the store can no longer read.
 *
 * @param queue the queue's id
 * @param position its position in the queue
 * @param file the damaged file
 * @param offset where the message starts in that file
 */
public record DamagedMessage(long queue, long position, String file, long offset) {}
