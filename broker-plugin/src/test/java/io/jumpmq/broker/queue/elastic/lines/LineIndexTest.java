package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.PositionList;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the lines report about their messages: counts, the oldest message, lag, and the memory that they take. */
class LineIndexTest {
    private final LinesUnderTest test = new LinesUnderTest();
    private final Buckets buckets = test.buckets;
    private final LineTable table = buckets.table();

    @Test
    void aBucketsLagLeavesOutParkedKeysAndRestrainedTenants() {
        Bucket bucket = buckets.get(0);
        assertThat(bucket.headPosition()).isEqualTo(PositionList.NONE);
        buckets.park(test.publish("p", 0, 0).key(), true);
        test.publish("r", 0, 0);
        test.restrain("r");
        assertThat(bucket.headPosition()).isEqualTo(PositionList.NONE);

        Stream.of("a", "b", "a").forEach(tenant -> test.publish(tenant, 0, 0));

        assertThat(bucket.count()).isEqualTo(3);
        assertThat(bucket.readyCount()).isEqualTo(5);
        assertThat(bucket.headPosition()).isEqualTo(2);
    }

    @Test
    void theQueuesLagLeavesOutRestrainedTenantsButItsOldestMessageDoesNot() {
        BucketEntry oldest = test.publish("r", 0, 0);
        assertThat(table.hasLag()).isTrue();
        assertThat(table.hasLagBeside(oldest.tenant())).isFalse();

        test.restrain("r");
        assertThat(table.hasLag()).isFalse();

        test.publish("a", 1, 0);
        assertThat(table.hasLagBeside(oldest.tenant())).isTrue();
        assertThat(table.firstLagPosition()).isOne();
        assertThat(buckets.oldest().head()).isSameAs(oldest);
    }

    @Test
    void theOldestMessageMayBeUnsortedOrParked() {
        UnsortedLine unsorted = test.recover(test.tenant("u"), 1);
        BucketEntry parked = test.publish("a", 0, 0);
        buckets.park(parked.key(), true);
        test.publish("a", 1, 0);
        List<MessageLine> all = new ArrayList<>();
        buckets.forEachLine(all::add);
        assertThat(all.stream().mapToInt(MessageLine::count).sum()).isEqualTo(3);
        assertThat(buckets.oldest()).isSameAs(unsorted);

        unsorted.pagedOut().clear();
        buckets.changed(unsorted);

        assertThat(buckets.oldest().head()).isSameAs(parked);
        assertThat(buckets.firstUnparkedPosition()).isEqualTo(2);
    }

    @Test
    void aTenantCountsItsSortedParkedAndUnsortedMessages() {
        TenantBacklog tenant = test.tenant("a");
        assertThat(tenant.oldestPosition()).isEqualTo(PositionList.NONE);
        test.publish("b", 0, 0);
        buckets.park(test.publish("a", 0, 0).key(), true);
        test.publish("a", 1, 0);
        test.recover(tenant, 3);

        assertThat(tenant.ready()).isEqualTo(5);
        assertThat(tenant.oldestPosition()).isOne();
    }

    @Test
    void aTenantWithoutANumberDoesNotClaimTheOldestOfTheCommonUnsortedMessages() {
        TenantBacklog tenant = buckets.newTenant("x", false);

        test.recover(tenant, 1);

        assertThat(tenant.oldestPosition()).isEqualTo(PositionList.NONE);
    }

