package io.jumpmq.broker.queue.elastic;

import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.RecordingChannel;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The order of the tenants' lines at a member, and within a bucket. */
class TenantRanksTest {
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);

    private final Buckets buckets = new Buckets(
            new ElasticSettings(
                    64,
                    null,
                    null,
                    PER_KEY,
                    0,
                    0,
                    Map.of(),
                    Balance.KEYS,
                    new TenantSettings(null, 1, TenantRules.DEFAULT, Map.of())),
            new ParkedKeys(MessageLine::insert));
    private final TenantTurns turns = buckets.ranks.tenantTurns;
    private final TenantBacklog a = tenant("a");
    private final TenantBacklog b = tenant("b");
    private final ElasticMember member = assignAllTo("m");
    private long position;

    private TenantBacklog tenant(String name) {
        return new TenantBacklog(name, 0, buckets.tenantLines.common, new TenantRestraints(buckets));
    }

    private ElasticMember assignAllTo(String id) {
        ElasticMember owner = buckets.newMember(id);
        owner.active = new QueueConsumer(new RecordingChannel(), id, false, false, 0, false, 0);
        buckets.reassign(bucket -> owner, 0);
        return owner;
    }

    private SharedLine publish(TenantBacklog tenant, int bucket, long key) {
        BucketEntry entry = new TenantEntry(MESSAGE, position++, QueueEntry.NEVER, null, bucket, key, tenant);
        MessageLine line = buckets.lineFor(entry, false);
        buckets.resident.insert(line, entry);
        buckets.changed(line);
        return line.shared();
    }

    private void publishToBuckets(TenantBacklog tenant, int count) {
        IntStream.range(0, count).forEach(bucket -> publish(tenant, bucket, position));
    }

    /** Removes this many messages in the member's order, and names each by its tenant and bucket. */
    private List<String> take(int count) {
        List<String> names = new ArrayList<>();
        while (names.size() < count) {
            SharedLine line = buckets.nextFor(member);
            names.add(line.tenant.name() + line.bucket.number);
            line.remove(line.headPosition());
            buckets.endTurn(line);
            buckets.changed(line);
        }
        return names;
    }

    /** Measures messages of both tenants, so that the queue's average is the mean of their times. */
    private void measure(long millisOfA, long millisOfB) {
        for (int i = 0; i < 500; i++) {
            turns.took(a, millisOfA);
            turns.took(b, millisOfB);
        }
    }

    private List<SharedLine> review() {
        List<SharedLine> placed = new ArrayList<>();
        turns.review(line -> {
            placed.add(line);
            buckets.place(line);
        });
        return placed;
    }

    @Test
    void aLineKeepsItsTurnWhileItGainsMessagesAndTakesANewOneAfterEachDelivery() {
        publishToBuckets(a, 3);

        publish(a, 0, 99);

        assertThat(take(4)).containsExactly("a0", "a1", "a2", "a0");
    }

    @Test
    void aTenantsCostIsItsProcessingTimeRelativeToTheQueuesAverage() {
        measure(49, 149);

        assertThat(a.cost).isBetween(0.49, 0.51);
        assertThat(b.cost).isBetween(1.49, 1.51);
    }

    @Test
    void theWaitingLinesOfATenantWhoseCostHasChangedAreRankedAnewOnceAndKeepTheirOrder() {
        publishToBuckets(a, 8);
        publishToBuckets(b, 4);
        publish(a, 0, 99);
        assertThat(take(2)).containsExactly("a0", "b0");
        measure(19, 179);

        assertThat(review()).hasSize(11);

        List<String> order = take(9);
        assertThat(order)
                .filteredOn(name -> name.startsWith("a"))
                .containsExactly("a1", "a2", "a3", "a4", "a5", "a6", "a7", "a0");
        assertThat(review()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"19,179", "0,0"})
    void aCostThatHasNotChangedSinceTheLinesWereRankedRanksNoneAnew(long millisOfA, long millisOfB) {
        measure(millisOfA, millisOfB);
        review();
        publishToBuckets(a, 2);
        publishToBuckets(b, 2);

        measure(millisOfA, millisOfB);

        assertThat(review()).isEmpty();
    }

    @Test
    void aTenantRemembersItsTurnAtFewOfTheMembersThatHaveLeft() {
        publish(a, 0, 0);

        IntStream.range(0, 20).forEach(id -> assignAllTo("m" + id).active = null);

        assertThat(a.nextRanks).containsKey(member).hasSizeLessThanOrEqualTo(3);
    }

    @Test
    void aTenantsEmptyLineIsNoLongerTrackedAsInMemory() {
        SharedLine waiting = publish(b, 0, 0);
        waiting.awaitsTenant = true;
        buckets.place(waiting);

        for (int i = 0; i < 100; i++) {
            publish(a, 1, 1);
            take(1);
        }

        assertThat(buckets.resident.takeAll()).containsExactly(waiting);
    }

    @Test
    void aBucketsBacklogIsThatOfAllItsTenantsWithoutTheParkedKeys() {
        BucketLine bucket = buckets.lineOfKey(7);
        assertThat(bucket.headPosition()).isEqualTo(PositionLine.NONE);
        assertThat(bucket.isStopped()).isFalse();
        buckets.park(7);

        publish(tenant("parked"), bucket.number, 7);
        publish(a, bucket.number, 1);
        publish(b, bucket.number, 2);

        assertThat(bucket.headPosition()).isOne();
        assertThat(List.of(bucket.count(), bucket.parkedCount())).containsExactly(2, 1);
    }
}
