package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import io.jumpmq.store.StoreSettings;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A publish over HTTP is refused during an alarm. */
class PublishDuringAlarmApiTest {
    private static final String PUBLISH = "exchanges/%2f/amq.default/publish";
    private static final String MESSAGE =
            "{\"routing_key\":\"q\",\"payload_encoding\":\"string\",\"properties\":{},\"payload\":\"x\"}";

    private static void expectRefusal(JumpMq.Builder builder, String alarm) {
        try (JumpMq broker = builder.host("127.0.0.1").port(-1).management(0).start()) {
            Api api = Api.of(broker);
            api.put("queues/%2f/q", "{\"durable\":true}").expect(201);
            assertThat(api.post(PUBLISH, MESSAGE)
                            .expect(503)
                            .json()
                            .path("reason")
                            .asText())
                    .contains(alarm);
            String get = "{\"count\":1,\"ackmode\":\"ack_requeue_false\",\"encoding\":\"auto\"}";
            assertThat(api.post("queues/%2f/q/get", get).expect(200).json()).isEmpty();
            api.get("aliveness-test/%2f").expect(200); // The probe passes: an alarm is no reason to restart a node.
        }
    }

    @Test
    void aMemoryAlarmRefusesAPublish() {
        expectRefusal(JumpMq.builder().messageMemory(0), "low on memory");
    }

    @Test
    void aDiskAlarmRefusesAPublish(@TempDir Path data) {
        StoreSettings usual = StoreSettings.DEFAULT;
        StoreSettings noRoom = new StoreSettings(
                usual.segmentBytes(), usual.flushEvery(), 1L << 60, usual.maxUnflushedBytes(), usual.onDamage());
        expectRefusal(JumpMq.builder().dataDirectory(data).store(noRoom), "low on disk");
    }
}
