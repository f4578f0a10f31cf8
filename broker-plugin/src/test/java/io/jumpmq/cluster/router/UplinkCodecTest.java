package io.jumpmq.cluster.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Load;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.StaleEpochException;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.heap.HeapLevel;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.gossip.Address;
import io.jumpmq.gossip.Member;
import io.jumpmq.testing.WireSamples;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LimitException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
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

    @Test
    void everyMessageHasTheReleasedEncodingAndDecodingErrors() throws IOException {
        NodeId id = NodeId.of(1, 2);
        Outcome committed = new Outcome.Committed(List.of(new Change.UserDeleted("u")));
        List<Command> commands = List.of(new Command.DeleteUser("u"));
        Member member = new Member(1, 2, 3, Member.State.ALIVE, new Address("h", 4), "r", "m");
        Load load = new Load(Set.of(), HeapLevel.NORMAL, Map.of("v", 1), Map.of("u", 2), Map.of("u", 3));
        MemberState node = new MemberState(
                new io.jumpmq.broker.cluster.Member(id, "n", "h", 3, "v"),
                MemberState.Role.LEADER,
                true,
                null,
                4,
                List.of("disk"));

        WireSamples samples = new WireSamples();
        Stream.concat(Stream.of(committed), failures())
                .forEach(one -> samples.add("outcome", one, UplinkCodec::writeOutcome, UplinkCodec::readOutcome));
        samples.add("commands", commands, UplinkCodec.COMMANDS::write, UplinkCodec.COMMANDS::read);
        samples.add("member", member, UplinkCodec.MEMBER::write, UplinkCodec.MEMBER::read);
        samples.add("loads", Map.of(id, load), UplinkCodec::writeLoads, UplinkCodec::readLoads);
        samples.add("node", node, UplinkCodec.NODE::write, UplinkCodec.NODE::read);
        samples.assertAsReleased("uplink.txt");
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aFailureOnTheNodeReachesTheRouterUnchanged(Outcome outcome) {
        ByteBuf wire = Unpooled.buffer();
        UplinkCodec.writeOutcome(wire, outcome);

        AmqpException failure = UplinkCodec.readOutcome(wire).failure();

        assertThat(failure)
                .hasSameClassAs(outcome.failure())
                .hasMessage(outcome.failure().getMessage());
        assertThat(failure.reply()).isEqualTo(outcome.failure().reply());
    }
}
