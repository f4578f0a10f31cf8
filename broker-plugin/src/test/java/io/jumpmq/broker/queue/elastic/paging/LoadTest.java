package io.jumpmq.broker.queue.elastic.paging;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.KeyLine;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The positions that a load takes from a line and from the lines of its keys. */
class LoadTest {
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);

    private final Buckets buckets = new Buckets(
            new ElasticSettings(1, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of()),
            Capacities.DEFAULT,
            () -> true,
            (line, entry) -> line.pagedOut().add(entry.position()));
    private final TenantBacklog tenant = buckets.newTenant("", true);
    private final SharedLine shared = buckets.table().open(tenant, buckets.get(0));
    private final Load load = new Load(1);

    private void onDisk(MessageLine line, long from, int count) {
        LongStream.range(from, from + count).forEach(line.pagedOut()::add);
        buckets.changed(line);
    }

    private BucketEntry entry(long position) {
        return new BucketEntry(MESSAGE, position, QueueEntry.NEVER, null, 0, position, tenant);
    }

    /** The line of a key that is not parked, with these positions on disk. */
    private KeyLine keyLine(long from, int count) {
        buckets.park(from, true);
        buckets.resident().insert(shared, entry(from));
        buckets.changed(shared);
        buckets.unpark(from);
        KeyLine line = shared.lineOf(from);
        onDisk(line, from + 1, count - 1);
        return line;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 64, 65, 300})
    void aLoadTakesTheFirstMessagesOfEachLineOnce(int depth) {
        KeyLine key = keyLine(0, 400);
        onDisk(shared, 1_000, 400);

        load.add(key, 60);
        load.add(shared, depth);
        load.add(shared, depth);

        assertThat(load.lines()).containsExactly(key, shared);
        assertThat(load.positionsFrom(60))
                .isEqualTo(LongStream.range(1_000, 1_000 + depth).toArray());
    }

    @Test
    void aLoadTakesNothingAboveItsLastPosition() {
        onDisk(shared, 10, 10);

        assertThat(load.addParts(shared, 5, 9)).isZero();
        assertThat(load.addParts(shared, 5, 10)).isOne();
        assertThat(new Load(2).addParts(shared, 5, 12)).isEqualTo(3);
    }

    @Test
    void aLineWhoseFirstMessageIsInMemoryIsNotLoaded() {
        buckets.resident().insert(shared, entry(0));
        onDisk(shared, 10, 10);

        load.addParts(shared, 5);

        assertThat(load.size()).isZero();
    }

    @Test
    void thePartsOfALineGetEqualNumbersAsFarAsTheyHaveMessages() {
        KeyLine first = keyLine(0, 20);
        keyLine(100, 1);
        KeyLine earlier = keyLine(200, 2);
        onDisk(shared, 300, 20);
        load.add(earlier, 2);

        assertThat(load.addParts(first, 9, PositionList.NONE)).isEqualTo(9);

        assertThat(load.positionsFrom(2)).containsExactlyInAnyOrder(0, 1, 2, 3, 100, 300, 301, 302, 303);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void thePartWhoseTurnItIsGetsAMessageAlthoughTheLoadIsSmall(int depth) {
        keyLine(0, 5);
        keyLine(100, 5);
        KeyLine next = keyLine(200, 1);
        onDisk(shared, 300, 5);

        load.addParts(next, depth);

        assertThat(load.positionsFrom(0)).hasSize(depth).contains(200);
    }
}
