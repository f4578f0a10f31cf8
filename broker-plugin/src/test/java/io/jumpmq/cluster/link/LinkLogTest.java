package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

class LinkLogTest {
    private final LinkException refused = new LinkException(Refusal.WRONG_SECRET, "wrong secret");

    private final LinkLog log = new LinkLog();

    @Test
    void aSocketFailureHasAReasonEvenWithoutAMessage() {
        assertThat(NettyLinks.reasonOf(new ClosedChannelException())).isEqualTo("connection closed");
        assertThat(NettyLinks.reasonOf(new EOFException())).isEqualTo("java.io.EOFException");
        assertThat(NettyLinks.reasonOf(new IOException("Broken pipe"))).isEqualTo("Broken pipe");
    }

    @Test
    void aLastingProblemIsLoggedOnceInTenMinutes() {
        int told = 0;
        for (int second = 0; second < 3_600; second++) {
            told += log.isNews("n2", refused, second * 1_000L) ? 1 : 0;
        }
        assertThat(told).isEqualTo(6);
    }

    @Test
    void aDifferentOrRecurringProblemIsLoggedAtOnce() {
        assertThat(log.isNews("n2", refused, 0)).isTrue();
        assertThat(log.isNews("n3", refused, 0)).isTrue();
        assertThat(log.isNews("n2", new LinkException(Refusal.CLONE, "a copy"), 0))
                .isTrue();
        assertThat(log.isNews("n2", refused, 1)).isFalse();
        log.well("n2");
        assertThat(log.isNews("n2", refused, 2)).isTrue();
        assertThat(log.isNews("n3", refused, 2)).isFalse();
    }

    @Test
    void malformedInputIsLoggedOnceWhateverItContains() {
        assertThat(log.isNews("10.0.0.9", new LinkException(Refusal.BAD_FRAME, "type 77"), 0))
                .isTrue();
        assertThat(log.isNews("10.0.0.9", new LinkException(Refusal.BAD_FRAME, "type 78"), 0))
                .isFalse();
    }
}
