package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stats.Obstacle;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tenants take turns at gets, and each gives the oldest message that the rule lets leave. */
class GetOwnerTest {
    private final LinesUnderTest test = new LinesUnderTest();
    private final GetOwner gets = test.buckets.gets();

    private String serveNext(Function<MessageLine, Obstacle> rule) {
        TenantBacklog tenant = gets.next(rule).shared().tenant();
        gets.served(tenant);
        return tenant.name();
    }

    @Test
    void tenantsWithMessagesAlternate() {
        test.publish("a", 0, 0);
        test.publish("b", 0, 0);
        test.take(test.publish("c", 0, 0));

        assertThat(Stream.generate(() -> serveNext(line -> Obstacle.NONE)).limit(4))
                .containsExactly("a", "b", "a", "b");
    }

    @Test
    void aTenantThatWasHeldBackReturnsWhenItsRestraintChanges() {
        test.publish("a", 0, 0);
        test.publish("b", 0, 0);
        Function<MessageLine, Obstacle> holdsA =
                line -> line.shared().tenant().name().equals("a") ? Obstacle.TENANT : Obstacle.NONE;
        assertThat(Stream.generate(() -> serveNext(holdsA)).limit(5)).containsOnly("b");
        assertThat(serveNext(line -> Obstacle.NONE)).isEqualTo("b");

        test.tenant("a").setBackOff(null);

        assertThat(Stream.generate(() -> serveNext(line -> Obstacle.NONE)).limit(4))
                .containsExactlyInAnyOrder("a", "b", "a", "b");
    }

    @Test
    void aGetTakesTheOldestLineThatItMay() {
        List<SharedLine> lines = IntStream.of(2, 0, 1)
                .mapToObj(bucket -> test.lineOf(test.publish("a", bucket, 0)))
                .toList();

        assertThat(gets.next(line -> line == lines.get(0) ? Obstacle.ORDER : Obstacle.NONE))
                .isSameAs(lines.get(1));
        assertThat(gets.next(line -> Obstacle.ORDER)).isNull();
    }

    @ParameterizedTest
    @EnumSource(names = {"TENANT", "GATE", "QUEUE"})
    void anObstacleToAllOfATenantsMessagesIsAskedForOnce(Obstacle obstacle) {
        IntStream.range(0, 5).forEach(bucket -> test.publish("a", bucket, 0));
        List<MessageLine> asked = new ArrayList<>();

        assertThat(gets.next(line -> asked.add(line) ? obstacle : Obstacle.NONE))
                .isNull();
        assertThat(asked).hasSize(1);
    }
}
