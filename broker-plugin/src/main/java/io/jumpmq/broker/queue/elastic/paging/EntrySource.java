package io.jumpmq.broker.queue.elastic.paging;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.elastic.keys.KeySpread;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.lines.UnsortedLine;
import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.broker.queue.tenant.TenantNames;
import io.jumpmq.broker.queue.tenant.Tenants;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the key, tenant and bucket of an elastic queue's published and stored messages, and creates their entries. If the
 * queue has no tenants, all its messages belong to one {@linkplain TenantBacklog#isImplicit implicit} tenant.
 */
public final class EntrySource {
    private final Buckets buckets;
    private final MessageKeys messageKeys;
    private final KeySpread spread;

    /** Null unless the queue has tenants. */
    private final @Nullable Tenants<TenantBacklog> tenants;

    /** The implicit tenant, or the tenant of the message that {@link #prepare} has just accepted. */
    private @Nullable TenantBacklog known;

    private long keyChangePosition;

    public EntrySource(
            Buckets buckets, MessageKeys messageKeys, KeySpread spread, @Nullable Tenants<TenantBacklog> tenants) {
        this.buckets = buckets;
        this.messageKeys = messageKeys;
        this.spread = spread;
        this.tenants = tenants;
        this.known = tenants == null ? buckets.newTenant(TenantNames.NONE, true) : null;
    }

    /** See {@code Backlog.prepare}. */
    public boolean prepare(Message message, boolean isHandedOver) {
        TenantBacklog tenant = tenantOf(message);
        if (!isHandedOver && tenant.ready() >= tenant.rules().maxLength()) {
            return false;
        } else if (tenants != null && commonLine().count() == 0) {
            tenants.number(tenant); // Not while that line has messages, because some could be this tenant's.
        }
        known = tenant;
        return true;
    }

    private UnsortedLine commonLine() {
        return buckets.unsorted().common();
    }

    public BucketEntry published(
            Message message, long position, long expiresAtMillis, @Nullable Stamp stamp, long nowMillis) {
        TenantBacklog tenant = known == null ? tenantOf(message) : known;
        known = tenant.isImplicit() ? tenant : null;
        Object own = messageKeys.keyOf(message);
        Object key = messageKeys.qualified(own, tenant.name());
        long hash = MessageKeys.hash(key);
        int bucket = spread.bucketOf(key, hash, !own.equals(""), nowMillis);
        return new BucketEntry(message, position, expiresAtMillis, stamp, bucket, hash, tenant);
    }

    /** See {@code BucketBacklog.takeOver}. */
    public BucketEntry takeOver(QueueEntry earlier) {
        Message message = earlier.message();
        long hash = messageKeys.hashOf(message);
        BucketEntry entry = new BucketEntry(
                message,
                earlier.position(),
                earlier.expiresAtMillis(),
                earlier.stamp(),
                buckets.ofKey(hash).number(),
                hash,
                tenantOf(message));
        entry.takeOver(earlier);
        return entry;
    }

    /** Finds or adds a message's tenant. */
    private TenantBacklog tenantOf(Message message) {
        return tenants == null ? Objects.requireNonNull(known) : tenants.of(messageKeys.tenantOf(message));
    }

    /** Null if the queue knows no tenant with that name. */
    private @Nullable TenantBacklog find(@Nullable String name) {
        return tenants == null ? known : name == null ? null : tenants.find(name);
    }

    /** Creates the entry of a message that was paged out in this line. */
    BucketEntry loaded(MessageLine line, LogListener.Stored stored) {
        Message message = stored.message();
        boolean isSorted = !(line instanceof UnsortedLine);
        TenantBacklog tenant = isSorted ? line.shared().tenant() : tenantOf(message);
        long hash = MessageKeys.hash(messageKeys.qualified(messageKeys.keyOf(message), tenant.name()));
        Bucket bucket = isSorted ? line.shared().bucket() : buckets.ofKey(hash);
        return new BucketEntry(
                message, stored.position(), stored.expiresAtMillis(), stored.stamp(), bucket.number(), hash, tenant);
    }

    /** Ignores the stored buckets and tenants of the messages before a position, which are those of an earlier key. */
    public void distrustBefore(long position) {
        keyChangePosition = position;
    }

    /** The line in which a recovered message starts; see {@link LogListener.Stored#bucket}. */
    MessageLine lineOfStored(long position, int storedBucket) {
        if (position < keyChangePosition || (tenants == null && commonLine().count() > 0)) {
            return commonLine();
        } else if (tenants == null) {
            return buckets.table().open(Objects.requireNonNull(known), buckets.get(storedBucket));
        }
        TenantBacklog tenant = tenants.ofStored(storedBucket);
        return tenant == null ? commonLine() : tenant.unsorted();
    }

    /** The lines that may have a message which was read from the log. */
    public List<MessageLine> linesOf(LogListener.Stored stored) {
        Stream<MessageLine> byKey =
                linesOf(messageKeys.hashOf(stored.message()), find(messageKeys.tenantOf(stored.message())));
        return Stream.concat(byKey, Stream.of(lineOfStored(stored.position(), stored.bucket())))
                .toList();
    }

    /** The lines that may have messages of a key, as operators type it. */
    public Stream<MessageLine> linesOf(long hash, byte[] key) {
        return linesOf(hash, find(messageKeys.tenantOfKey(key)));
    }

    /** The lines that may have messages of a tenant. */
    public Stream<MessageLine> linesOf(String name) {
        TenantBacklog tenant = find(name);
        return Stream.concat(tenant == null ? Stream.empty() : tenant.allLines(), commonLineOf(tenant));
    }

    /** See {@link TenantBacklog#packedAfter}. */
    public long packedAfter(String name, long position) {
        TenantBacklog tenant = find(name);
        return tenant == null ? PositionList.NONE : tenant.packedAfter(position);
    }

    private Stream<MessageLine> commonLineOf(@Nullable TenantBacklog tenant) {
        return tenant == null || tenant.mayBeInCommonLine() ? Stream.of(commonLine()) : Stream.empty();
    }

    private Stream<MessageLine> linesOf(long hash, @Nullable TenantBacklog tenant) {
        Bucket bucket = buckets.ofKey(hash);
        buckets.unpack(bucket, hash);
        SharedLine shared = tenant == null ? null : tenant.lineIn(bucket);
        MessageLine own = shared == null ? null : shared.lineOf(hash);
        Stream<MessageLine> ofTenant = Stream.of(own, shared, tenant == null ? null : tenant.unsorted())
                .flatMap(Stream::ofNullable);
        return Stream.concat(ofTenant, commonLineOf(tenant));
    }
}
