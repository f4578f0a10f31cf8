package io.jumpmq.cli.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.common.Json;
import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.management.http.JsonRecords;
import org.junit.jupiter.api.Test;

class OrderReportTest {
    private static String report(String messagesOfA, String retiring) throws Exception {
        return OrderReport.waits(
                JsonRecords.read(Json.MAPPER.readTree("""
                {"ordered": true, "ordered_timeout": 30000, "retirements": [{"queue": "%s"}], "waits": [
                  {"queues": ["b"], "waits_for": "d", "epoch": 5, "messages": 80, "chained": true},
                  {"queues": ["d"], "waits_for": "a", "epoch": 4, "messages": %s, "chained": false}]}
                """.formatted(retiring, messagesOfA)), RingOrder.class));
    }

    @Test
    void theRemediesThatKeepTheOrderNameTheHeadOfTheChainAndComeBeforeTheRelease() throws Exception {
        assertThat(report("100", "z"))
                .containsSubsequence(
                        "If a makes no progress",
                        "jumpmq ring drain --move",
                        "close its connection",
                        "jumpmq queues stuck",
                        "jumpmq ring release");
    }

    @Test
    void aRetiringQueueMayWaitForAConsumerOfAnotherQueue() throws Exception {
        assertThat(report("100", "a")).contains("any queue of the ring").doesNotContain("ring drain");
    }

    @Test
    void theRemediesAreLeftOutForAnUnreachableQueue() throws Exception {
        assertThat(report("null", "z")).contains("it is unreachable").doesNotContain("remedies");
    }
}
