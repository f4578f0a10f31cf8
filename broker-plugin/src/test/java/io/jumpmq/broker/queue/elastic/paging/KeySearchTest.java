package io.jumpmq.broker.queue.elastic.paging;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The search for another key behind a busy one reads ever more, but no more than a load allows. */
class KeySearchTest {
    private final Buckets buckets =
            new Buckets(ElasticSettings.DEFAULT, Capacities.DEFAULT, () -> true, (line, entry) -> {});
    private final TenantBacklog tenant = buckets.newTenant("", true);
    private final KeySearch search = new KeySearch(buckets);
    private int lines;
    private long loads;

    /** A line with these positions on disk, whose keys are unknown. */
    private SharedLine line(long from, int count) {
        SharedLine line = buckets.table().open(tenant, buckets.get(lines++));
        LongStream.range(from, from + count).forEach(line.pagedOut()::add);
        line.recovered(from + count - 1);
        buckets.changed(line);
        return line;
    }

    /** Loads the first message of each line, and lets it step aside. */
    private void begin(SharedLine... searched) {
        Load load = new Load(loads++);
        Stream.of(searched).forEach(line -> load.add(line, 1));
        stepAside(load);
    }

    private long[] next(int count) {
        Load load = new Load(loads++);
        search.addTo(load, count);
        stepAside(load);
        return load.positionsFrom(0);
    }

    private void stepAside(Load load) {
        long[] positions = load.positionsFrom(0);
        IntStream.range(0, load.size()).forEach(i -> load.lineAt(i).pagedOut().remove(positions[i]));
        search.loaded(load, load.size());
    }

    private static boolean isSearched(SharedLine line) {
        boolean was = line.setSearched(false);
        line.setSearched(was);
        return was;
    }

    @Test
    void eachLoadReadsTwiceAsMuchUpToItsLimitAndTheSearchEndsWithTheLine() {
        SharedLine line = line(0, 30);
        assertThat(search.isActive()).isFalse();

        begin(line);

        for (int expected : List.of(2, 4, 8, 10, 5)) {
            assertThat(search.isActive()).isTrue();
            assertThat(isSearched(line)).isTrue();
            assertThat(next(10)).hasSize(expected);
        }
        assertThat(search.isActive()).isFalse();
        assertThat(isSearched(line)).isFalse();
    }

    @Test
    void theOldestMessagesGoFirstAndNoLineIsForgotten() {
        SharedLine newer = line(100, 3);
        begin(newer, line(0, 3));

        assertThat(next(2)).containsExactly(1, 2);
        assertThat(isSearched(newer)).isTrue();
        assertThat(next(2)).containsExactly(101, 102);
        assertThat(search.isActive()).isFalse();
    }

    @Test
    void manyLinesShareALoadOneMessageEach() {
        begin(IntStream.range(0, 8).mapToObj(i -> line(100L * i, 10)).toArray(SharedLine[]::new));

        assertThat(next(4)).containsExactly(1, 101, 201, 301);
    }

    @Test
    void aLineWhoseLastMessageIsTheLastOfALoadLeavesTheSearch() {
        begin(line(0, 2), line(100, 2));

        assertThat(next(1)).containsExactly(1);
        assertThat(next(1)).containsExactly(101);
        assertThat(search.isActive()).isFalse();
    }

    @Test
    void aLineThatWasPurgedLeavesTheSearch() {
        SharedLine line = line(0, 10);
        begin(line);

        line.pagedOut().clear();

        assertThat(next(10)).isEmpty();
        assertThat(search.isActive()).isFalse();
        assertThat(isSearched(line)).isFalse();
    }

    @Test
    void aLineWithOnlyOneKeyIsNotSearched() {
        SharedLine line = line(0, 10);
        line.recovered(0);

        begin(line);

        assertThat(search.isActive()).isFalse();
    }
}
