package io.jumpmq.broker.queue.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import org.junit.jupiter.api.Test;

/** Tests how an elastic queue keeps track of the separate line in which a parked key's messages wait. */
class BucketsTest {
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);

    private final Buckets buckets = new Buckets(
            ElasticSettings.DEFAULT, new ParkedKeys(new MessageKeys(ElasticSettings.DEFAULT), (line, entry) -> {}));

    @Test
    void anUnparkedKeysEmptyLineIsNoLongerTrackedAsInMemory() {
        KeyLine waiting = parkWithMessage(0);
        for (long key = 1; key <= 100; key++) {
            KeyLine line = parkWithMessage(key);
            buckets.unpark(key);
            removeMessage(line);
        }

        assertThat(buckets.takeResident()).containsExactly(waiting);
    }

    @Test
    void aParkedKeysLineThatIsEmptiedAndRefilledCanBePagedOut() {
        KeyLine line = parkWithMessage(0);
        removeMessage(line);
        addMessage(line);

        assertThat(buckets.takeResident()).containsExactly(line);
    }

    private KeyLine parkWithMessage(long key) {
        buckets.park(key);
        KeyLine line = buckets.lineOfKey(key).lineOf(key);
        addMessage(line);
        return line;
    }

    private void addMessage(KeyLine line) {
        buckets.insert(line, new BucketEntry(MESSAGE, line.hash, Long.MAX_VALUE, null, line.bucket.number));
        buckets.changed(line);
    }

    private void removeMessage(KeyLine line) {
        line.remove(line.headPosition());
        buckets.changed(line);
    }
}
