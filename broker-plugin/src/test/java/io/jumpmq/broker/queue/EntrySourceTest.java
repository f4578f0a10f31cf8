package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.KeyLine;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.UnsortedLine;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stored.Stamp;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In which lines an elastic queue puts and finds a message, above all after a failover. */
class EntrySourceTest {
    private PagedBuckets test;

    private void start(boolean hasTenants) {
        test = new PagedBuckets(1, hasTenants, Capacities.DEFAULT, test == null ? new BucketLog() : test.log);
    }

    private List<MessageLine> linesOfKey(BucketEntry entry, String name) {
        return test.entries
                .linesOf(entry.key(), PagedBuckets.routingKey(name).getBytes(UTF_8))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMessageIsFoundInItsSharedLineOrInItsKeysOwn(boolean hasTenants) {
        start(hasTenants);
        BucketEntry parked = test.publish("t.1.a");
        BucketEntry other = test.publish("t.1.b");
        test.buckets.park(parked.key(), true);
        SharedLine shared = test.lineOf(other);
        KeyLine own = shared.lineOf(parked.key());

        assertThat(test.entries.linesOf(test.log.kept.get(parked.position()))).contains(own);
        assertThat(test.entries.linesOf(test.log.kept.get(other.position()))).contains(shared);
        assertThat(linesOfKey(parked, "t.1.a"))
                .containsExactly(own, shared, parked.tenant().unsorted());
        assertThat(test.entries.linesOf("t")).contains(own, shared);
    }

    @Test
    void theMessagesOfATenantWhoseNameIsLostAreFoundAmongTheUnsortedOnes() {
        start(true);
        BucketEntry entry = test.publish("t.1.a");
        start(true);

        test.paging.recover(test.log.recovered(-1));

        UnsortedLine common = test.buckets.unsorted().common();
        assertThat(common.count()).isOne();
        assertThat(test.entries.linesOf("t")).containsExactly(common);
        assertThat(linesOfKey(entry, "t.1.a")).containsExactly(common);
        assertThat(test.entries.linesOf(test.log.kept.get(entry.position()))).containsOnly(common);
    }

    @Test
    void messagesFromBeforeAKeyChangeAndAllLaterOnesAreSortedAgainInTheirOrder() {
        start(false);
        test.publish(2, "t.1.a");
        start(false);
        test.entries.distrustBefore(1);

        test.paging.recover(test.log.recovered(-1));
        assertThat(test.buckets.unsorted().common().count()).isEqualTo(2);

        assertThat(test.load()).containsExactly(0, 1);
        assertThat(test.buckets.get(1).readyCount()).isEqualTo(2);
    }

    @Test
    void aNewLeaderPutsMessagesSinceTheKeyChangeStraightIntoTheirBuckets() {
        start(false);
        test.publish(1, "t.1.a", "t.2.a");
        start(false);

        test.paging.recover(test.log.recovered(-1));

        assertThat(test.buckets.get(1).headPosition()).isZero();
        assertThat(test.buckets.get(2).headPosition()).isOne();
    }

    @Test
    void eachMessageGetsItsOwnTenantAlthoughItWasNotPrepared() {
        start(true);
        test.publish("t.1.a");

        BucketEntry entry = test.entries.published(PagedBuckets.message("u.1.a", ""), 9, QueueEntry.NEVER, null, 0);

        assertThat(entry.tenant().name()).isEqualTo("u");
    }

    @Test
    void aDeliveryFromBeforeAKeyChangeGetsItsNewBucketAndKeepsItsCount() {
        start(true);
        QueueEntry earlier = QueueEntry.of(PagedBuckets.message("t.5.a", ""), 3, 9_000, 0, null);
        earlier.raiseCounts(2, 2);

        BucketEntry entry = test.entries.takeOver(earlier);

        assertThat(entry.bucket()).isEqualTo(5);
        assertThat(entry.tenant().name()).isEqualTo("t");
        assertThat(entry.deliveryCount()).isEqualTo(2);
    }

    @Test
    void aTenantAtItsLengthLimitIsRefusedUnlessTheMessageIsHandedOver() {
        start(true);
        TenantRules limited = new TenantRules(1, DeliveryLimits.NONE, 2, TenantRules.NOT_PAUSED);
        test.tenants.adopt(new TenantSettings(null, 1, TenantRules.DEFAULT, Map.of("t", limited)));
        test.publish(2, "t.1.a", "u.1.a");

        assertThat(test.entries.prepare(PagedBuckets.message("t.2.a", ""), false))
                .isFalse();
        assertThat(test.entries.prepare(PagedBuckets.message("t.2.a", ""), true))
                .isTrue();
        assertThat(test.entries.prepare(PagedBuckets.message("u.2.a", ""), false))
                .isTrue();
    }

    @Test
    void anEntryKeepsTheStampByWhichANewLeaderRecognizesItsPublish() {
        start(false);
        Stamp stamp = new Stamp(1, 2, 0);

        BucketEntry entry = test.entries.published(PagedBuckets.message("t.1.a", ""), 0, QueueEntry.NEVER, stamp, 0);

        assertThat(entry.stored(true).stamp()).isEqualTo(stamp);
    }
}
