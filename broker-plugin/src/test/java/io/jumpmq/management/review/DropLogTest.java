package io.jumpmq.management.review;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DropLogTest {
    private final DropCounters drops = new DropCounters();
    private final List<String> lines = new ArrayList<>();
    private final DropLog log = new DropLog(drops, (level, line) -> lines.add(level + " " + line));

    @Test
    void theFirstDropIsLoggedAtOnceAndTheRestOncePerInterval() {
        drops.count(DropReason.DEAD_LETTER_UNREACHABLE, "queue 'a'", 1);
        log.report(0);
        drops.count(DropReason.DEAD_LETTER_UNREACHABLE, "queue 'c'", 400);
        drops.count(DropReason.DEAD_LETTER_UNREACHABLE, "queue 'b'", 99);
        log.report(9_999);
        assertThat(lines).hasSize(1);
        log.report(10_000);
        log.report(60_000);
        String cause = " (dead_letter_unreachable): the dead-letter queue's node was unreachable. Seen at ";
        assertThat(lines)
                .containsExactly(
                        "WARN Dropped 1 message" + cause + "queue 'a'",
                        "WARN Dropped 499 messages" + cause + "queue 'b'; queue 'c'");
    }

    @Test
    void aShutdownLogsTheDropsThatWereNotLoggedYet() {
        drops.count(DropReason.EXPIRED, "queue 'a'", 1);
        log.report(0);
        IntStream.range(0, 100).forEach(queue -> drops.count(DropReason.EXPIRED, queue, 1));
        log.flush();
        assertThat(lines.get(1))
                .startsWith("INFO Dropped 100 messages (expired)")
                .endsWith("Seen at 0; 1; 2; 3; 4");
    }
}
