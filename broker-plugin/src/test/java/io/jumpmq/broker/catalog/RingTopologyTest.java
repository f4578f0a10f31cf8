package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.RingTopology.Role;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.exchange.BindingRecord;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class RingTopologyTest {
    private static final String RING = "x-consistent-hash";

    private final CatalogUnderTest node = new CatalogUnderTest();

    private void exchange(String name, String type, Map<String, Object> arguments) {
        node.run(new Command.DeclareExchange(V, name, type, true, false, false, FieldTable.of(arguments), CONNECTION));
    }

    private void bindQueue(String source, String queue) {
        node.queue(queue, Map.of());
        node.run(new Command.Bind(V, source, DestinationKind.QUEUE, queue, "1", FieldTable.EMPTY, CONNECTION));
    }

    private void bindExchange(String source, String exchange) {
        node.run(new Command.Bind(V, source, DestinationKind.EXCHANGE, exchange, "1", FieldTable.EMPTY, CONNECTION));
    }

    private Map<String, Role> roles(String ring) {
        Map<String, Role> roles = new HashMap<>();
        new RingTopology(node.vhost())
                .queues(
                        node.vhost().requireExchange(ring),
                        exchange -> exchange.bindings.stream()
                                .map(BindingRecord::destination)
                                .toList())
                .forEach((queue, role) -> roles.put(queue.name(), role));
        return roles;
    }

    private Map<String, String> firstRings() {
        Map<String, String> rings = new HashMap<>();
        new RingTopology(node.vhost()).firstRings().forEach((queue, ring) -> rings.put(queue.name(), ring.name()));
        return rings;
    }

    @Test
    void aRingHasTheQueuesBehindItsDestinationsAndNoneBesideIt() {
        exchange("ring", RING, Map.of());
        exchange("inner", RING, Map.of("hash-seed", 1));
        exchange("filter", "direct", Map.of("alternate-exchange", "amq.match"));
        bindExchange("amq.topic", "ring");
        bindQueue("amq.topic", "beside");
        bindQueue("ring", "bound");
        List.of("amq.fanout", "filter", "inner").forEach(destination -> bindExchange("ring", destination));
        bindExchange("filter", "ring");
        bindQueue("amq.fanout", "bound");
        bindQueue("amq.fanout", "copy");
        bindQueue("filter", "filtered");
        bindQueue("amq.match", "rest");
        bindQueue("inner", "nested");

        assertThat(roles("ring"))
                .isEqualTo(Map.of(
                        "bound", Role.BOUND,
                        "copy", Role.BEHIND_FANOUT,
                        "filtered", Role.BEHIND_EXCHANGE,
                        "rest", Role.BEHIND_EXCHANGE,
                        "nested", Role.BEHIND_EXCHANGE));
        assertThat(firstRings()).isEqualTo(Map.of("bound", "ring", "copy", "ring", "nested", "inner"));
    }

    @Test
    void aQueueStaysWithItsRingWhileItRetiresAndAfterwards() {
        exchange("ring", RING, Map.of());
        bindQueue("ring", "leaving");
        bindQueue("ring", "staying");

        node.run(new Command.RetireQueues(V, "ring", List.of("leaving"), OptionalLong.empty()));
        assertThat(roles("ring")).isEqualTo(Map.of("leaving", Role.RETIRING, "staying", Role.BOUND));

        while (!node.vhost().retirements().isEmpty()) {
            node.run(new Command.AdvanceRetirement(
                    V, node.vhost().retirements().of("ring").get(0), false));
        }
        assertThat(roles("ring")).isEqualTo(Map.of("leaving", Role.RETIRED, "staying", Role.BOUND));
    }

    private void joinAndLeave(String ring, String queue, long atMillis) {
        bindQueue(ring, queue);
        Command unbind = new Command.Unbind(V, ring, DestinationKind.QUEUE, queue, "1", FieldTable.EMPTY, CONNECTION);
        node.catalog.applyAll(Rings.noted(Decisions.decide(node.catalog, unbind), node.catalog, atMillis, "user"));
    }

    @Test
    void anUnboundQueueHasTheLastRingThatItLeftUntilItIsBoundAnywhere() {
        List.of("a", "b", "c").forEach(ring -> exchange(ring, RING, Map.of()));
        joinAndLeave("a", "left", 1);
        joinAndLeave("c", "left", 2);
        joinAndLeave("b", "left", 3);
        joinAndLeave("a", "reused", 4);
        joinAndLeave("a", "returned", 5);
        bindQueue("amq.direct", "reused");
        bindQueue("c", "returned");

        assertThat(new RingTopology(node.vhost()).formerRings())
                .isEqualTo(
                        Map.of(node.vhost().requireQueue("left"), node.vhost().requireExchange("b")));
    }

    @Test
    void aRingIsEnteredThroughBindingsAndAlternateExchanges() {
        exchange("ring", RING, Map.of());
        exchange("front", "topic", Map.of());
        exchange("overflowing", "direct", Map.of("alternate-exchange", "front"));
        exchange("behind", "fanout", Map.of());
        bindExchange("front", "ring");
        bindExchange("front", "overflowing");
        bindExchange("amq.direct", "overflowing");
        bindExchange("ring", "behind");
        bindExchange("amq.topic", "behind");

        assertThat(new RingTopology(node.vhost()).entrances(node.vhost().requireExchange("ring")))
                .containsExactlyInAnyOrder("ring", "front", "overflowing", "amq.direct");
    }

    @Test
    void onlyAnOrderedRingKeepsAnUnboundQueue() {
        exchange("ordered", RING, Map.of());
        exchange("plain", RING, Map.of("x-ordered", false));
        for (String ring : List.of("ordered", "plain")) {
            bindQueue(ring, "leaving");
            bindQueue(ring, "staying");
            node.run(new Command.Unbind(V, ring, DestinationKind.QUEUE, "leaving", "1", FieldTable.EMPTY, CONNECTION));
        }

        assertThat(roles("ordered")).isEqualTo(Map.of("leaving", Role.UNBOUND, "staying", Role.BOUND));
        assertThat(roles("plain")).isEqualTo(Map.of("staying", Role.BOUND));
        assertThat(firstRings()).containsEntry("staying", "ordered");
    }
}
