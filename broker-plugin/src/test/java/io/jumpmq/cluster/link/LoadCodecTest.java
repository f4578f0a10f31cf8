package io.jumpmq.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Load;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.heap.HeapLevel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LoadCodecTest {
    @ParameterizedTest
    @EnumSource
    void theLevelOfTheHeapArrivesAndLeavesTheBitsOfTheAlarmsAlone(HeapLevel level) {
        Load load = new Load(Set.of(Congestion.DISK), level, Map.of("v", 1), Map.of(), Map.of());
        ByteBuf bytes = Unpooled.buffer();

        LoadCodec.write(bytes, load);

        assertThat(bytes.getByte(0) & 3).as("the alarms").isEqualTo(2);
        assertThat(LoadCodec.read(bytes)).isEqualTo(load);
    }

    @Test
    void theHighestLevelOfAnOlderNodeCountsAsFull() {
        ByteBuf bytes = Unpooled.buffer().writeByte(3 << 2).writeZero(3 * Integer.BYTES);

        assertThat(LoadCodec.read(bytes).heap()).isEqualTo(HeapLevel.FULL);
    }
}
