package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.jumpmq.broker.queue.stored.Inventory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProtocolTest {
    @Test
    void recordTypesKeepTheirNumbers() {
        assertThat(Stream.of(Protocol.Request.values()).map(Enum::name))
                .startsWith(
                        "BEGIN", "END", "PUT", "REPLACE", "DELETE", "DELETE_RANGE", "STATE", "FETCH", "MARK", "PING");
        assertThat(Stream.of(Protocol.Response.values()).map(Enum::name))
                .startsWith(
                        "HELLO",
                        "INVENTORY",
                        "ENDED",
                        "HAVE",
                        "FULL",
                        "FETCHED",
                        "PONG",
                        "ADOPTED",
                        "INVENTORY_WITH_CHECKSUMS");
    }

    @Test
    void theListOfTenMillionConsecutivePositionsIsEncodedInUnderFourKilobytes() {
        Inventory empty = Inventory.empty();
        long first = 1L << 62;
        empty.live().addRange(first, first + 10_000_000);
        empty.annotated().add(first + 1);
        empty.damaged().add(5);
        Inventory sent = new Inventory(
                empty.live(), empty.annotated(), new long[] {-9}, empty.damaged(), Map.of(first + 2, 3), 77, null);
        ByteBuf wire = Unpooled.buffer();

        Protocol.write(wire, sent);

        assertThat(wire.readableBytes()).isLessThan(4_096);
        Inventory received = Protocol.readInventory(wire, true);
        assertThat(received.live().getLongCardinality()).isEqualTo(10_000_000);
        assertThat(received.live().first()).isEqualTo(first);
        assertThat(received.annotated().toArray()).containsExactly(first + 1);
        assertThat(received.checksums()).containsExactly(-9);
        assertThat(received.damaged().toArray()).containsExactly(5);
        assertThat(received.states()).isEqualTo(sent.states());
        assertThat(received.bytes()).isEqualTo(77);
    }

    @Test
    void anInventoryWithoutChecksumsCanBeRead() {
        Inventory empty = Inventory.empty();
        empty.live().addRange(1, 3);
        empty.annotated().add(2);
        Inventory sent =
                new Inventory(empty.live(), empty.annotated(), new long[] {9}, empty.damaged(), Map.of(), 7, null);
        ByteBuf current = Unpooled.buffer();

        Protocol.write(current, sent);
        ByteBuf earlier = current.slice(0, current.readableBytes() - Long.BYTES);

        assertThatIllegalArgumentException().isThrownBy(() -> Protocol.readInventory(earlier.duplicate(), true));
        assertThat(Protocol.readInventory(earlier, false).checksums()).containsExactly(Inventory.NO_CHECKSUM);
        assertThat(earlier.isReadable()).isFalse();
    }
}
