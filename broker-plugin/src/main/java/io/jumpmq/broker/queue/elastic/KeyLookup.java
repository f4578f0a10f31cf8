package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.lines.KeyLine;
import io.jumpmq.broker.queue.elastic.lines.ParkedKeys;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.Tenant;
import io.jumpmq.broker.queue.tenant.Tenants;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the messages of an elastic queue's keys and tenants, for operators. */
public final class KeyLookup {
    private final ElasticParts parts;

    public KeyLookup(BucketBacklog backlog) {
        this.parts = backlog.parts();
    }

    public MessageSelection ofTenant(String name) {
        return new MessageSelection(
                () -> parts.entries().linesOf(name),
                position -> parts.entries().packedAfter(name, position),
                message -> parts.messageKeys().tenantOf(message).equals(name));
    }

    /** A tenant whose counts include all its messages; null if some of them may not have been read yet. */
    public @Nullable Tenant countedTenant(String name) {
        Tenants<TenantBacklog> tenants = parts.tenants();
        TenantBacklog tenant = tenants == null ? null : tenants.find(name);
        return tenant == null || tenant.mayBeInCommonLine() ? null : tenant;
    }

    // In the next methods, a key is given by its hash and by its text, which names its tenant.

    public MessageSelection ofKey(long hash, byte[] key) {
        return new MessageSelection(
                () -> parts.entries().linesOf(hash, key),
                position -> PositionList.NONE,
                message -> parts.messageKeys().hashOf(message) == hash);
    }

    /** Visits the ready messages in memory that may belong to a key. */
    public void forEachHeld(long hash, byte[] key, Consumer<QueueEntry> visitor) {
        parts.entries().linesOf(hash, key).forEach(line -> line.forEachInMemory(visitor));
    }

    /** The position of the next paged-out message that may belong to a key; {@link Long#MAX_VALUE} if there is none. */
    public long nextPagedOut(long hash, byte[] key, long position) {
        return ofKey(hash, key).nextPagedOut(position);
    }

    /** Counts the paged-out messages that {@link #countReady} leaves out, and that may belong to a key. */
    public int countUnread(long hash, byte[] key) {
        return parts.entries()
                .linesOf(hash, key)
                .mapToInt(line -> line instanceof KeyLine ? 0 : line.pagedOut().size())
                .sum();
    }

    /**
     * Counts the ready messages of the keys with these hashes. The log's index has no keys, so a paged-out message
     * counts only if the queue has already read its key and moved it to a {@link KeyLine}.
     */
    public Map<Long, Integer> countReady(List<Long> hashes) {
        Map<Long, Integer> counts = new HashMap<>();
        Set<SharedLine> lines = new HashSet<>();
        for (long hash : hashes) {
            Bucket bucket = parts.buckets().ofKey(hash);
            parts.buckets().unpack(bucket, hash);
            KeyLine own = parts.buckets().parked().lineOf(hash);
            counts.put(hash, own == null ? 0 : own.count());
            lines.addAll(bucket.sharedLines());
        }
        for (SharedLine line : lines) {
            line.forEachInMemory(entry -> counts.computeIfPresent(entry.key(), (hash, count) -> count + 1));
        }
        return counts;
    }

    /** The hashes of the parked keys that have a message before a position. */
    public Stream<Long> parkedBefore(long position) {
        ParkedKeys parked = parts.buckets().parked();
        return Stream.concat(
                parked.byAge().headMap(position).values().stream().map(KeyLine::hash),
                parked.packed().keysBefore(position).boxed());
    }

    /**
     * Whether an unsettled delivery probably waits for its turn in a consumer's prefetch: within this period, the
     * consumer has acknowledged an earlier delivery, and it has acknowledged no later one.
     */
    public static boolean waitsInPrefetch(QueueEntry entry, long periodMillis, long nowMillis) {
        ElasticMember member = ElasticMember.of(entry.consumer());
        return member != null
                && member.profile().pattern().hasAcknowledgedSince(nowMillis - periodMillis + 1)
                && !ElasticMember.isPassed(entry);
    }

    /** Whether a delivery's consumer has acknowledged a later one, and no message of its bucket is ready. */
    public boolean delaysNothing(QueueEntry entry) {
        return ElasticMember.isPassed(entry)
                && parts.buckets().get(entry.bucket()).count() == 0;
    }

    /** A consumer's member id; in a plain queue, its tag. */
    public static String nameOf(QueueConsumer consumer) {
        ElasticMember member = ElasticMember.of(consumer);
        return member == null ? consumer.tag() : member.id();
    }
}
