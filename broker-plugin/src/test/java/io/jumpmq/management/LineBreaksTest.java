package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import org.junit.jupiter.api.Test;

class LineBreaksTest {
    @Test
    void theApiRemovesLineBreaksFromNamesBeforeItChecksThem() {
        try (JumpMq broker =
                JumpMq.builder().host("127.0.0.1").port(-1).management(0).start()) {
            Api api = Api.of(broker);
            api.put("queues/%2F/a%0Ab", "{}").expect(201);
            api.put("exchanges/%2F/x%0D%0A", "{}").expect(201);
            api.post("bindings/%2F/e/x%0D%0A/q/a%0Ab", "{}").expect(201);
            assertThat(api.get("bindings/%2F/e/x/q/ab").json()).hasSize(1);
            api.delete("queues/%2F/a%0Ab").expect(204);
            api.put("queues/%2F/am%0Aq.reserved", "{}").expect(401);
        }
    }
}
