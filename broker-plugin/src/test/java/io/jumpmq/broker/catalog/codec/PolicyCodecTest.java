package io.jumpmq.broker.catalog.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.codec.FieldCodecs.StoredPolicy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Routers of earlier releases read a copy of a policy that has only the keys that they know. */
class PolicyCodecTest {
    @Test
    void eachReleaseFindsItsOwnKeys() {
        Map<String, Object> definition = Map.of("max-length", 1, "max-unacked", 2, "on-reject", "retry");
        Policy policy = Policy.of("p", "", Policy.Target.QUEUES, 0, definition, false);
        byte[] encoded = ChangeCodec.encode(new Change.PolicySet("/", policy));

        ByteBuf older = Unpooled.wrappedBuffer(encoded);
        older.readByte(); // The change's tag.
        FieldCodecs.TEXT.read(older);
        assertThat(StoredPolicy.CODEC.read(older).definition()).containsOnlyKeys("max-length");
        assertThat(older.readBoolean()).isTrue();
        assertThat(StoredPolicy.CODEC.read(older).definition()).containsOnlyKeys("max-length", "max-unacked");
        Change.PolicySet decoded = (Change.PolicySet) ChangeCodec.decode(ByteBuffer.wrap(encoded));
        assertThat(decoded.policy().definition()).containsOnlyKeys(definition.keySet());
    }

    @Test
    void aRouterOfRelease100StopsBeforeTheExpectedWait() {
        Map<String, Object> definition = Map.of("on-reject", "retry", "expected-wait", 60_000);
        Policy policy = Policy.of("p", "", Policy.Target.QUEUES, 0, definition, false);
        byte[] encoded = ChangeCodec.encode(new Change.PolicySet("/", policy));

        ByteBuf older = Unpooled.wrappedBuffer(encoded);
        older.readByte(); // The change's tag.
        FieldCodecs.TEXT.read(older);
        Policy copy;
        do {
            copy = StoredPolicy.CODEC.read(older);
            assertThat(copy.definition()).doesNotContainKey("expected-wait");
        } while (older.readBoolean());
        assertThat(copy.definition()).containsOnlyKeys("on-reject");
        Change.PolicySet decoded = (Change.PolicySet) ChangeCodec.decode(ByteBuffer.wrap(encoded));
        assertThat(decoded.policy().definition()).containsOnlyKeys(definition.keySet());
    }
}
