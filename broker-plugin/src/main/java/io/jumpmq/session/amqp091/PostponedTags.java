package io.jumpmq.session.amqp091;

import java.util.Objects;
import java.util.TreeSet;

/**
 * The tags of a channel's postponed deliveries. Frameworks settle a delivery when its handler returns, so these tags stay
 * valid. Other clients never settle them, so only the highest ones are kept. Every tag below those counts as postponed.
 */
final class PostponedTags {
    private static final int KEPT = 1_024;

    private final TreeSet<Long> tags = new TreeSet<>();
    private long forgottenThrough;

    void add(long tag) {
        tags.add(tag);
        if (tags.size() > KEPT) {
            forgottenThrough = Math.max(forgottenThrough, Objects.requireNonNull(tags.pollFirst()));
        }
    }

    boolean contains(long tag) {
        return (tag > 0 && tag <= forgottenThrough) || tags.contains(tag);
    }
}
