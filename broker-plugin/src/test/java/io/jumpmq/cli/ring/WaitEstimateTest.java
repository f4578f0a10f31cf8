package io.jumpmq.cli.ring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Json;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WaitEstimateTest {
    /**
     * The queue {@code c} has the largest backlog, but the change only adds keys to it, so no other queue waits for it.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            600  | 50 | 0 | 1 | for about 12 s, until a has settled 600 messages.
            0    | 0  | 0 | 1 | for less than a second.
            600  | 0  | 0 | 1 | has settled nothing recently.
            600  | 0  | 0 | 0 | has settled nothing recently. If the wait times out, moved keys may be processed out of order.
            3    | 50 | 1 | 1 | a has settled 3 messages. That queue has 1 stuck key. If the wait times out
            null | 0  | 0 | 0 | That queue is down. If the wait times out
            """)
    void theEstimatedWaitIsThatOfTheSlowestQueueThatLosesKeys(
            String messages, int rate, int stuckKeys, int consumers, String expected) throws Exception {
        Ring<String> ring = new Ring<>(HashAlgorithm.JUMP);
        List.of("a", "b", "c").forEach(queue -> ring.bind(queue, 1));
        JsonNode status = Json.MAPPER.readTree("""
                {"ordered": true, "ordered_timeout": 30000, "destinations": [
                  {"destination": "a", "destination_type": "queue", "messages": %s, "settle_rate": %d, "stuck_keys": %d, "consumers": %d},
                  {"destination": "b", "destination_type": "queue", "messages": 900, "settle_rate": 1000},
                  {"destination": "c", "destination_type": "queue", "messages": 9000, "settle_rate": 1}]}
                """.formatted(messages, rate, stuckKeys, consumers));

        assertThat(new RingHealth(status, Map.of()).forecast(ring.bind("c", 2)).text(0))
                .contains(expected);
    }
}
