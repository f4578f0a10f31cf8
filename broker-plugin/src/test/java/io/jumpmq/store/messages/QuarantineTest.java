package io.jumpmq.store.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.runtime.DamagedMessage;
import org.junit.jupiter.api.Test;

class QuarantineTest {
    private final Quarantine messages = new Quarantine();

    private static DamagedMessage message(long queue, long position) {
        return new DamagedMessage(queue, position, "0000000000000001.log", 64);
    }

    @Test
    void aRemovedMessageIsNotReported() {
        messages.add(message(1, 5));
        messages.add(message(1, 6));
        messages.add(message(2, 5));
        messages.add(message(3, 7));
        messages.remove(1, 5);
        messages.remove(2);
        assertThat(messages.count()).isEqualTo(2);
        assertThat(messages.news()).containsExactly(message(1, 6), message(3, 7));
        assertThat(messages.news()).isEmpty();
    }
}
