package io.jumpmq.store.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.session.PingFormat;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.repair.RecordFormatter;
import io.jumpmq.value.MessageProperties;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** Pins the bytes of message records, because every later release must read them. */
class RecordsTest {
    /**
     * A record from before the format field existed: persistent, queue 258, position 3, body "m", exchange "ex", key
     * "key".
     */
    private static final String OLD = "02 01 0000000000000102 0000000000000003 7fffffffffffffff 00000002"
            + " 02 6578 03 6b6579 00000003 100002 6d";

    private static final MessageProperties PERSISTENT =
            new MessageProperties(null, null, null, 2, null, null, null, null, null, null, null, null, null, null);

    private static Message message(MessageFormat format) {
        return format.message("ex", "key".getBytes(UTF_8), PERSISTENT, "m".getBytes(UTF_8));
    }

    private static String written(Message message) {
        ByteBuffer out = ByteBuffer.allocate(200);
        Records.putMessageHead(out, 258, new Stored(3, message, Long.MAX_VALUE, 2, null), 2, "ex".getBytes(UTF_8));
        out.put(message.body());
        return HexFormat.of().formatHex(out.array(), 0, out.position());
    }

    private static ByteBuffer bytes(String hex) {
        return ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", "")));
    }

    @Test
    void anAmqp091MessageKeepsTheOriginalEncoding() {
        assertThat(written(message(BasicFormat.INSTANCE))).isEqualTo(OLD.replace(" ", ""));
    }

    @Test
    void aRecordInTheOriginalEncodingIsRead() {
        ByteBuffer old = bytes(OLD);
        assertThat(Records.format(old, 0)).isEqualTo(BasicFormat.INSTANCE.number());
        Message message = Records.message(old, BasicFormat.INSTANCE, null);
        assertThat(message.exchange()).isEqualTo("ex");
        assertThat(message.routingKeyText()).isEqualTo("key");
        assertThat(message.header().properties()).isEqualTo(PERSISTENT);
        assertThat(message.body()).asString(UTF_8).isEqualTo("m");
    }

    @Test
    void theFormatSharesTheFlagsByteWithThePersistentBit() {
        ByteBuffer other = bytes(written(message(PingFormat.INSTANCE)));
        assertThat(Records.format(other, 0)).isEqualTo(PingFormat.INSTANCE.number());
        assertThat(RecordFormatter.type(other, 0)).isEqualTo("message");
        assertThat(RecordFormatter.what(other, 0, other.limit(), queue -> "q"))
                .isEqualTo("q position 3 body 3 format " + PingFormat.INSTANCE.number());
        assertThat(Records.message(other, PingFormat.INSTANCE, null).payload())
                .asString(UTF_8)
                .isEqualTo("m");
    }

    @Test
    void aDumpShowsTheSizeOfARingHistoryEntry() {
        byte[] change = ChangeCodec.encode(new Change.RingNoted("/", "ring", 1, "ada", new byte[300]));
        byte[] record = ByteBuffer.allocate(1 + change.length)
                .put(Records.CHANGE)
                .put(change)
                .array();
        assertThat(RecordFormatter.what(ByteBuffer.wrap(record), 0, record.length, queue -> "q"))
                .contains("exchange=ring", "300 bytes")
                .doesNotContain("[B@");
    }
}
