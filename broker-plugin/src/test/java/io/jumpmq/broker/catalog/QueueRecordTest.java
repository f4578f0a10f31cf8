package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import org.junit.jupiter.api.Test;

class QueueRecordTest {
    private static QueueRecord withMaxLength(long id, Number length) {
        FieldTable arguments = FieldTable.of(Map.of("x-max-length", length));
        return new QueueRecord(
                new Change.QueueDeclared("/", "q" + id, id, true, false, TestIds.NODE, null, arguments),
                EffectivePolicy.NONE);
    }

    @Test
    void queuesThatAreDeclaredAlikeShareArgumentsAndSettings() {
        QueueRecord first = withMaxLength(1, 10);
        QueueRecord second = withMaxLength(2, 10);

        assertThat(second.arguments()).isSameAs(first.arguments());
        assertThat(second.settings()).isSameAs(first.settings());
    }

    @Test
    void aQueueKeepsTheEncodingOfItsOwnArguments() {
        QueueRecord narrow = withMaxLength(1, 10);
        QueueRecord wide = withMaxLength(2, 10L);

        assertThat(wide.arguments()).isEqualTo(narrow.arguments());
        assertThat(wide.arguments().get("x-max-length")).isEqualTo(10L);
    }
}
