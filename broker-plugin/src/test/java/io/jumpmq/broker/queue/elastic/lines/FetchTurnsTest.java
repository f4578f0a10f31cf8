package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tenants take turns at gets, and one that was set aside returns as soon as it may have a message for a get. */
class FetchTurnsTest {
    private final LinesUnderTest test = new LinesUnderTest();
    private final FetchTurns fetches = test.buckets.fetches();
    private final TenantBacklog tenant = test.tenant("a");

    @Test
    void tenantsWithMessagesAlternate() {
        test.publish("a", 0, 0);
        test.publish("b", 0, 0);
        test.take(test.publish("c", 0, 0));
        List<String> names = new ArrayList<>();

        for (int i = 0; i < 4; i++) {
            TenantBacklog next = fetches.next(false, 0);
            names.add(next.name());
            fetches.served(next);
        }

        assertThat(names).containsExactly("a", "b", "a", "b");
    }

    @Test
    void aTenantReturnsAtItsTime() {
        test.publish("a", 0, 0);

        fetches.postpone(tenant, 1_000);

        assertThat(fetches.next(false, 999)).isNull();
        assertThat(fetches.next(false, 1_000)).isSameAs(tenant);
    }

    @Test
    void aTenantThatHasLostItsMessagesDoesNotReturn() {
        BucketEntry entry = test.publish("a", 0, 0);
        fetches.postpone(tenant, 1_000);

        test.take(entry);

        assertThat(fetches.next(false, 1_000)).isNull();
    }

    @Test
    void aTenantReturnsWhenItsRestraintChanges() {
        test.publish("a", 0, 0);
        fetches.postpone(tenant, QueueEntry.NEVER);

        tenant.setBackOff(null);

        assertThat(fetches.next(false, 0)).isSameAs(tenant);
    }

    @Test
    void allTenantsReturnOnceWhenARetirementBeginsOrEnds() {
        test.publish("a", 0, 0);

        for (boolean isRetiring : List.of(true, false)) {
            fetches.postpone(tenant, QueueEntry.NEVER);
            assertThat(fetches.next(!isRetiring, 0)).isNull();
            assertThat(fetches.next(isRetiring, 0)).isSameAs(tenant);
        }
    }

    @Test
    void aTenantReturnsWhenAnotherTenantsLastDeliveryLeavesItsBucket() {
        BucketEntry first = test.deliver(test.publish("b", 0, 0));
        BucketEntry second = test.deliver(test.publish("b", 0, 1));
        test.publish("a", 0, 0);
        assertThat(test.buckets.line(0).isOpenToGet()).isFalse();
        fetches.postpone(tenant, QueueEntry.NEVER);

        test.buckets.release(first);
        assertThat(fetches.next(false, 0)).isNull();
        test.buckets.release(second);
        assertThat(fetches.next(false, 0)).isSameAs(tenant);
    }

    @Test
    void aSettlementLeavesOtherTenantsAloneUnlessAGetHasWaitedForIt() {
        BucketLine bucket = test.buckets.line(0);
        BucketEntry awaited = test.deliver(test.publish("b", 0, 0));
        assertThat(bucket.isOpenToGet()).isFalse();
        test.buckets.release(awaited);
        assertThat(bucket.isOpenToGet()).isTrue();
        test.publish("a", 0, 0);
        fetches.postpone(tenant, 1_000);

        test.buckets.release(test.deliver(test.publish("b", 0, 0)));

        assertThat(fetches.next(false, 0)).isNull();
    }

    @Test
    void aGetTakesTheOldestLineThatItMay() {
        List<SharedLine> lines = IntStream.of(2, 0, 1)
                .mapToObj(bucket -> test.lineOf(test.publish("a", bucket, 0)))
                .toList();

        assertThat(fetches.oldestOf(tenant, line -> line != lines.get(0))).isSameAs(lines.get(1));
        assertThat(fetches.oldestOf(tenant, line -> false)).isNull();
    }
}
