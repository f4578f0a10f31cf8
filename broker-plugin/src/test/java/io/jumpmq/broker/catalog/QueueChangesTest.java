package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which changes of a queue's arguments the catalog accepts, and what it keeps of them. */
class QueueChangesTest {
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic");

    private final CatalogUnderTest test = new CatalogUnderTest();

    private List<Change> change(Map<String, ?> values, String... removed) {
        return test.run(
                new Command.ChangeQueue(CatalogUnderTest.V, "q", FieldTable.of(values), List.of(removed), List.of()));
    }

    @Test
    void onlyAnotherKeyOrTenantMakesTheQueueSort() {
        QueueRecord queue = test.queue("q", QUORUM);
        change(Map.of("x-max-length", 5));
        assertThat(queue.settings().keyChanges()).isZero();
        change(ELASTIC);
        change(Map.of("x-tenant-header", "account"), "x-max-length");
        change(Map.of("x-tenant-rate", "5/s"));
        assertThat(queue.settings().keyChanges()).isEqualTo(2);
        assertThat(queue.hasTenants()).isTrue();
        assertThat(queue.settings().maxLength()).isEmpty();
        assertThat(test.told).containsExactly("changed q", "changed q", "changed q", "changed q");
        assertThat(change(Map.of("x-tenant-rate", "5/s"), "x-max-length")).isEmpty();
    }

    @Test
    void declarationsMayGiveTheFirstAndTheLatestEarlierArguments() {
        QueueRecord queue = test.queue("q", Map.of("x-max-length", 0));
        int last = QueueChanges.MAX_EARLIER + 1;
        IntStream.rangeClosed(1, last).forEach(length -> change(Map.of("x-max-length", length)));
        IntStream.of(0, 2, last - 1, last).forEach(length -> test.queue("q", Map.of("x-max-length", length)));
        assertThat(queue.settings().maxLength()).hasValue(last);
        assertThatThrownBy(() -> test.queue("q", Map.of("x-max-length", 1)))
                .hasMessageContaining("received '1' but current is '" + last + "'");
    }

    @Test
    void aSingleActiveConsumerAndTheBucketsCanChangeOnlyWithTheType() {
        QueueRecord queue = test.queue("q", Map.of("x-queue-type", "quorum", "x-single-active-consumer", true));
        assertThatThrownBy(() -> change(Map.of(), "x-single-active-consumer")).hasMessageContaining("is fixed");
        assertThatThrownBy(() -> change(ELASTIC)).hasMessageContaining("an elastic queue delivers to all its members");
        change(Map.of("x-queue-type", "elastic", "x-elastic-buckets", 64), "x-single-active-consumer");
        assertThat(queue.settings().elastic().buckets()).isEqualTo(64);
        assertThatThrownBy(() -> change(Map.of(), "x-elastic-buckets")).hasMessageContaining("is fixed");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            classic | x-queue-type   | quorum  | classic queue cannot become a replicated one
            classic | x-queue-type   | elastic | stop the publishers
            quorum  | x-queue-type   | classic | cannot become a classic one
            quorum  | x-queue-type   | other   | unsupported queue type
            elastic | x-queue-type   | quorum  | cannot become a plain one
            classic | x-max-priority | 3       | x-max-priority is fixed
            quorum  | x-quorum-initial-group-size | 5 | set x-quorum-target-group-size
            quorum  | x-hash-header  | key     | applies only to elastic queues
            elastic | x-tenant-rate  | 5/s     | applies only to queues with tenants
            quorum  | max-length     | 3       | use the name x-max-length
            quorum  | x-max-length   | -1      | value_negative
            """)
    void aRefusedChangeChangesNothing(String type, String name, String value, String reason) {
        QueueRecord queue = test.queue("q", Map.of("x-queue-type", type));
        assertThatThrownBy(() -> change(Map.of(name, TextValues.parse(value), "x-expires", 1_000)))
                .isInstanceOf(AmqpException.class)
                .hasMessageContaining(reason);
        assertThat(queue.changed()).isNull();
    }

    @Test
    void theTenantsOverridesEndWithTheTenants() {
        QueueRecord queue = test.queue("q", Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
        test.run(new Command.OverrideTenants(
                CatalogUnderTest.V, "q", List.of(new TenantOverride("t", TenantOverride.Rule.WEIGHT, "2")), 0));
        change(Map.of("x-tenant-header", "account"), "x-tenant-word");
        assertThat(queue.tenantOverrides()).hasSize(1);
        change(Map.of(), "x-tenant-header");
        assertThat(queue.tenantOverrides()).isEmpty();
    }

    @Test
    void aSnapshotBringsTheChangeWithoutReplacingTheQueue() {
        test.queue("q", Map.of("x-queue-type", "quorum", "x-delivery-limit", "4"));
        Catalog behind = new Catalog(test.catalog.exchangeTypes(), CatalogObserver.NONE);
        test.catalog.snapshot().forEach(behind::apply);
        List<Change> changes = change(ELASTIC);
        assertThat(CatalogDifference.between(behind, test.catalog.snapshot())).isEqualTo(changes);
    }

    @Test
    void anOlderNodeAndAChangedQueueExcludeEachOther() {
        Command.AdmitMember older = new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "0.4.0"), 7);
        CatalogUnderTest mixed = new CatalogUnderTest();
        for (CatalogUnderTest each : List.of(test, mixed)) {
            OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "v"))
                    .forEach(each.catalog::apply);
            each.queue("q", QUORUM);
        }
        Command command =
                new Command.ChangeQueue(CatalogUnderTest.V, "q", FieldTable.of(ELASTIC), List.of(), List.of());
        test.run(command);
        assertThatThrownBy(() -> test.run(older)).hasMessageContaining("changed queues");
        mixed.run(older);
        assertThatThrownBy(() -> mixed.run(command)).hasMessageContaining("finish the upgrade first");
    }
}
