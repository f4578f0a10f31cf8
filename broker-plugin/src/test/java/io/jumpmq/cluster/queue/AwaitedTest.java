package io.jumpmq.cluster.queue;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the byte that tells a queue's leader roughly how many confirms a publisher is waiting for. */
class AwaitedTest {
    @ParameterizedTest
    @CsvSource({"0, 1, 0", "1, 2, 1", "3, 3, 2", "1000, 11, 512", "2147483647, 32, 1073741824"})
    void theNumberOfUnconfirmedMessagesIsRoundedToAPowerOfTwo(int unconfirmed, int sent, int read) {
        assertThat(Awaited.of(unconfirmed)).isEqualTo(sent);
        assertThat(Awaited.unconfirmed(sent)).isEqualTo(read);
    }
}
