package io.jumpmq.broker.queue.elastic.turns;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.RoundRobin;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which member is served next while the queue limits its unsettled deliveries. */
class AwakeOwnersTest {
    private final Turns turns = new Turns();
    private final AwakeOwners awake = turns.awake();

    private Owner wake(int deliveries) {
        Owner member = new Owner(turns) {
            @Override
            protected int buffered() {
                return deliveries;
            }
        };
        awake.wake(member);
        return member;
    }

    @Test
    void theLeastBusyMemberThatHasWaitedLongestGoesFirst() {
        Owner busy = wake(2);
        Owner earlier = wake(1);
        wake(1);

        assertThat(awake.next(true)).isSameAs(earlier);
        awake.served(earlier, true);

        assertThat(awake.next(false)).isSameAs(busy);
    }

    @Test
    void onlyTheFirstMembersAreCompared() {
        Owner first = wake(1);
        IntStream.range(1, RoundRobin.MAX_COMPARED).forEach(unused -> wake(1));
        wake(0);

        assertThat(awake.next(true)).isSameAs(first);
    }
}
