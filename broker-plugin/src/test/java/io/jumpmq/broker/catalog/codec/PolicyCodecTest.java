package io.jumpmq.broker.catalog.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.codec.FieldCodecs.StoredPolicy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Routers of earlier releases read a copy of a policy that has only the keys that they know. */
class PolicyCodecTest {
    @Test
    void eachReleaseFindsItsOwnKeys() {
        Map<String, Object> definition = Map.of("max-length", 1, "max-unacked", 2, "on-reject", "retry");
        ByteBuf encoded = Unpooled.buffer();
        PolicyCodec.IN_CHANGE.write(encoded, Policy.of("p", "", Policy.Target.QUEUES, 0, definition, false));

        ByteBuf older = encoded.duplicate();
        assertThat(StoredPolicy.CODEC.read(older).definition()).containsOnlyKeys("max-length");
        assertThat(older.readBoolean()).isTrue();
        assertThat(StoredPolicy.CODEC.read(older).definition()).containsOnlyKeys("max-length", "max-unacked");
        assertThat(PolicyCodec.IN_CHANGE.read(encoded).definition()).containsOnlyKeys(definition.keySet());
    }
}
