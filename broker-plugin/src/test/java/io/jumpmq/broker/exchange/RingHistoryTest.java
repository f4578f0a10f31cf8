package io.jumpmq.broker.exchange;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingState;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests a ring's history of changes, which describes each change by comparing the ring's states before and after it.
 */
class RingHistoryTest {
    private static RingState<RingMember> state(long epoch) {
        return RingState.of(HashAlgorithm.JUMP, epoch, List.of());
    }

    /** Equal only to itself, as the catalog's queues are. */
    private static final class Queue implements Destination {
        @Override
        public String name() {
            return "q";
        }

        @Override
        public boolean isQueue() {
            return true;
        }
    }

    @Test
    void theHistoryNamesADeletedQueueWithoutKeepingItInTheHeap() {
        ConsistentHashRouter router = new ConsistentHashRouter(HashAlgorithm.JUMP, 0, null, null);
        Destination unbound = new Queue();
        bindAndUnbind(router, unbound);
        WeakReference<Destination> deleted = bindAndUnbind(router, new Queue());

        System.gc();

        assertThat(deleted.get()).isNull();
        assertThat(router.history())
                .flatExtracting(entry -> entry.change().before().weights().keySet())
                .extracting(RingMember::destination)
                .containsExactly(new Gone(true, "q"), unbound);
    }

    private static WeakReference<Destination> bindAndUnbind(ConsistentHashRouter router, Destination queue) {
        for (int weight : new int[] {3, 0}) {
            router.note(1, "ann");
            router.setWeights(Map.of(queue, weight));
        }
        return new WeakReference<>(queue);
    }

    @Test
    void aChangeIsCachedSoThatItsMovementIsComputedOnce() {
        RingHistory history = new RingHistory();
        history.add(new RingHistory.Note(1, "ann", state(1)));
        history.add(new RingHistory.Note(2, "bob", state(2)));
        RingState<RingMember> now = state(3);
        List<RingHistory.Entry> entries = history.entries(now);
        assertThat(entries).extracting(RingHistory.Entry::user).containsExactly("bob", "ann");
        assertThat(history.entries(now).get(0).change()).isSameAs(entries.get(0).change());
        assertThat(history.entries(now).get(1).change().movement())
                .isSameAs(entries.get(1).change().movement());

        history.add(new RingHistory.Note(3, "cid", now));
        assertThat(history.entries(now)).as("a change that is about to be made").hasSize(2);
        List<RingHistory.Entry> later = history.entries(state(4));
        assertThat(later).extracting(entry -> entry.change().after().epoch()).containsExactly(4L, 3L, 2L);
        assertThat(later.get(1).change()).isSameAs(entries.get(0).change());
    }
}
