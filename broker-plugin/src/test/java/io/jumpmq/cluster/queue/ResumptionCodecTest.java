package io.jumpmq.cluster.queue;

import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.cluster.queue.ResumptionCodec.Received;
import io.jumpmq.cluster.queue.ResumptionCodec.ReceivedConsumer;
import io.jumpmq.testing.WireSamples;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResumptionCodecTest {
    @Test
    void aResumptionAndItsAnswerHaveTheReleasedEncodingAndDecodingErrors() throws IOException {
        NodeId peer = NodeId.of(1, 2);
        Subscription terms = new Subscription("t", true, false, 7, true, 3, new MemberOptions("m", 4, 5));
        Received resumption = new Received(
                new Origin(6, peer, 1, 2),
                8,
                true,
                9,
                List.of(new ReceivedConsumer(10, terms, 11, 12, 13)),
                List.of(new Resumption.Claim(14, 15, 0, 16)));
        Resumed answer = new Resumed(1, 2, List.of(3L, 0L), List.of(7, Resumed.GONE, -2, Resumed.REFUSED));

        WireSamples samples = new WireSamples();
        samples.add("resumption", resumption, ResumptionCodecTest::write, in -> ResumptionCodec.read(in, peer));
        samples.add(
                "resumed",
                answer,
                ResumptionCodec::write,
                in -> ResumptionCodec.readResumed(in, List.of(3L, 4L), 4, () -> 7));
        samples.assertAsReleased("resumption.txt");
    }

    @SuppressWarnings("NullAway") // The null subscriber is harmless, because the codec does not write it.
    private static void write(ByteBuf out, Received sample) {
        List<Resumption.Consumer> consumers = sample.consumers().stream()
                .map(one -> new Resumption.Consumer(
                        one.terms(), null, one.servedEpoch(), one.subscribedMillis(), one.replaces()))
                .toList();
        Resumption resumption = new Resumption(
                sample.origin(),
                new BitSet(),
                sample.resendFrom(),
                consumers,
                sample.claims(),
                Resumption.Replaced.NOTHING);
        List<Long> numbers =
                sample.consumers().stream().map(ReceivedConsumer::number).toList();
        ResumptionCodec.write(out, resumption, sample.lane(), sample.outlivesLane(), numbers);
    }
}
