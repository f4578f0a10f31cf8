package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.port.PublishOutcome.ACCEPTED;
import static io.jumpmq.broker.queue.port.PublishOutcome.REFUSED;
import static io.jumpmq.broker.queue.port.PublishOutcome.UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.LeaderUnderTest.Client;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.QueueReply;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a leader enqueues a publish at most once, however often its origin resends it. */
class ResentPublishesTest {
    private static final Map<String, Object> TWO_AT_MOST = Map.of("x-max-length", 2, "x-overflow", "reject-publish");

    @Test
    void aNewLeaderEnqueuesOnlyPublishesNumberedAboveTheOriginsLastStamp() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.here.resendFrom = test.leader().nextPosition();
        test.here.publish(1, 2, 3);
        test.ask((Receiver<QueueReply<Fetched>> answer) -> test.leader().get(test.loop(), true, answer));
        test.failOver();
        test.here.resume();
        test.withholdSafety(true);

        test.here.resend(1, 2, 3, 4);
        assertThat(test.here.outcomes).as("answers before the log is safe").isEmpty();
        test.withholdSafety(false);

        assertThat(test.here.outcomes.values()).containsExactly(ACCEPTED, ACCEPTED, ACCEPTED, ACCEPTED);
        assertThat(test.drain()).containsExactly("m2*", "m3*", "m4*");
    }

    @ParameterizedTest(name = "new leader: {0}")
    @ValueSource(booleans = {false, true})
    void aRefusedPublishIsNeverConfirmed(boolean hasNewLeader) throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(TWO_AT_MOST);
        test.here.resendFrom = test.leader().nextPosition();
        test.here.publish(1, 2, 3);
        test.ask((Receiver<QueueReply<Fetched>> answer) -> test.leader().get(test.loop(), true, answer));
        test.here.publish(4);
        if (hasNewLeader) {
            test.failOver();
        }
        test.here.resume();

        test.here.resend(2, 3, 4);

        assertThat(test.here.outcomes).isEqualTo(Map.of(1L, ACCEPTED, 2L, ACCEPTED, 3L, REFUSED, 4L, ACCEPTED));
        assertThat(test.leader().figures().ready()).isEqualTo(2);
    }

    @Test
    void aPublishWhoseMessageIsUnreadableIsNotConfirmed() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.here.resendFrom = test.leader().nextPosition();
        test.here.publish(1, 2, 3);
        test.leaders.damaged.add(test.here.resendFrom + 1);
        test.failOver();
        test.here.resume();

        test.here.resend(1, 2, 3);

        assertThat(test.here.outcomes.values()).containsExactly(ACCEPTED, REFUSED, ACCEPTED);
    }

    @Test
    void theSameLeaderRecognizesAResendOfAConsumedMessage() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        test.here.resendFrom = test.leader().nextPosition();
        test.here.publish(1);
        test.drain();
        test.here.resume();

        test.here.resend(1);

        assertThat(test.here.outcomes.values()).containsExactly(ACCEPTED);
        assertThat(test.drain()).isEmpty();
    }

    @Test
    void aResendIsRecognizedAfterTwoFailoversAndAmongOtherOriginsMessages() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client other = test.connect(2);
        other.resendFrom = test.leader().nextPosition();
        other.publish(1);
        for (int i = 1; i <= 4; i++) {
            test.here.send(i, false, Letter.of("x".repeat(600_000)));
        }
        failOver(test, other);
        other.resend(1, 2);
        failOver(test, other);

        other.resend(1, 2, 3);

        assertThat(test.drain()).filteredOn(body -> body.startsWith("m")).containsExactly("m1*", "m2*", "m3*");
    }

    private static void failOver(LeaderUnderTest test, Client other) {
        test.failOver();
        test.here.resume();
        other.resume();
    }

    @Test
    void anOriginMustResumeFirstAndAgainAfterItsLoopHasRestarted() throws IOException {
        LeaderUnderTest test = LeaderUnderTest.quorum(Map.of());
        Client restarted = test.new Client(new Origin(9, test.here.origin.node(), 0, 1));
        restarted.publish(1);
        restarted.resume();
        restarted.publish(2);
        test.here.publish(3);

        assertThat(restarted.outcomes.values()).containsExactly(UNREACHABLE, ACCEPTED);
        assertThat(test.here.outcomes.values()).containsExactly(UNREACHABLE);
        assertThat(test.drain()).containsExactly("m2");
    }
}
