package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import org.junit.jupiter.api.Test;

/** Tests how an elastic queue keeps track of the separate line in which a parked key's messages wait. */
class BucketsTest {
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);

    private final Buckets buckets = new Buckets(ElasticSettings.DEFAULT, Capacities.DEFAULT, () -> true, this::insert);
    private final TenantBacklog tenant = buckets.newTenant("", true);

    @Test
    void anUnparkedKeysEmptyLineIsNoLongerTrackedAsInMemory() {
        KeyLine waiting = parkWithMessage(0);
        for (long key = 1; key <= 100; key++) {
            KeyLine line = parkWithMessage(key);
            buckets.unpark(key);
            removeMessage(line);
        }

        assertThat(buckets.resident().takeAll())
                .filteredOn(KeyLine.class::isInstance)
                .containsExactly(waiting);
    }

    @Test
    void aParkedKeysLineThatIsEmptiedAndRefilledCanBePagedOut() {
        KeyLine line = parkWithMessage(0);
        removeMessage(line);
        buckets.unpark(0);
        KeyLine next = parkWithMessage(0);

        assertThat(buckets.resident().takeAll())
                .filteredOn(KeyLine.class::isInstance)
                .containsExactly(next);
    }

    @Test
    void anAssignmentChangesABucketOnlyIfItGetsAnotherOwner() {
        Owner member = new Owner(buckets.turns()) {};
        Bucket bucket = buckets.get(0);

        assertThat(bucket.assign(member, null, 0)).isTrue();
        assertThat(bucket.assign(member, null, 0)).isFalse();
        assertThat(bucket.assign(null, null, 0)).isTrue();
    }

    private KeyLine parkWithMessage(long key) {
        buckets.park(key, true);
        Bucket bucket = buckets.ofKey(key);
        SharedLine line = buckets.table().open(tenant, bucket);
        insert(line, new BucketEntry(MESSAGE, key, Long.MAX_VALUE, null, bucket.number(), key, tenant));
        buckets.changed(line);
        return line.lineOf(key);
    }

    private void insert(MessageLine line, BucketEntry entry) {
        buckets.resident().insert(line, entry);
    }

    private void removeMessage(KeyLine line) {
        line.remove(line.headPosition());
        buckets.changed(line);
    }
}
