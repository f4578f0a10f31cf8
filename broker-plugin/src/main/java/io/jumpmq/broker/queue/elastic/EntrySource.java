package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.broker.queue.tenant.Tenants;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the key, tenant and bucket of an elastic queue's published and stored messages, and creates their entries. */
final class EntrySource {
    private final Buckets buckets;
    private final MessageKeys messageKeys;
    private final KeySpread spread;

    /** Null unless the queue has tenants. */
    private final @Nullable Tenants<TenantBacklog> tenants;

    /** The tenant of the message that {@link #prepare} has just accepted. */
    private @Nullable TenantBacklog prepared;

    EntrySource(Buckets buckets, MessageKeys messageKeys, KeySpread spread, @Nullable Tenants<TenantBacklog> tenants) {
        this.buckets = buckets;
        this.messageKeys = messageKeys;
        this.spread = spread;
        this.tenants = tenants;
    }

    /** See {@code Backlog.prepare}. */
    boolean prepare(Message message, boolean isHandedOver) {
        if (tenants == null) {
            return true;
        }
        TenantBacklog tenant = tenants.of(messageKeys.tenantOf(message));
        if (!isHandedOver && tenant.ready() >= tenant.rules().maxLength()) {
            return false;
        } else if (commonLine().count() == 0) { // Otherwise the tenant could have older messages in that line.
            tenants.number(tenant);
        }
        prepared = tenant;
        return true;
    }

    private UnsortedLine commonLine() {
        return Objects.requireNonNull(buckets.tenantLines).common;
    }

    BucketEntry published(Message message, long position, long expiresAtMillis, @Nullable Stamp stamp, long nowMillis) {
        TenantBacklog tenant = prepared == null ? tenantOf(message) : prepared;
        prepared = null;
        Object own = messageKeys.keyOf(message);
        Object key = tenant == null ? own : messageKeys.qualified(own, tenant.name());
        long hash = MessageKeys.hash(key);
        int bucket = spread.bucketOf(key, hash, !own.equals(""), nowMillis);
        return entry(message, position, expiresAtMillis, stamp, bucket, hash, tenant);
    }

    private @Nullable TenantBacklog tenantOf(Message message) {
        return tenants == null ? null : tenants.of(messageKeys.tenantOf(message));
    }

    /** Creates the entry of a message that was paged out in this line. */
    BucketEntry loaded(MessageLine line, LogListener.Stored stored) {
        Message message = stored.message();
        long hash = messageKeys.hashOf(message);
        boolean isSorted = !(line instanceof UnsortedLine);
        BucketLine bucket = isSorted ? line.shared().bucket : buckets.lineOfKey(hash);
        TenantBacklog tenant = isSorted ? line.shared().tenant : tenantOf(message);
        return entry(message, stored.position(), stored.expiresAtMillis(), stored.stamp(), bucket.number, hash, tenant);
    }

    private static BucketEntry entry(
            Message message,
            long position,
            long expiresAtMillis,
            @Nullable Stamp stamp,
            int bucket,
            long hash,
            @Nullable TenantBacklog tenant) {
        return tenant == null
                ? new BucketEntry(message, position, expiresAtMillis, stamp, bucket, hash)
                : new TenantEntry(message, position, expiresAtMillis, stamp, bucket, hash, tenant);
    }

    /** The line in which a recovered message starts; see {@link LogListener.Stored#bucket}. */
    MessageLine lineOfStored(int storedBucket) {
        if (tenants == null) {
            return buckets.shared(storedBucket);
        }
        TenantBacklog tenant = tenants.ofStored(storedBucket);
        return tenant == null ? commonLine() : tenant.unsorted();
    }

    /** The lines that may have a message which was read from the log. */
    List<MessageLine> linesOf(LogListener.Stored stored) {
        long hash = messageKeys.hashOf(stored.message());
        if (tenants == null) {
            SharedLine shared = buckets.shared(stored.bucket());
            KeyLine own = shared.lineOf(hash);
            return own == null ? List.of(shared) : List.of(own, shared);
        }
        TenantBacklog tenant = tenants.find(messageKeys.tenantOf(stored.message()));
        return Stream.concat(linesOf(hash, tenant), Stream.of(lineOfStored(stored.bucket())))
                .toList();
    }

    /** The lines that may have messages of a key, as operators type it. */
    Stream<MessageLine> linesOf(long hash, byte[] key) {
        if (tenants == null) {
            return sortedLinesOf(hash, buckets.lineOfKey(hash).first);
        }
        String name = messageKeys.tenantOfKey(key);
        return linesOf(hash, name == null ? null : tenants.find(name));
    }

    /** The lines that may have messages of a tenant. */
    Stream<MessageLine> linesOf(String name) {
        TenantBacklog tenant = Objects.requireNonNull(tenants).find(name);
        return tenant == null ? Stream.of(commonLine()) : tenant.allLines();
    }

    /** The tenant is null if the queue knows of none with that name. */
    private Stream<MessageLine> linesOf(long hash, @Nullable TenantBacklog tenant) {
        return tenant == null
                ? Stream.of(commonLine())
                : Stream.concat(
                        sortedLinesOf(hash, tenant.lines.get(buckets.lineOfKey(hash))), Stream.of(tenant.unsorted()));
    }

    private static Stream<MessageLine> sortedLinesOf(long hash, @Nullable SharedLine shared) {
        return shared == null
                ? Stream.empty()
                : Stream.concat(Stream.ofNullable(shared.lineOf(hash)), Stream.of(shared));
    }
}