    @Test
    void aTenantKnowsWhetherItHasMessagesInOtherBuckets() {
        BucketEntry entry = test.publish("a", 0, 0);
        TenantBacklog tenant = entry.tenant();
        assertThat(tenant.hasReadyOutside(buckets.get(0))).isFalse();
        assertThat(tenant.hasReadyOutside(buckets.get(1))).isTrue();

        buckets.park(entry.key(), true);
        assertThat(tenant.hasReadyOutside(buckets.get(1))).isFalse();
        BucketEntry other = test.publish("a", 1, 0);
        assertThat(tenant.hasReadyOutside(buckets.get(0))).isTrue();

        test.take(other);
        test.recover(tenant, 1);
        assertThat(tenant.hasReadyOutside(buckets.get(0))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 2", "1, 0, 2", "1, 2, 0", "2, 1, 0"})
    void anEmptyLineLeavesItsBucketAndKeepsNoMemory(int first, int second, int third) {
        List<BucketEntry> entries =
                Stream.of("a", "b", "c").map(name -> test.publish(name, 0, 0)).toList();
        List<SharedLine> left = new ArrayList<>(buckets.get(0).sharedLines());
        long each = table.footprint() / 3;
        assertThat(each).isGreaterThan(100);

        for (int index : List.of(first, second, third)) {
            SharedLine line = test.lineOf(entries.get(index));
            test.take(entries.get(index));
            buckets.changed(line); // A load may end after its line was discarded.
            left.remove(line);

            assertThat(buckets.get(0).sharedLines()).isEqualTo(left);
            assertThat(table.footprint()).isEqualTo(each * left.size());
            assertThat(table.busyLines()).isEqualTo(left.size());
            assertThat(table.tenantCount()).isEqualTo(left.size());
        }
        assertThat(buckets.resident().takeAll()).isEmpty();
        assertThat(test.tenant("a").id()).isEqualTo(IdHeap.NONE);
    }

    @Test
    void aKeysLineCountsTowardsTheFootprint() {
        BucketEntry entry = test.publish("a", 0, 0);
        test.publish("a", 0, 0);
        buckets.park(entry.key(), true);
        assertThat(buckets.parked().footprint()).isBetween(100L, 800L);
        assertThat(buckets.parked().figures()).isEqualTo(new Backlog.Parked(1, 2, 0));

        buckets.unpark(entry.key());
        assertThat(buckets.parked().footprint()).isBetween(100L, 800L);
        assertThat(buckets.parked().figures()).isEqualTo(new Backlog.Parked(0, 0, 0));

        assertThat(test.workOff()).containsExactly(0, 1);
        assertThat(buckets.parked().footprint()).isZero();
        assertThat(buckets.parked().lineOf(entry.key())).isNull();
    }

    @Test
    void aLineIsListedForPagingAgainWhenItGetsAnotherMessage() {
        SharedLine line = test.lineOf(test.publish("a", 0, 0));
        assertThat(buckets.resident().takeAll()).containsExactly(line);
        assertThat(buckets.resident().takeAll()).isEmpty();

        test.publish("a", 0, 0);

        assertThat(buckets.resident().takeAll()).containsExactly(line);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 1, 'a0:1'",
        "0, 2, 'a0:1 b0:1'",
        "0, 12, 'a0:2 a1:2 a2:2 b0:6'",
        "0, 4, 'a0:1 a1:1 b0:2'",
        "1, 12, 'b0:6 a0:2 a1:2 a2:2'",
        "2, 12, 'a0:2 a1:2 a2:2 b0:6'"
    })
    void aNumberOfMessagesIsDividedAmongTheTenantsAndTheirOldestLines(int restrained, int messages, String expected) {
        IntStream.range(0, 3).forEach(bucket -> test.publish("a", bucket, 0));
        test.publish("b", 0, 0);
        Stream.of("a", "b").limit(restrained).forEach(test::restrain);
        List<String> visits = new ArrayList<>();

        table.visitOldest(
                messages,
                (line, depth) -> visits.add(line.tenant().name() + line.bucket().number() + ":" + depth));

        assertThat(String.join(" ", visits)).isEqualTo(expected);
    }

    @Test
    void aDamagedBucketNumberMeansTheFirstBucket() {
        assertThat(List.of(buckets.get(-1), buckets.get(buckets.size()))).containsOnly(buckets.get(0));
    }

    @Test
    void aBucketAndALineRememberTheHighestPositionThatWasDelivered() {
        SharedLine line = test.lineOf(test.publish("a", 0, 0));
        assertThat(List.of(line.seen(), line.bucket().seen())).containsOnly(-1L);

        LongStream.of(7, 3).forEach(line::markSeen);
        LongStream.of(7, 3).forEach(line.bucket()::markSeen);

        assertThat(List.of(line.seen(), line.bucket().seen())).containsOnly(7L);
    }

    @Test
    void aDeliveryKnowsItsAgeAndItsPlaceAmongItsConsumersDeliveries() {
        long now = 1_800_000_000_000L;
        BucketEntry fetched = test.entry("a", 0, 0);

        buckets.hold(fetched, null, now);

        assertThat(fetched.unsettledMillis(now + 3_000_000_000L)).isEqualTo(3_000_000_000L);
        assertThat(fetched.wasDelivered()).isFalse();
        assertThat(fetched.deliveryNumber()).isZero();
        assertThat(fetched.depth()).isZero();
    }

    @Test
    void aLineKeepsItsMessagesInOrderWhereverTheyAreInsertedOrRemoved() {
        List<BucketEntry> entries =
                IntStream.range(0, 6).mapToObj(i -> test.entry("a", 0, 0)).toList();
        MessageLine line = table.open(test.tenant("a"), buckets.get(0));
        assertThat(line.lastPositionInMemory()).isEqualTo(-1);

        IntStream.of(4, 1, 2, 0, 5).forEach(i -> line.insert(entries.get(i)));
        assertThat(line.remove(3)).isNull();
        assertThat(line.remove(9)).isNull();
        IntStream.of(5, 0, 1).forEach(i -> assertThat(line.remove(i)).isSameAs(entries.get(i)));
        assertThat(line.lastPositionInMemory()).isEqualTo(4);
        IntStream.of(3, 1, 5).forEach(i -> line.insert(entries.get(i)));

        List<BucketEntry> visited = new ArrayList<>();
        line.visitInMemory(entry -> visited.add(entry) && entry.position() < 4);
        assertThat(visited).isEqualTo(entries.subList(1, 5));
        assertThat(line.count()).isEqualTo(5);
    }

    @Test
    void aVisitorSeesEachTenantsLinesByAgeUntilItDeclines() {
        LinesUnderTest lines = new LinesUnderTest();
        Stream.of(0, 1, 2).forEach(bucket -> lines.publish("a", bucket, 0));
        lines.publish("b", 0, 0);
        lines.restrain("b");
        List<Long> seen = new ArrayList<>();

        lines.buckets.table().visitByAge(line -> seen.add(line.headPosition()) && line.headPosition() == 0);

        assertThat(seen).containsExactly(0L, 1L, 3L);
        assertThat(lines.buckets.table().laggingTenants()).containsExactly(lines.tenant("a"));
        assertThat(lines.tenant("b").oldestUnparkedPosition()).isEqualTo(3);
    }
}
