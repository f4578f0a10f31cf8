package io.jumpmq.store.repair;

import static io.jumpmq.store.format.Records.payload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.DeliveryState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** What {@code store dump} prints for each kind of record. */
class RecordFormatterTest {
    /** The payload's offset in its buffer. The bytes before it are ones, so that a read at a wrong offset shows. */
    private static final int AT = 40;

    private static final int ANNOTATED = 1 << 29;
    private static final byte[] THREE_BYTES = {1, 2, 3};
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), THREE_BYTES);
    private static final Change CHANGE = new Change.QueueDeleted("/", "q");

    private static byte[] bytes(Consumer<ByteBuffer> content) {
        ByteBuffer out = ByteBuffer.allocate(256);
        content.accept(out);
        return Arrays.copyOf(out.array(), out.position());
    }

    private static byte[] message(Stored stored, int state) {
        return bytes(out -> {
            Records.putMessageHead(out, 4, stored, state, new byte[0]);
            out.put(stored.message().body());
        });
    }

    private static byte[] returned(int state) {
        return payload(Records.RETURNED, bytes(out -> out.putInt(state)), 4, 5);
    }

    private static byte[] decision(byte type) {
        byte[] change = ChangeCodec.encode(CHANGE);
        return bytes(out -> out.put(type)
                .putInt(change.length)
                .put(change)
                .putInt(change.length)
                .put(change));
    }

    static Stream<Arguments> records() {
        Message state = StateFormat.wrap((byte) 1, THREE_BYTES);
        byte[] plain = message(new Stored(5, MESSAGE, 0, 0, null), 0);
        Stored stamped = new Stored(5, MESSAGE, 0, 0, null, true, false, new Stamp(255, 6, 0), 7);
        byte[] reference = bytes(out -> Records.putReference(out, 4, stamped, 0, 9));
        return Stream.of(
                arguments(payload(Records.START, 4, 5), "start", "after segment 4 which ends at 5"),
                arguments(plain, "message", "q4 position 5 body 3"),
                arguments(
                        message(new Stored(5, MESSAGE, 0, 0, null, false, true, new Stamp(255, 6, 0), 7), ANNOTATED),
                        "paged",
                        "q4 position 5 body 3 bucket 7 annotated publish 6 of origin ff"),
                arguments(
                        message(new Stored(5, state, 0, 0, null, true, false, null, Stored.STATE), 0),
                        "message",
                        "q4 position 5 body " + state.body().length + " format " + StateFormat.INSTANCE.number()
                                + " queue state"),
                arguments(
                        payload(
                                Records.DELETED,
                                bytes(out -> out.putInt(2).putLong(5).putLong(6)),
                                4),
                        "deleted",
                        "q4, 2 messages from position 5"),
                arguments(payload(Records.DELETED, new byte[Integer.BYTES], 4), "deleted", "q4, 0 messages"),
                arguments(payload(Records.RANGE_DELETED, 4, 5, 6), "range-deleted", "q4 positions 5 to 6"),
                arguments(payload(Records.QUEUE_DELETED, 4), "queue-deleted", "q4"),
                arguments(returned(DeliveryState.of(2, null)), "returned", "q4 position 5 for the 2. time"),
                arguments(
                        returned(DeliveryState.of(2, DeathReason.EXPIRED)),
                        "returned",
                        "q4 position 5 to be dead-lettered: expired"),
                arguments(payload(Records.FLUSHED, 4, 5), "flushed", "up to offset 5"),
                arguments(payload(Records.SEEN, 4, 5), "seen", "q4 up to position 5"),
                arguments(payload(Records.STOPPED), "stopped", "in order"),
                arguments(payload(Records.CHANGE, ChangeCodec.encode(CHANGE)), "change", CHANGE.toString()),
                arguments(decision(Records.DECIDING), "deciding", CHANGE + "; " + CHANGE),
                arguments(decision(Records.DECIDED), "decided", CHANGE + "; " + CHANGE),
                arguments(payload(Records.RETRACTED), "retracted", "the decision before"),
                arguments(
                        bytes(out -> Records.putDamaged(
                                out,
                                new DamagedMessage(4, 5, Segment.name(6), 64),
                                3,
                                7,
                                Records.NO_CONTENT,
                                THREE_BYTES)),
                        "damaged",
                        "q4 position 5 bucket 7 found in " + Segment.name(6) + " at 64"),
                arguments(
                        bytes(out -> Records.putDamaged(
                                out, new DamagedMessage(4, 5, Segment.name(6), 64), 3, 7, 9, THREE_BYTES)),
                        "damaged",
                        "q4 position 5 with shared content 9 bucket 7 found in " + Segment.name(6) + " at 64"),
                arguments(
                        reference, "reference", "q4 position 5 with shared content 9 bucket 7 publish 6 of origin ff"),
                arguments(
                        bytes(out -> Records.putMessageHead(
                                out, Records.CONTENTS, new Stored(9, MESSAGE, 0, 0, null), 0, new byte[0])),
                        "message",
                        "shared content 9 body 0"),
                arguments(payload(Records.OWNER, 4, 5), "owner", "node " + NodeId.of(4, 5)),
                arguments(payload(Records.PARTICIPANT, THREE_BYTES), "participant", "3 bytes"),
                arguments(payload(Records.FOUNDERS, THREE_BYTES), "founders", "3 bytes"),
                arguments(payload(Records.VOTE, THREE_BYTES, 4), "vote", "in term 4"),
                arguments(
                        payload(Records.SNAPSHOT, THREE_BYTES, 4, 5, 6, 8),
                        "snapshot",
                        "of index 4 term 5, part 7 of 8, 3 bytes"),
                arguments(payload(Records.ENTRY, THREE_BYTES, 4, 5), "entry", "index 4 term 5, 3 bytes"),
                arguments(payload(Records.GIVEN_UP, 4), "given-up", "entries from index 4 on"),
                arguments(payload(Records.TABLE, THREE_BYTES, 4), "table", "q4, 3 bytes"),
                arguments(payload(Records.PROGRESS, 4, 5, 6), "progress", "q4, epoch 5 step 6"),
                // A malformed record has no description.
                arguments(payload(Byte.MAX_VALUE, 4), "unknown", ""),
                arguments(payload(Records.START, 4), "start", ""),
                arguments(Arrays.copyOf(plain, plain.length - THREE_BYTES.length - 1), "message", ""),
                arguments(Arrays.copyOf(reference, reference.length - 1), "reference", ""),
                arguments(payload(Records.CHANGE, new byte[] {-1}), "change", ""),
                arguments(payload(Records.DECIDED, THREE_BYTES), "decided", ""));
    }

    @ParameterizedTest(name = "{1}: {2}")
    @MethodSource("records")
    void aRecordIsDescribed(byte[] payload, String type, String description) {
        byte[] buffer = new byte[AT + payload.length];
        Arrays.fill(buffer, (byte) 1);
        ByteBuffer in = ByteBuffer.wrap(buffer).put(AT, payload);

        assertThat(RecordFormatter.type(in, AT)).isEqualTo(type);
        assertThat(RecordFormatter.what(in, AT, payload.length, queue -> "q" + queue))
                .isEqualTo(description);
    }
}
