package io.jumpmq.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TableTest {
    @Test
    void aColumnIsAsWideAsItsWidestCellOrItsMinimum() {
        Table table = new Table()
                .alignRight(1)
                .widen(0, 2)
                .widen(1, 7)
                .add("queue", "ready", "note")
                .add("orders-1", "12", "");

        assertThat(table.lines()).containsExactly("queue       ready  note\n", "orders-1       12\n");
    }
}
