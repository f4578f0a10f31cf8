package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.RecordingChannel;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Subscription;
import org.junit.jupiter.api.Test;

/** Which consumer may get a bucket's next message. */
class BucketTest {
    private final Bucket line = new Bucket(0);
    private final QueueConsumer one = consumer("one");
    private final QueueConsumer other = consumer("other");

    private static QueueConsumer consumer(String tag) {
        return new QueueConsumer(new RecordingChannel(), new Subscription(tag, false, false, 0, false, 0));
    }

    @Test
    void aBucketOpensToOtherConsumersWhenItsHolderSettlesItsLastDelivery() {
        line.hold(one, 1);
        line.release(line.hold(one, 2));
        assertThat(line.isOpenTo(other, 3, 9)).isFalse();

        line.release(true);
        assertThat(line.isOpenTo(other, 3, 9)).isTrue();
        assertThat(line.hold(other, 3)).isTrue();
    }

    @Test
    void theHolderGetsOnlyMessagesAfterItsUnsettledOnesUpToTheBucketPrefetch() {
        line.hold(one, 1);
        line.release(line.hold(one, 2));

        assertThat(line.isOpenTo(one, 3, 2)).isTrue();
        assertThat(line.isOpenTo(one, 3, 1)).isFalse();
        assertThat(line.isOpenTo(one, 2, 2)).isFalse();
    }

    @Test
    void aDeliveryHeldByASecondConsumerClosesTheBucketEvenToItsHolder() {
        line.hold(one, 1);
        boolean isWithHolder = line.hold(other, 2);
        assertThat(line.isOpenTo(one, 3, 9)).isFalse();
        assertThat(line.unsettled()).isEqualTo(2);

        line.release(isWithHolder);
        assertThat(line.isOpenTo(one, 3, 9)).isTrue();
    }
}
