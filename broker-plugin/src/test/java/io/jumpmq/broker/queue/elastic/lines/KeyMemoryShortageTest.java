package io.jumpmq.broker.queue.elastic.lines;

import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.RecordingChannel;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A key that is parked without memory for it stops its whole line, so that its order is still kept. */
class KeyMemoryShortageTest {
    private static final int PARKED = 50;
    private static final int BUCKETS = 16;
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);

    private final Buckets buckets = new Buckets(
            new ElasticSettings(BUCKETS, null, null, PER_KEY, 0, 0, Map.of()),
            Capacities.DEFAULT,
            this::hasMemory,
            MessageLine::insert);
    private final TenantBacklog tenant = buckets.newTenant("", true);

    private final QueueConsumer consumer = new QueueConsumer(new RecordingChannel(), "c", false, false, 0, false, 0);
    private final Owner member = new Owner(buckets.turns()) {
        {
            setActive(consumer);
        }
    };

    // Three keys of one bucket.
    private final long[] keys = LongStream.iterate(PARKED, hash -> hash + 1)
            .filter(hash -> ElasticHash.bucket(hash, BUCKETS) == 0)
            .limit(3)
            .toArray();
    private final long failing = keys[0];
    private final long alsoFailing = keys[1];
    private final long healthy = keys[2];

    /** One of the keys within the limit, in another bucket. */
    private final long parked = LongStream.iterate(0, hash -> hash + 1)
            .filter(hash -> ElasticHash.bucket(hash, BUCKETS) != 0)
            .findFirst()
            .orElseThrow();

    private long position;

    @BeforeEach
    void reachTheLimit() {

        buckets.reassign(bucket -> member, 0);
        LongStream.range(0, PARKED).forEach(key -> buckets.park(key, true));
    }

    private boolean hasMemory() {
        return buckets.parked().figures().keys() < PARKED;
    }

    private BucketEntry entry(long key) {
        return new BucketEntry(MESSAGE, position++, QueueEntry.NEVER, null, 0, key, tenant);
    }

    private void publish(long key) {
        BucketEntry entry = entry(key);
        MessageLine line = buckets.lineFor(entry, false);
        line.insert(entry);
        buckets.changed(line);
    }

    /** The key of the message that the member would get next; null if there is none. */
    private @Nullable Long next() {
        return member.hasInMemory()
                ? buckets.table()
                        .line(buckets.turns().next(member, false))
                        .next()
                        .head()
                        .key()
                : null;
    }

    @Test
    void theKeyStopsItsLineUntilItIsResumed() {
        publish(failing);
        publish(healthy);

        buckets.park(failing, true);
        assertThat(next()).isNull();
        assertThat(tenant.lineIn(buckets.get(0)).isStopped()).isTrue();
        assertThat(buckets.parked().figures().heldBuckets()).isOne();

        buckets.unpark(failing);
        assertThat(next()).isEqualTo(failing);
        assertThat(tenant.lineIn(buckets.get(0)).isStopped()).isFalse();
    }

    @Test
    void aSecondSuchKeyStopsTheLinesOfAllTenantsInItsBucket() {
        publish(healthy);
        buckets.park(failing, false);
        assertThat(next()).isEqualTo(healthy);

        buckets.park(alsoFailing, false);
        assertThat(next()).isNull();

        buckets.unpark(failing);
        assertThat(next()).isEqualTo(healthy);
    }

    @Test
    void olderMessagesOfOtherKeysStillLeave() {
        publish(healthy);
        publish(failing);

        buckets.park(failing, true);

        assertThat(next()).isEqualTo(healthy);
    }

    @Test
    void aNewMessageOfTheKeyDoesNotPassThrough() {
        buckets.park(failing, true);

        assertThat(buckets.order().allows(buckets.get(0), 0, entry(failing), member))
                .isFalse();
        assertThat(buckets.order().allows(buckets.get(0), 1, entry(healthy), member))
                .isTrue();
    }

    @Test
    void theKeyAlsoStopsItsLineIfOtherKeysHavePassedItsMessages() {
        BucketEntry delivered = entry(failing);
        buckets.hold(delivered, consumer, 0);
        publish(failing);
        publish(healthy);

        buckets.park(failing, true);
        buckets.release(delivered);

        assertThat(next()).isNull();
    }

    @Test
    void theLineStaysStoppedWhenTheKeysMessageIsPagedOut() {
        publish(failing);
        buckets.park(failing, true);
        SharedLine line = tenant.lineIn(buckets.get(0));

        line.takeFromMemory(entry -> line.pagedOut().add(entry.position()));
        buckets.changed(line);
        buckets.place(line);

        assertThat(member.hasPagedOut()).isFalse();
    }

    @Test
    void theEarliestSuchKeyTakesThePlaceOfOneThatIsResumedAndItsLineContinues() {
        publish(failing);
        publish(healthy);
        buckets.park(failing, true);
        buckets.park(alsoFailing, true);
        assertThat(buckets.parked().figures()).isEqualTo(new Backlog.Parked(PARKED, 0, 1));

        buckets.unpark(parked);
        assertThat(next()).isEqualTo(healthy);
        assertThat(buckets.parked().figures()).isEqualTo(new Backlog.Parked(PARKED, 1, 1));

        buckets.unpark(failing);
        assertThat(buckets.parked().figures()).isEqualTo(new Backlog.Parked(PARKED, 0, 0));
    }
}
