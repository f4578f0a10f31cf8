package io.jumpmq.cluster.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The fields that elastic queues add survive a round trip, and the records of other queues keep the encoding that
 * earlier releases read.
 */
class ElasticCodecsTest {
    private static final Message MESSAGE =
            BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[1]);

    private final ByteBuf wire = Unpooled.buffer();

    @Test
    void aPlainSubscriptionAndDeliveryKeepTheirEncoding() {
        ResumptionCodec.write(wire, new Subscription("t", true, false, 7, true, 3));
        assertThat(ByteBufUtil.hexDump(wire)).isEqualTo("0000000174" + "01" + "00" + "00000007" + "01" + "00000003");

        DeliveryCodec.write(wire.clear(), new Delivery(MESSAGE, 9, 1, 2, 3), new MessageWriter());
        ByteBuf message = Unpooled.buffer();
        new MessageWriter().write(message, MESSAGE);
        assertThat(ByteBufUtil.hexDump(wire))
                .isEqualTo("0000000000000009" + "02" + "00000003" + ByteBufUtil.hexDump(message));
    }

    @Test
    void memberOptionsSurviveARoundTrip() {
        for (MemberOptions member : List.of(new MemberOptions("pöd-0", 10_000, 0), new MemberOptions(null, 1, -5))) {
            Subscription terms = new Subscription("t", member.id() == null, false, 7, true, 3, member);
            ResumptionCodec.write(wire, terms);
            assertThat(ResumptionCodec.readTerms(wire)).isEqualTo(terms);
            assertThat(wire.isReadable()).isFalse();
        }
    }

    @Test
    void aConcurrencyDoesNotChangeTheEncodingOfASubscription() {
        MemberOptions member = new MemberOptions("pod-0", 2, 5);
        ByteBuf released = Unpooled.buffer();
        ResumptionCodec.write(released, new Subscription("t", false, false, 7, true, 3, member));

        ResumptionCodec.write(wire, new Subscription("t", false, false, 7, true, 3, member.withConcurrency(8)));

        assertThat(ByteBufUtil.hexDump(wire)).isEqualTo(ByteBufUtil.hexDump(released));
    }

    @ParameterizedTest
    @ValueSource(ints = {Delivery.NO_BUCKET, 0, 65_535})
    void aDeliveryKeepsItsBucket(int bucket) {
        DeliveryCodec.write(wire, new Delivery(MESSAGE, 9, 1, 2, 3, bucket), new MessageWriter());

        Delivery read = DeliveryCodec.read(wire, 4, new MessageReader(List.of(BasicFormat.INSTANCE)));

        assertThat(read).isEqualTo(new Delivery(read.message(), 9, 4, 2, 3, bucket));
        assertThat(wire.isReadable()).isFalse();
    }

    @Test
    void aResumedDeliveryKeepsItsBucketOnlyFlagWhateverItsAttemptNumber() {
        ResumptionCodec.write(wire, new Resumed(1, 2, List.of(), List.of(7, Resumed.GONE, -2, Resumed.REFUSED)));

        Resumed read = ResumptionCodec.readResumed(wire, List.of(), 4, new AtomicInteger(-100)::incrementAndGet);

        assertThat(read.attempts()).containsExactly(-99, Resumed.GONE, -98, Resumed.REFUSED);
        assertThat(read.bucketOnly()).containsExactly(2);
    }
}
