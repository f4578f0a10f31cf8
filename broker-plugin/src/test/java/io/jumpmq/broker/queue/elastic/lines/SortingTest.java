package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Sorting serves all tenants in turn, keeps the limit on shared lines, and resumes as soon as a line is free. */
class SortingTest {
    private static final int MAX_LINES = 12;

    private final LinesUnderTest test =
            new LinesUnderTest(new Capacities(MAX_LINES, 100, 100, 100, 100, 64, 100, SpreadLimits.DEFAULT));
    private final Sorting unsorted = test.buckets.unsorted();
    private final Map<UnsortedLine, String> names = new HashMap<>();

    private UnsortedLine recover(String tenant) {
        UnsortedLine line = test.recover(test.tenant(tenant), 20);
        names.put(line, tenant);
        return line;
    }

    private List<BucketEntry> useLines(String tenant, int count) {
        return IntStream.range(0, count)
                .mapToObj(bucket -> test.publish(tenant, bucket, 0))
                .toList();
    }

    /** Each chosen tenant's name with its number of messages. */
    private List<String> choose(int most) {
        List<String> chosen = new ArrayList<>();
        unsorted.chooseForSorting(most, (line, count) -> chosen.add(names.get(line) + count));
        return chosen;
    }

    @Test
    void tenantsShareALoadEquallyOrTakeTurnsIfItIsTooSmall() {
        assertThat(unsorted.maySort()).isFalse();
        Stream.of("a", "b", "c").forEach(this::recover);

        assertThat(choose(6)).containsExactly("a2", "b2", "c2");
        assertThat(choose(2)).containsExactly("a1", "b1");
        assertThat(choose(2)).containsExactly("c1", "a1");
    }

    @Test
    void beyondTheLimitATenantGetsOnlyItsEqualShareOfTheLines() {
        useLines("a", MAX_LINES);

        useLines("b", 8);

        assertThat(test.tenant("b").unsorted().count()).isEqualTo(2);
        assertThat(test.lineOf(test.publish("a", 0, 0)).count()).isEqualTo(2);
    }

    @Test
    void aNewMessageFollowsItsTenantsUnsortedOnesAlthoughItsLineExists() {
        test.publish("a", 0, 0);
        UnsortedLine line = recover("a");

        test.publish("a", 0, 0);

        assertThat(line.count()).isEqualTo(21);
    }

    @Test
    void freeLinesAreNotPromisedToTwoTenants() {
        useLines("a", 5);
        useLines("b", 5);
        useLines("c", 1);
        Stream.of("a", "b", "c").forEach(this::recover);

        assertThat(choose(100)).containsExactly("a1", "c4");
    }

    @Test
    void aTenantOverItsShareContinuesWhenAnotherFreesALine() {
        useLines("a", 10);
        List<BucketEntry> others = useLines("b", 2);
        recover("a");
        assertThat(choose(100)).isEmpty();
        assertThat(unsorted.maySort()).isFalse();

        test.take(others.get(0));

        assertThat(unsorted.maySort()).isTrue();
        assertThat(choose(100)).containsExactly("a1");
    }

    @Test
    void aTenantAtItsShareContinuesWhenOneOfItsOwnLinesIsEmptyButNotBefore() {
        useLines("b", MAX_LINES);
        List<BucketEntry> own = useLines("a", 6);
        BucketEntry second = test.publish("a", 0, 1);
        recover("a");
        assertThat(choose(100)).isEmpty();

        test.take(own.get(0));
        assertThat(unsorted.maySort()).isFalse();

        test.take(second);
        assertThat(unsorted.maySort()).isTrue();
        assertThat(choose(100)).containsExactly("a1");
    }

    @Test
    void oneFreeLineWakesOnlyOneOfTheTenantsOverTheirShares() {
        useLines("a", 5);
        useLines("b", 5);
        List<BucketEntry> others = useLines("c", 2);
        Stream.of("a", "b").forEach(this::recover);
        assertThat(choose(100)).isEmpty();

        test.take(others.get(0));

        assertThat(choose(100)).containsExactly("a1");
    }

    @Test
    void tenantsWithoutNumbersMayTogetherUseAllLinesAgain() {
        useLines("a", 6);
        useLines("b", 6);
        names.put(test.recover(test.buckets.newTenant("x", false), 20), "common");

        assertThat(choose(100)).containsExactly("common" + MAX_LINES);
    }

    @Test
    void sortingEndsWithTheLastMessageOrAtAnUnreadableOne() {
        UnsortedLine purged = recover("a");
        purged.pagedOut().clear();
        test.buckets.changed(purged);
        assertThat(unsorted.maySort()).isFalse();

        UnsortedLine damaged = recover("b");
        damaged.stopAt(damaged.headPosition());
        assertThat(choose(100)).isEmpty();
        assertThat(unsorted.maySort()).isFalse();
    }

    private TenantBacklog withoutNumber(String name) {
        return test.buckets.newTenant(name, false);
    }

    /** The line in which the tenant's next message waits, if that would need a new shared line. */
    private UnsortedLine lineFor(TenantBacklog tenant) {
        return unsorted.lineFor(test.entry(tenant, 0, 0), true);
    }

    @Test
    void aTenantWithoutANumberWaitsBehindTheCommonLineButNoOtherDoes() {
        TenantBacklog unnumbered = withoutNumber("x");
        assertThat(unnumbered.hasUnsorted()).isFalse();

        test.recover(withoutNumber("y"), 1);

        assertThat(unnumbered.hasUnsorted()).isTrue();
        assertThat(lineFor(unnumbered)).isSameAs(unsorted.common());
        assertThat(lineFor(test.tenant("a"))).isNull();
    }

    @Test
    void newTenantsWithoutNumbersWaitInTheCommonLineOnceAsManyHaveLeftItAsThereAreLines() {
        for (int i = 0; i < MAX_LINES; i++) {
            TenantBacklog tenant = withoutNumber("x" + i);
            assertThat(lineFor(tenant)).isNull();
            test.add(test.entry(tenant, 0, i), true);
        }

        assertThat(lineFor(withoutNumber("new"))).isSameAs(unsorted.common());
        assertThat(lineFor(test.tenant("numbered"))).isNull();
    }

    @Test
    void onlyALineThatMayBeSortedWaitsForALoad() {
        useLines("a", MAX_LINES);
        recover("a");
        UnsortedLine withinShare = recover("b");
        choose(100);

        assertThat(unsorted.awaitingLoads()).containsExactly(withinShare);
    }
}
