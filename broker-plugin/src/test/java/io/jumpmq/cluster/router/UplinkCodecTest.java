package io.jumpmq.cluster.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.CatalogLog.Outcome;
import io.jumpmq.broker.catalog.StaleEpochException;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LimitException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class UplinkCodecTest {
    static Stream<Outcome> failures() {
        return Stream.of(
                new Outcome.Refused(2, new AmqpException(ReplyCode.NOT_FOUND, "no queue")),
                new Outcome.Refused(0, new LimitException(ReplyCode.PRECONDITION_FAILED, "too many queues")),
                new Outcome.Refused(0, new StaleEpochException("another epoch")),
                new Outcome.NoQuorum("no leader"),
                new Outcome.Unknown("timed out"));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aRouterGetsTheFailureThatTheNodeHad(Outcome outcome) {
        ByteBuf wire = Unpooled.buffer();
        UplinkCodec.writeOutcome(wire, outcome);

        AmqpException failure = UplinkCodec.readOutcome(wire).failure();

        assertThat(failure)
                .hasSameClassAs(outcome.failure())
                .hasMessage(outcome.failure().getMessage());
        assertThat(failure.reply()).isEqualTo(outcome.failure().reply());
    }
}
