package io.jumpmq.broker.queue.stats;

import org.jspecify.annotations.Nullable;

/**
 * The worker that has a queue's single active consumer.
 *
 * @param id its {@code Subscription.worker}, or {@code Subscription.NO_WORKER} if no consumer is active
 * @param obstacle null unless a hand-over to another worker is due
 */
public record ActiveWorker(long id, @Nullable HandOverObstacle obstacle) {}
