package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The arguments and policy keys of ordered rings. */
class RingOrderingTest {
    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private static Command declaration(Map<String, ?> arguments) {
        return new Command.DeclareExchange(
                V, "x", "x-consistent-hash", true, false, false, FieldTable.of(arguments), CONNECTION);
    }

    private static Command policy(Map<String, Object> definition, boolean operator) {
        return new Command.SetPolicy(V, Policy.of("p", "", Policy.Target.EXCHANGES, 0, definition, operator));
    }

    private static Command bindExchange(String name) {
        return new Command.Bind(V, "x", DestinationKind.EXCHANGE, name, "1", FieldTable.EMPTY, CONNECTION);
    }

    private ExchangeRecord declare(Map<String, ?> arguments) {
        catalog.run(declaration(arguments));
        return catalog.vhost().requireExchange("x");
    }

    @Test
    void argumentsMayBeTextAndARedeclarationMayOmitButNotChangeThem() {
        ExchangeRecord ring = declare(Map.of("x-ordered", "True", "x-ordered-timeout", "0"));
        declare(Map.of("x-ordered", true, "x-ordered-timeout", 0));
        declare(Map.of());

        assertThat(ring.ordering()).isEqualTo(new RingOrdering(0));
        assertThat(IgnoredSettings.of(ring)).isEmpty();
        assertThatThrownBy(() -> declare(Map.of("x-ordered", false)))
                .hasMessageContaining("inequivalent arg 'x-ordered'");
    }

    @ParameterizedTest
    @CsvSource({"ordered, yes", "ordered-timeout, -1", "ordered-timeout, 30s", "ordered-timeout, 2147483648"})
    void anInvalidValueIsRefused(String key, String value) {
        assertThatThrownBy(() -> declare(Map.of("x-" + key, value))).hasMessageContainingAll("x-" + key, "expected");
        assertThatThrownBy(() -> policy(Map.of(key, value), false)).hasMessageContainingAll(key, "expected");
    }

    @Test
    void aPolicyMakesARingOrderedAndAnOperatorPolicyLimitsItsTimeout() {
        ExchangeRecord ring = declare(Map.of());

        catalog.run(policy(Map.of("ordered", "true", "ordered-timeout", 0), false));
        catalog.run(policy(Map.of("ordered-timeout", "5000"), true));

        assertThat(ring.ordering()).isEqualTo(new RingOrdering(5_000));
        assertThat(IgnoredSettings.of(ring)).isEmpty();
        assertThat(IgnoredSettings.of(catalog.vhost().requireExchange("amq.direct"))
                        .toString())
                .contains("only to consistent-hash exchanges");
    }

    @Test
    void anOverriddenPolicyAndATimeoutWithoutOrderAreReported() {
        ExchangeRecord ring = declare(Map.of("x-ordered", false, "x-ordered-timeout", 5));

        catalog.run(policy(Map.of("ordered", true), false));

        assertThat(IgnoredSettings.of(ring))
                .extracting(IgnoredSetting::reason)
                .containsExactly("the ring is not ordered (x-ordered)", "the argument x-ordered overrides it");
    }

    @Test
    void aDeclarationFromBeforeOrderedRingsReplaysUnchecked() {
        foundClusterAndAdmitOlderNode();
        assertThat(declare(Map.of("x-ordered", "invalid")).ordering())
                .as("decided as the older node does")
                .isNull();
    }

    @Test
    void anOlderNodeCannotJoinANodeWithAnOrderedRing() {
        declare(Map.of("x-ordered", true));

        assertThatThrownBy(this::foundClusterAndAdmitOlderNode).hasMessageContaining("ordered rings: upgrade the node");
    }

    private void foundClusterAndAdmitOlderNode() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
        catalog.run(new Command.AdmitMember(
                new Member(NodeId.of(9, 9), "n2", "two", 1, "old"), CatalogFeature.ORDERED_RINGS.version() - 1));
    }

    @Test
    void bindingAnExchangeToAnOrderedRingIsRefusedAndAnExistingBindingIsReported() {
        ExchangeRecord ring = declare(Map.of());
        catalog.run(bindExchange("amq.fanout"));
        catalog.run(policy(Map.of("ordered", true), false));
        var weights = List.of(new Command.Weight(DestinationKind.EXCHANGE, "amq.direct", 1));

        assertThat(IgnoredSettings.of(ring).toString()).contains("bind only queues");
        for (Command command : List.of(
                bindExchange("amq.direct"),
                new Command.SetWeights(V, "x", weights, OptionalLong.empty()),
                new Command.RestoreRing(
                        V, "x", new Command.RingArray(HashAlgorithm.JUMP, 9, weights), OptionalLong.empty()))) {
            assertThatThrownBy(() -> catalog.run(command))
                    .hasMessageContaining("cannot bind exchange 'amq.direct' to ordered exchange 'x'");
        }
    }
}
