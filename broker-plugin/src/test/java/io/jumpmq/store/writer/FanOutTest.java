package io.jumpmq.store.writer;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import io.jumpmq.testing.ExpectedLog;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link FanOutStory}. */
@ExpectedLog(ExpectedLog.QUARANTINE)
class FanOutTest {
    @Test
    @Tag("story")
    void eachQueueKeepsItsPartOfAFanOutForOneSeed() {
        Seeds.one().run(FanOutStory::new);
    }

    @Test
    @Tag("slow")
    void eachQueueKeepsItsPartOfAFanOut() {
        Seeds.from(1, 100)
                .run(
                        FanOutStory::new,
                        counts -> assertThat(List.of(
                                        "steps during an alarm",
                                        "restarts during an alarm",
                                        "damaged records of one queue",
                                        "damaged shared contents",
                                        "repairs",
                                        "backups"))
                                .allMatch(event -> counts.of(event) > 0));
    }
}
