package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.RecordingChannel;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.log.VolatileLog;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.tenant.Tenants;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The lines of an elastic queue with one member, without a log. Each new message takes the next position. */
final class LinesUnderTest {
    private static final int BUCKETS = 16;
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);

    final Buckets buckets;
    final Owner member;

    private final Tenants<TenantBacklog> tenants;
    private long position;

    LinesUnderTest() {
        this(Capacities.DEFAULT);
    }

    LinesUnderTest(Capacities capacities) {
        buckets = new Buckets(settings(ElasticSettings.PER_KEY, Balance.KEYS), capacities, () -> true, this::insert);
        member = newMember();
        tenants = new Tenants<>(
                new TenantSettings("tenant", 0, TenantRules.DEFAULT, Map.of()),
                new StateRecords(VolatileLog.INSTANCE, true, () -> 0, new StoredTimes()),
                100,
                100,
                name -> buckets.newTenant(name, false));
        buckets.reassign(bucket -> member, 0);
    }

    static ElasticSettings settings(int bucketPrefetch, Balance balance) {
        return new ElasticSettings(BUCKETS, null, null, bucketPrefetch, 0, 0, Map.of(), balance);
    }

    Owner newMember() {
        return new Owner(buckets.turns()) {
            {
                setActive(new QueueConsumer(new RecordingChannel(), "c", false, false, 0, false, 0));
            }
        };
    }

    private void insert(MessageLine line, BucketEntry entry) {
        buckets.resident().insert(line, entry);
    }

    TenantBacklog tenant(String name) {
        TenantBacklog tenant = tenants.of(name);
        tenants.number(tenant);
        return tenant;
    }

    /** Makes a tenant's backlog no longer count as lag. */
    void restrain(String name) {
        tenant(name).setStoppedForOutage(true);
        buckets.restraints().holdsBack(tenant(name), 0);
    }

    /** A message that is in no line. The key is a number that need only be unique within the tenant and the bucket. */
    BucketEntry entry(String tenant, int bucket, int key) {
        return entry(tenant(tenant), bucket, key);
    }

    BucketEntry entry(TenantBacklog tenant, int bucket, int key) {
        long hash = 1_000_000L * tenant.name().charAt(0) + 1_000L * key;
        while (ElasticHash.bucket(hash, BUCKETS) != bucket) {
            hash++;
        }
        return new BucketEntry(MESSAGE, position++, QueueEntry.NEVER, null, bucket, hash, tenant);
    }

    BucketEntry publish(String tenant, int bucket, int key) {
        return add(entry(tenant, bucket, key), true);
    }

    BucketEntry add(BucketEntry entry, boolean isNew) {
        MessageLine line = buckets.lineFor(entry, isNew);
        if (line instanceof UnsortedLine) {
            line.pagedOut().add(entry.position());
        } else {
            insert(line, entry);
        }
        buckets.changed(line);
        return entry;
    }

    /** Adds messages to a tenant's unsorted line, as a new leader does. */
    UnsortedLine recover(TenantBacklog tenant, int count) {
        UnsortedLine line =
                tenant.number() == Tenants.NO_NUMBER ? buckets.unsorted().common() : tenant.unsorted();
        IntStream.range(0, count).forEach(i -> line.pagedOut().add(position++));
        buckets.changed(line);
        return line;
    }

    void pageOut(MessageLine line) {
        line.takeFromMemory(entry -> line.pagedOut().add(entry.position()));
        buckets.changed(line);
    }

    @Nullable SharedLine lineOf(BucketEntry entry) {
        return entry.tenant().lineIn(buckets.get(entry.bucket()));
    }

    /** Removes a message that is the first of its line. */
    BucketEntry take(BucketEntry entry) {
        SharedLine shared = lineOf(entry);
        MessageLine line = shared.headPosition() == entry.position() ? shared : shared.lineOf(entry.key());
        assertThat(line.remove(line.headPosition())).isSameAs(entry);
        shared.endTurn(line, entry.key());
        buckets.changed(line);
        return entry;
    }

    BucketEntry deliver(BucketEntry entry) {
        buckets.hold(take(entry), member.active(), 0);
        return entry;
    }

    /** The message that the member would get next; null if there is none in memory. */
    @Nullable BucketEntry next(boolean prefersNewest) {
        return member.hasInMemory()
                ? buckets.table()
                        .line(buckets.turns().next(member, prefersNewest))
                        .next()
                        .head()
                : null;
    }

    @Nullable BucketEntry next() {
        return next(false);
    }

    /** Delivers and acknowledges all that the member can get, and returns the positions. */
    List<Integer> workOff() {
        List<Integer> positions = new ArrayList<>();
        for (BucketEntry entry = next(); entry != null; entry = next()) {
            positions.add((int) entry.position());
            buckets.release(deliver(entry));
        }
        return positions;
    }
}
