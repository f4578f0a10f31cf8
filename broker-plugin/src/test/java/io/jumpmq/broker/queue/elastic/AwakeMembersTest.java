package io.jumpmq.broker.queue.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.RecordingChannel;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.consumer.RoundRobin;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which member is served next while the queue limits its unsettled deliveries. */
class AwakeMembersTest {
    private final AwakeMembers awake = new AwakeMembers();

    private ElasticMember wake(int unsettled) {
        ElasticMember member = new ElasticMember("m", new BucketInts(16));
        QueueConsumer consumer = new QueueConsumer(new RecordingChannel(), "c", false, false, 0, false, 0);
        IntStream.range(0, unsettled).forEach(unused -> consumer.occupySlot());
        member.active = consumer;
        awake.wake(member);
        return member;
    }

    @Test
    void theLeastBusyMemberThatHasWaitedLongestGoesFirst() {
        ElasticMember busy = wake(2);
        ElasticMember earlier = wake(1);
        wake(1);

        assertThat(awake.leastBusy()).isSameAs(earlier);
        awake.served();

        assertThat(awake.next()).isSameAs(busy);
    }

    @Test
    void onlyTheFirstMembersAreCompared() {
        ElasticMember first = wake(1);
        IntStream.range(1, RoundRobin.MAX_COMPARED).forEach(unused -> wake(1));
        wake(0);

        assertThat(awake.leastBusy()).isSameAs(first);
    }
}
