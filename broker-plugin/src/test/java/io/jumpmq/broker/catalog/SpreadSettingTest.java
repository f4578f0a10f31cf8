package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The argument {@code x-spread-consumers} and its policy key in the catalog. */
class SpreadSettingTest {
    private static final Map<String, Object> ON = Map.of("x-spread-consumers", true);
    private static final Map<String, Object> SINGLE = Map.of("x-single-active-consumer", true);
    private static final Command ADMIT_OLDER =
            new Command.AdmitMember(new Member(NodeId.of(9, 9), "n2", "two", 1, "1.0.0"), 9);

    private final CatalogUnderTest node = new CatalogUnderTest();

    private ExchangeRecord exchange(String name, String type, Map<String, Object> arguments) {
        node.run(new Command.DeclareExchange(V, name, type, true, false, false, FieldTable.of(arguments), CONNECTION));
        return node.vhost().requireExchange(name);
    }

    private ExchangeRecord ring(String name, Map<String, Object> arguments) {
        return exchange(name, "x-consistent-hash", arguments);
    }

    private static Command.SetPolicy policy(Object value) {
        return new Command.SetPolicy(
                V, Policy.of("p", "", Policy.Target.EXCHANGES, 0, Map.of("spread-consumers", value), false));
    }

    private void bind(String source, DestinationKind kind, String destination, int weight) {
        node.run(new Command.Bind(V, source, kind, destination, "" + weight, FieldTable.EMPTY, CONNECTION));
    }

    private void bindQueue(String source, String queue, Map<String, Object> arguments, int weight) {
        node.queue(queue, arguments);
        bind(source, DestinationKind.QUEUE, queue, weight);
    }

    private Map<String, Integer> weights(ExchangeRecord ring) {
        Map<String, Integer> weights = new HashMap<>();
        new RingTopology(node.vhost())
                .spreadQueues()
                .get(ring)
                .forEach((queue, weight) -> weights.put(queue.name(), weight));
        return weights;
    }

    private List<IgnoredSetting> ignoredOn(ExchangeRecord ring) {
        return IgnoredSettings.of(ring);
    }

    private void foundCluster() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(node.catalog::apply);
    }

    @Test
    void aPolicySwitchesItUnlessTheArgumentIsGiven() {
        ExchangeRecord plain = ring("plain", Map.of());
        ExchangeRecord off = ring("off", Map.of("x-spread-consumers", false));
        assertThat(plain.spreadsConsumers()).isFalse();

        node.run(policy(true));
        assertThat(plain.spreadsConsumers()).isTrue();
        assertThat(ignoredOn(plain)).isEmpty();
        assertThat(off.spreadsConsumers()).isFalse();
        assertThat(ignoredOn(off).toString()).contains("the argument x-spread-consumers overrides it");
    }

    @Test
    void aWrongValueIsRefused() {
        assertThatThrownBy(() -> ring("x", Map.of("x-spread-consumers", 1)))
                .hasMessageContaining("invalid arg 'x-spread-consumers' for exchange 'x'")
                .hasMessageContaining("expected true or false");
        assertThatThrownBy(() -> policy("yes"))
                .hasMessageContaining("invalid spread-consumers: expected true or false, got yes");
    }

    @Test
    void onlyPlainQueuesThatGetTheRingsKeysCount() {
        ExchangeRecord ring = ring("ring", ON);
        bindQueue("ring", "bound", SINGLE, 3);
        bindQueue("ring", "shared", Map.of(), 1);
        bindQueue("ring", "elastic", Map.of("x-elastic", true), 1);
        bindQueue("ring", "retiring", SINGLE, 1);
        node.run(new Command.RetireQueues(V, "ring", List.of("retiring"), OptionalLong.empty()));

        assertThat(weights(ring)).isEqualTo(Map.of("bound", 3, "shared", 1));
    }

    @Test
    void eachBindingOfAModulusExchangeHasTheWeightOne() {
        ExchangeRecord modulus = exchange("modulus", "x-modulus-hash", ON);
        bindQueue("modulus", "once", SINGLE, 5);
        bindQueue("modulus", "twice", Map.of(), 5);
        bind("modulus", DestinationKind.QUEUE, "twice", 6);

        assertThat(weights(modulus)).isEqualTo(Map.of("once", 1, "twice", 2));
        assertThat(ignoredOn(modulus)).isEmpty();
    }

    @Test
    void aPolicyThatAppliesOnlyToOtherTypesHasAWarning() {
        Command.SetPolicy set = policy(true);
        node.run(set);
        assertThat(SpreadWarning.of(node.vhost(), set.policy()).orElseThrow())
                .startsWith("spread-consumers has no effect on the direct exchange 'amq.direct' and ");

        exchange("modulus", "x-modulus-hash", Map.of());

        assertThat(SpreadWarning.of(node.vhost(), set.policy())).isEmpty();
    }

    @Test
    void aQueueBehindExchangesHasTheirWeightAndAQueueOfTwoRingsCountsOnce() {
        ExchangeRecord first = ring("a", ON);
        ExchangeRecord second = ring("b", ON);
        bind("a", DestinationKind.EXCHANGE, "amq.fanout", 5);
        bind("a", DestinationKind.EXCHANGE, "amq.direct", 7);
        bindQueue("amq.fanout", "copy", SINGLE, 1);
        bindQueue("amq.direct", "filtered", SINGLE, 1);
        bindQueue("amq.fanout", "boundToB", SINGLE, 1);
        bind("b", DestinationKind.QUEUE, "boundToB", 2);
        bindQueue("a", "both", SINGLE, 4);
        bind("b", DestinationKind.QUEUE, "both", 9);

        assertThat(weights(first)).isEqualTo(Map.of("copy", 5, "filtered", 7, "both", 4));
        assertThat(weights(second)).isEqualTo(Map.of("boundToB", 2));
    }

    @Test
    void besideAnOlderNodeTheArgumentIsDecidedAsThatNodeDecidesIt() {
        foundCluster();
        node.run(ADMIT_OLDER);

        ring("x", Map.of("x-spread-consumers", "wrong"));
        assertThat(ring("x", ON).spreadsConsumers()).isFalse();
    }

    @Test
    void anOlderNodeCannotJoinWhileAPolicyHasTheKey() {
        foundCluster();
        node.run(policy(true));
        assertThatThrownBy(() -> node.run(ADMIT_OLDER)).hasMessageContaining("spread-consumers");
    }
}
