package io.jumpmq.transport;

import static io.jumpmq.transport.TakeoverLog.MAX_LINES;
import static io.jumpmq.transport.TakeoverLog.PERIOD_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TakeoverLogTest {
    private final List<String> lines = new ArrayList<>();
    private final TakeoverLog log = new TakeoverLog(lines::add);

    @Test
    void aFloodEndsInOneNoticeUntilTheMinuteIsOver() {
        log.log("line", 0);
        for (int i = 0; i < 2 * MAX_LINES; i++) {
            log.log("line", 15_000);
        }
        log.log("omitted", PERIOD_MILLIS - 1);
        log.log("later", PERIOD_MILLIS);

        assertThat(lines).hasSize(MAX_LINES + 2).endsWith("later");
        assertThat(lines.subList(0, MAX_LINES)).containsOnly("line");
        assertThat(lines.get(MAX_LINES)).endsWith("The log omits the changes of the next 45 s");
    }
}
