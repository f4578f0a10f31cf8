package io.jumpmq.management.review;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.CatalogUnderTest;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.management.node.StuckQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StuckLogTest {
    @Test
    void stuckKeysAreLoggedAfterAMinuteAndThenOnceAnHour() {
        QueueRecord queue = new CatalogUnderTest().queue("orders", Map.of());
        List<String> lines = new ArrayList<>();
        StuckLog log = new StuckLog(lines::add);

        for (long now = 0; now < 7_200_000; now += 2_000) {
            log.report(
                    Stream.of(new StuckQueue(
                            queue, new StuckFigures(3, 0, false, null, 0, false, 0, 0, 0, 0, 0, 0), now, false)),
                    now);
        }

        assertThat(lines).hasSize(2);
        assertThat(lines.get(0)).contains("'orders'", "has stuck keys: 3, the oldest for 60 s", "jumpmq queues stuck");
        assertThat(lines.get(1)).contains("for 3660 s");
    }
}
