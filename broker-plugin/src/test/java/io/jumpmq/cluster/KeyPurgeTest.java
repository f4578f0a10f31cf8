package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyPage;
import io.jumpmq.broker.queue.port.KeyRange;
import io.jumpmq.broker.queue.port.QueueReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator purges a key whose backlog takes several pages, while a consumer runs. */
class KeyPurgeTest extends SimulatedRing {
    private static final int MESSAGES = 2_500;

    private KeyPage purge(KeyRange range) {
        QueueRecord queue = node.vhost().queue("a");
        KeyOperations keys = node.broker().queues().localQueue(queue.id()).keys();
        Loop loop = node.loops().get(0);
        List<QueueReply<KeyPage>> replies = new ArrayList<>();
        loop.run(() -> keys.purge(loop, range, replies::add));
        run(100);
        return replies.get(0).orThrow(queue);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noMessageOfAFailingKeyIsDeliveredBetweenPagesOrReturnsAfterACrash(boolean pagesOut) throws IOException {
        start(Map.of("x-elastic", true, "x-delayed-retry-type", "all", "x-delayed-retry-min", 3_600_000));
        RingClient consumer = consume("a");
        consumer.requeue();
        for (int i = 1; i < MESSAGES; i++) {
            publisher.publish("key", "later");
        }
        run(100);
        if (pagesOut) {
            node.pageOut();
        }

        KeyRange range = new KeyRange("key".getBytes(UTF_8), message -> false, 0, Long.MAX_VALUE);
        List<Integer> purged = new ArrayList<>();
        while (range.from() < range.before()) {
            KeyPage page = purge(range);
            purged.add(page.ready());
            range = range.after(page);
            assertThat(consumer.held()).isEmpty();
        }
        assertThat(purged).hasSizeGreaterThan(1);
        assertThat(purged.stream().mapToInt(Integer::intValue).sum()).isEqualTo(MESSAGES);

        publish("new");
        assertThat(consumer.held()).containsExactly("new");
        crash();
        run(100);
        assertThat(node.vhost().queue("a").port().figures().ready()).isOne();
    }
}
