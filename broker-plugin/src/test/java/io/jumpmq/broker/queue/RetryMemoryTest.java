package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static io.jumpmq.broker.queue.ScriptedQueue.plain;
import static io.jumpmq.broker.queue.ScriptedQueue.withTenants;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.retry.Retries;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The memory that a queue reports for its failing keys, suspects and failing tenants, and that it gives it back. */
class RetryMemoryTest {
    private static final String[] KEYS = names("a/k", 4);

    private static long footprint(ScriptedQueue test) {
        return test.queue.statistics().footprint();
    }

    /** The memory that a queue takes for four redelivered messages beyond what it took at their first delivery. */
    private static long growthAfter(Settlement how, Rules rules) {
        ScriptedQueue test = new ScriptedQueue(rules);
        test.consume("c", 0);
        test.publish(KEYS);
        long before = footprint(test);
        Stream.of(KEYS).forEach(name -> test.settle(how, name));
        test.pass(2_000);
        long growth = footprint(test) - before;

        test.ack(KEYS);
        test.publish(KEYS);
        assertThat(footprint(test)).as("after all have succeeded").isEqualTo(before);
        return growth;
    }

    @Test
    void aFailingKeyTakesMoreInAnElasticQueueAndMoreStillWithItsTenant() {
        long plain = growthAfter(Settlement.REQUEUE, plain());
        long elastic = growthAfter(Settlement.REQUEUE, elastic());

        assertThat(plain).isGreaterThan(4L * Retries.KEY_BYTES).isLessThan(elastic);
        assertThat(growthAfter(Settlement.REQUEUE, withTenants(Map.of()))).isGreaterThan(elastic + 500);
    }

    @Test
    void aMessageThatWasAtADepartureTakesMemoryUntilItIsSettled() {
        assertThat(growthAfter(Settlement.DEPARTURE, plain())).isGreaterThan(4 * 50);
    }
}
