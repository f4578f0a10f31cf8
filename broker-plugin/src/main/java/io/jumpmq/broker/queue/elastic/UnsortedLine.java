package io.jumpmq.broker.queue.elastic;

import org.jspecify.annotations.Nullable;

/**
 * A tenant's newest messages that are not yet sorted into buckets. They are all paged out, and move to their shared lines
 * as they are loaded; see {@link TenantLines}.
 */
final class UnsortedLine extends MessageLine {
    /** Null for the one line of all tenants that have no number. */
    final @Nullable TenantBacklog tenant;

    /** The number of shared lines that its tenants have. */
    int sharedLines;

    /** Its first position when {@link TenantLines} last indexed it. */
    long indexedHead = PositionLine.NONE;

    UnsortedLine(@Nullable TenantBacklog tenant) {
        this.tenant = tenant;
    }

    @Override
    SharedLine shared() {
        throw new IllegalStateException("an unsorted line belongs to no bucket");
    }
}
