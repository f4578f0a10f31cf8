package io.jumpmq.management.api.rings.document;

import org.jspecify.annotations.Nullable;

/**
 * Whether the messages are spread over the destinations in proportion to their weights.
 *
 * @param busiest the destination that is furthest above its share; null if there are no messages
 * @param share that destination's share of the messages
 * @param ratio that share, as a multiple of the destination's share of the buckets
 */
public record Load(String verdict, @Nullable String busiest, double share, double ratio) {}
