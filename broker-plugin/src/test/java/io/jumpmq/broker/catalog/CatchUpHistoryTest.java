package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static io.jumpmq.broker.catalog.DestinationKind.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.exchange.RingHistory;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A node that catches up from a snapshot gets the rows that it has missed in a ring's history. */
class CatchUpHistoryTest {
    private final CatalogUnderTest node = new CatalogUnderTest();
    private final CatalogUnderTest behind = new CatalogUnderTest();

    private void bind(String user, int weight) {
        Command bind = new Command.Bind(V, "x", QUEUE, "a", Integer.toString(weight), FieldTable.EMPTY, CONNECTION);
        node.catalog.applyAll(Rings.noted(Decisions.decide(node.catalog, bind), node.catalog, 1, user));
    }

    private List<Change> difference() {
        return CatalogDifference.between(behind.catalog, node.catalog.snapshotWithHistories());
    }

    @Test
    void eachMissedChangeHasItsOwnRowAndAuthor() {
        node.run(new Command.DeclareExchange(
                V, "x", "x-consistent-hash", true, false, false, FieldTable.EMPTY, CONNECTION));
        node.queue("a", Map.of());
        bind("ann", 1);
        behind.catalog.applyAll(difference());
        bind("bob", 2);
        bind("eve", 3);

        behind.catalog.applyAll(difference());

        assertThat(Rings.require(behind.vhost(), "x").history())
                .extracting(RingHistory.Entry::user)
                .containsExactly("eve", "bob", "ann");
        assertThat(difference()).isEmpty();
    }
}
