package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How the expected wait is declared, combined with policies, and handled in a cluster with a node of release 1.0.0. */
class ExpectedWaitArgumentTest {
    private static final Member SECOND = new Member(NodeId.of(9, 9), "n2", "two", 1, "old");

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private static Command policy(String key, long millis) {
        return new Command.SetPolicy(
                CatalogUnderTest.V, Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of(key, millis), false));
    }

    private void admitRelease100() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
        catalog.run(new Command.AdmitMember(SECOND, 9));
    }

    private void finishUpgrade() {
        catalog.run(new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION));
    }

    @Test
    void aPolicyWinsOverTheArgumentAndBothOverTheTimeoutOfAPlainQueue() {
        QueueRecord stated = catalog.queue("stated", Map.of("x-expected-wait", 5));
        QueueRecord plain = catalog.queue("plain", Map.of());
        QueueRecord elastic = catalog.queue("elastic", Map.of("x-elastic", true));

        catalog.run(policy("consumer-timeout", 70));
        assertThat(Stream.of(stated, plain, elastic)
                        .map(queue -> queue.settings().expectedWaitMillis()))
                .containsExactly(5L, 70L, 0L);

        catalog.run(policy("expected-wait", 90));
        assertThat(Stream.of(stated, plain, elastic)
                        .map(queue -> queue.settings().expectedWaitMillis()))
                .containsOnly(90L);
    }

    static Stream<Object> invalidValues() {
        return Stream.of("soon", -1, 1.5, true, Long.MAX_VALUE, new byte[] {1}, List.of(1), FieldTable.EMPTY);
    }

    @ParameterizedTest
    @MethodSource("invalidValues")
    void aValueThatRelease100HasStoredIsIgnoredAndCanBeDeclaredAgain(Object value) {
        Map<String, Object> arguments = Map.of("x-expected-wait", value);
        admitRelease100();
        QueueRecord queue = catalog.queue("old", arguments);
        finishUpgrade();

        assertThat(catalog.queue("old", arguments)).isSameAs(queue);
        assertThat(queue.settings().statedWaitMillis()).isEmpty();
        assertThatThrownBy(() -> catalog.queue("new", arguments)).hasMessageContaining("x-expected-wait");
    }

    @Test
    void theChangeOfAQueueIsRefusedUntilTheUpgrade() {
        Command change = new Command.ChangeQueue(
                CatalogUnderTest.V, "q", FieldTable.of(Map.of("x-expected-wait", 5)), List.of(), List.of());
        admitRelease100();
        QueueRecord queue = catalog.queue("q", Map.of());
        assertThatThrownBy(() -> catalog.run(change)).hasMessageContaining("finish the upgrade");

        finishUpgrade();
        catalog.run(change);

        assertThat(queue.settings().expectedWaitMillis()).isEqualTo(5);
        assertThat(catalog.queue("q", Map.of())).isSameAs(queue);
    }
}
