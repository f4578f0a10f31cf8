package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests of retirement on one node: a queue leaves a ring, and its messages move to their keys' new queues. Unless a
 * test says otherwise, the ring is not ordered and has queues a and b.
 */
class RetirementTest extends SimulatedRing {
    private static final int KEYS = 16;

    private int published;

    private void start(Map<String, Object> ofRing, Map<String, Object> ofA, Map<String, Object> ofOthers)
            throws IOException {
        boot();
        command(new Command.DeclareExchange(
                VHOST,
                RING,
                "x-consistent-hash",
                true,
                false,
                false,
                FieldTable.of(ofRing),
                node.broker().operator()));
        QUEUES.forEach(
                queue -> command(RingCatalogCommands.declareQueue(node, queue, queue.equals("a") ? ofA : ofOthers)));
        bind("a");
        bind("b");
        run(200);
    }

    private void start() throws IOException {
        start(Map.of(), Map.of(), Map.of());
    }

    /** Publishes messages whose bodies are the key, a space and a rising number. */
    private void publish(int count) {
        for (int i = 0; i < count; i++) {
            String key = "k" + published % KEYS;
            publisher.publish(key, key + " " + published++);
        }
        run(10);
    }

    private List<Retirement> retirements() {
        return node.vhost().retirements().of(RING);
    }

    private RetirementProgress progress() {
        return node.broker().queues().localQueue(node.vhost().queue("a").id()).retirementProgress();
    }

    private int ready(String queue) {
        return node.vhost().queue(queue).port().figures().ready();
    }

    private void publishUntilRetired() {
        for (int turn = 0; !retirements().isEmpty(); turn++) {
            assertThat(turn).as("turns until the end; %s", progress()).isLessThan(1_000);
            publish(3);
        }
        publish(KEYS);
        run(200);
    }

    /** Consumes the queues one after the other. Each key's messages must all arrive, in order. */
    private void assertAllInOrder(String... queues) {
        List<String> bodies = new ArrayList<>();
        for (String queue : queues) {
            RingClient consumer = connect().consume(queue, 0);
            for (run(100); !consumer.held().isEmpty(); run(10)) {
                consumer.held().forEach(body -> bodies.add(consumer.ack()));
            }
        }
        assertThat(bodies.stream().distinct()).hasSize(published);
        assertInOrder(bodies);
    }

    /** Checks the first deliveries of bodies that consist of a key, a space and a rising number. */
    static void assertInOrder(List<String> bodies) {
        bodies.stream()
                .distinct()
                .collect(Collectors.groupingBy(
                        body -> body.split(" ", 2)[0],
                        Collectors.mapping(body -> Integer.valueOf(body.split(" ", 2)[1]), Collectors.toList())))
                .forEach((key, numbers) -> assertThat(numbers).as(key).isSorted());
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void theBacklogMovesBeforeNewerMessagesWhilePublishersRun(Map<String, Object> kind) throws IOException {
        start(Map.of(), kind, Map.of());
        publish(400);
        node.pageOut();
        command(RingCatalogCommands.retire("a"));
        publishUntilRetired();
        assertThat(ready("a")).isZero();
        assertThat(publisher.confirmed).hasSize(published);
        assertThat(ready("b")).isEqualTo(published);
        assertAllInOrder("b");
        assertThat(events(QueueEvent.RetirementEnded.class)).singleElement().matches(ended -> ended.left() == 0);
    }

    @Test
    void aRetiringQueueWaitsForUnsettledDeliveriesAndDeliversNoMore() throws IOException {
        start();
        publish(100);
        RingClient consumer = consume("a");
        int backlog = ready("a");
        command(RingCatalogCommands.retire("a"));
        RingClient getter = connect();
        getter.get("a");
        run(11_000);
        assertThat(progress().obstacle()).contains("not acknowledged");
        assertThat(events(QueueEvent.RetirementStalled.class)).hasSize(1);
        assertThat(ready("a")).isEqualTo(backlog);
        String requeued = consumer.held().get(0);
        consumer.requeue();
        publishUntilRetired();
        assertThat(consumer.held()).isEmpty();
        assertThat(getter.held()).isEmpty();
        assertAllInOrder("b");
        assertThat(clients.get(clients.size() - 1).redelivered).containsExactly(requeued);
    }

    @Test
    void aRetirementContinuesAfterACrash() throws IOException {
        start();
        publish(100);
        consume("a");
        command(RingCatalogCommands.retire("a"));
        publish(100);
        run(500);
        crash();
        assertThat(retirements()).hasSize(1);
        publishUntilRetired();
        assertAllInOrder("b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keysStayInOrderWhenTheirNewQueueRetiresToo(boolean isOrdered) throws IOException {
        start(Map.of("x-ordered", isOrdered), Map.of(), Map.of());
        bind("c");
        run(200);
        publish(200);
        RingClient ofC = consume("c");
        command(RingCatalogCommands.retire("c"));
        publish(50);
        command(RingCatalogCommands.retire("b", "c"));
        publish(50);
        ofC.close();
        publishUntilRetired();
        assertAllInOrder("a");
    }

    static List<Map<String, Object>> lengthLimits() {
        return List.of(
                Map.of("x-max-length", 60, "x-overflow", "reject-publish"),
                Map.of("x-max-length", 60),
                Map.of("x-max-length", 60, "x-elastic", true, "x-overflow", "drop-head"),
                Map.of("x-max-length-bytes", 360));
    }

    @ParameterizedTest
    @MethodSource("lengthLimits")
    void aFullQueueDelaysTheMoveAndKeepsItsOrder(Map<String, Object> limit) throws IOException {
        start(Map.of(), Map.of(), limit);
        publish(100);
        command(RingCatalogCommands.retire("a"));
        run(3_000);
        assertThat(progress().obstacle()).isEqualTo("queue 'b' is full; consume from it, or raise its length limit");
        RingClient consumer = connect().consume("b", 0);
        List<String> bodies = new ArrayList<>();
        for (int turn = 0; turn < 80; turn++) {
            run(50);
            consumer.held().forEach(body -> bodies.add(consumer.ack()));
        }
        assertThat(retirements()).isEmpty();
        assertThat(bodies).hasSize(published);
        assertInOrder(bodies);
    }

    @Test
    void movedMessagesLeaveADropHeadQueueItsRoomForPublishers() throws IOException {
        start(Map.of(), Map.of(), Map.of("x-max-length", 60));
        publish(100);
        int own = ready("b");
        command(RingCatalogCommands.retire("a"));
        run(3_000);
        assertThat(ready("b")).isEqualTo(60);

        for (int i = own; i < 60; i++) {
            publisher.publish("", "b", "direct " + published++, 0);
        }
        run(100);
        assertThat(ready("b")).isEqualTo(120 - own);

        publisher.publish("", "b", "one too many", 0);
        run(100);
        assertThat(ready("b"))
                .as("after the publishers alone have exceeded the limit")
                .isEqualTo(60);
    }

    /** Fills b to its limit of 60 with moved messages, and lets publishers use its room too. */
    private void fillBeyondTheLimit(boolean isElastic) throws IOException {
        start(Map.of(), Map.of(), Map.of("x-max-length", 60, "x-overflow", "drop-head", "x-elastic", isElastic));
        publish(60);
        command(RingCatalogCommands.retire("a"));
        run(3_000);
        assertThat(retirements()).isEmpty();
        publish(20);
        run(500);
        assertThat(ready("b")).isEqualTo(80);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartDropsNothingFromAQueueThatMovedMessagesKeepAboveItsLimit(boolean isElastic) throws IOException {
        fillBeyondTheLimit(isElastic);

        for (int restart = 0; restart < 2; restart++) {
            crash();
            publish(1);
            run(500);
            assertThat(ready("b")).isEqualTo(published);
        }
        assertAllInOrder("b");
    }

    @Test
    void theLimitAppliesAfterARestartOnceTheMovedMessagesAreGone() throws IOException {
        fillBeyondTheLimit(false);
        assertAllInOrder("b");
        clients.get(clients.size() - 1).close();
        publish(60);
        run(500);

        crash();
        publish(1);
        run(500);

        assertThat(ready("b")).isEqualTo(60);
    }

    @Test
    void aQueueThatAwaitsItsRetirementExpiresOnlyOnceItsBacklogHasMoved() throws IOException {
        start(Map.of("x-retire-after", 1_000), Map.of("x-expires", 2_000), Map.of());
        publish(100);
        run(20_000);
        assertThat(members()).containsExactly("a", "b");

        RingClient consumer = connect().consume("b", 0);
        run(20_000);
        assertThat(node.vhost().queue("a")).isNull();
        assertThat(consumer.held()).hasSize(100);
    }

    @Test
    void aRetiredQueueExpiresOnlyOnceItsLateMessagesAreGone() throws IOException {
        start(Map.of(), Map.of("x-expires", 10_000), Map.of());
        command(RingCatalogCommands.retire("a"));
        run(5_000);
        assertThat(retirements()).isEmpty();
        publisher.publish("", "a", "late", 0);
        run(40_000);
        assertThat(ready("a")).isOne();

        command(RingCatalogCommands.retire("a"));
        run(20_000);
        assertThat(node.vhost().queue("a")).isNull();
        assertThat(ready("b")).isOne();
    }

    @Test
    void aQueueOfARingWithoutAutomaticRetirementExpiresWithItsMessages() throws IOException {
        start(Map.of(), Map.of("x-expires", 2_000), Map.of());
        publish(100);
        run(3_000);
        assertThat(node.vhost().queue("a")).isNull();
    }

    @Test
    void aRetirementWaitsForAPausedKeyWithoutBlockingPublishers() throws IOException {
        start(Map.of(), Map.of("x-elastic", true), Map.of());
        for (int i = 0; i < KEYS; i++) {
            act("a", KeyOperations.Action.PAUSE, "k" + i);
        }
        publish(50);
        command(RingCatalogCommands.retire("a"));
        run(3_000);
        publish(50);
        run(100);
        assertThat(publisher.unanswered()).isZero();
        assertThat(progress().obstacle()).contains("paused");
        for (int i = 0; i < KEYS; i++) {
            act("a", KeyOperations.Action.RESUME, "k" + i);
        }
        publishUntilRetired();
        assertAllInOrder("b");
    }

    @Test
    void aRetirementEndsWhileClientsPublishDirectlyToTheQueue() throws IOException {
        start();
        command(RingCatalogCommands.retire("a"));
        for (int turn = 0; turn < 300; turn++) {
            publisher.publish("", "a", "direct", 0);
            run(10);
        }
        run(100);
        assertThat(retirements()).isEmpty();
        assertThat(ready("a")).isPositive().isEqualTo(300 - ready("b"));
    }

    @Test
    void givingTheQueueAWeightInterruptsItsRetirement() throws IOException {
        start();
        publish(100);
        RingClient consumer = consume("a");
        command(RingCatalogCommands.retire("a"));
        run(200);
        consumer.ack();
        consumer.close();
        bind("a");
        command(RingCatalogCommands.setWeights(List.of("a"), queue -> 2));
        run(300);
        assertThat(retirements()).isEmpty();
        assertThat(node.vhost().ringWaits().lostOrders(RING))
                .extracting(LostOrder::cause)
                .containsExactly(LostOrder.Cause.INTERRUPTED);
        publish(100);
        assertThat(consume("a").held()).hasSize(1);
        assertThat(Rings.require(node.vhost(), RING).bindingKeys())
                .containsEntry(node.vhost().queue("a"), "2");
        assertThat(events(QueueEvent.RetirementEnded.class)).singleElement().matches(ended -> ended.wasInterrupted());
    }

    /**
     * Starts to retire queue a, whose messages move to b until b is full. Then it binds a to the ring again. The broker
     * defers that bind until the move has ended.
     */
    private void bindDuringAStalledMove(boolean isOrdered) throws IOException {
        start(Map.of("x-ordered", isOrdered), Map.of(), Map.of("x-max-length", 60, "x-overflow", "reject-publish"));
        publish(100);
        command(RingCatalogCommands.retire("a"));
        run(3_000);
        bind("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBindDuringTheMoveTakesEffectAfterItAndKeepsOrder(boolean isOrdered) throws IOException {
        bindDuringAStalledMove(isOrdered);
        crash();
        bind("a");
        run(11_000);
        assertThat(members()).containsExactly("b");
        assertThat(events(QueueEvent.RetirementStalled.class)).singleElement().matches(stalled -> stalled.defersBind());

        List<RingClient> consumers = List.of(consume("a"), consume("b"));
        List<String> bodies = new ArrayList<>();
        for (int turn = 0; turn < 800; turn++) {
            publish(turn > 200 && turn < 700 && turn % 4 == 0 ? 1 : 0);
            // For a while after the move, only the consumer of a acknowledges. So b still has older messages when a
            // rejoins the ring.
            boolean isBStalled = turn < 500 && retirements().stream().noneMatch(Retirement::hasDetour);
            consumers
                    .subList(0, isBStalled ? 1 : 2)
                    .forEach(consumer -> consumer.held().forEach(body -> bodies.add(consumer.ack())));
        }
        assertThat(members()).containsExactly("b", "a");
        assertThat(node.vhost().ringWaits().lostOrders(RING)).isEmpty();
        assertThat(bodies).hasSizeGreaterThan(150); // The full queue may have refused some publishes.
        assertInOrder(bodies);
    }

    @Test
    void anUnbindWithdrawsADeferredBind() throws IOException {
        bindDuringAStalledMove(false);
        command(RingCatalogCommands.unbind(node, "a"));
        connect().consume("b", 0);
        publishUntilRetired();
        assertThat(members()).containsExactly("b");
    }

    @Test
    void cancellingARetirementAppliesItsDeferredBind() throws IOException {
        bindDuringAStalledMove(false);
        command(new Command.CancelRetirement(VHOST, RING, "a"));
        assertThat(members()).containsExactly("b", "a");
    }

    @Test
    void deletingTheQueueDropsItsDeferredBind() throws IOException {
        bindDuringAStalledMove(false);
        delete("a");
        assertThat(retirements()).isEmpty();
        assertThat(members()).containsExactly("b");
    }

    @Test
    void aBindToAnEmptyRingIsNotDeferred() throws IOException {
        bindDuringAStalledMove(false);
        delete("b");
        bind("a");
        assertThat(retirements()).isEmpty();
        assertThat(members()).containsExactly("a");
    }

    @Test
    void aRetirementLetsConsumersFinishAnEarlierRingWaitFirst() throws IOException {
        start(Map.of("x-ordered", true), Map.of(), Map.of());
        publish(20);
        RingClient consumer = consume("a");
        int older = ready("a") + 1;
        bind("c");
        command(RingCatalogCommands.retire("a"));
        run(2_000);
        for (int i = 0; i < older; i++) {
            consumer.ack();
            run(20);
        }
        run(3_000);
        assertThat(retirements()).isEmpty();
        assertThat(node.vhost().ringWaits().lostOrders(RING)).isEmpty();
    }

    /** The ways to empty a ring whose only queue is b. */
    enum Emptying {
        DELETE,
        UNBIND,
        WEIGHT,
        RING_FILE
    }

    private void empty(Emptying how) {
        switch (how) {
            case DELETE -> delete("b");
            case UNBIND -> command(RingCatalogCommands.unbind(node, "b"));
            case WEIGHT -> command(RingCatalogCommands.setWeights(List.of("b"), queue -> 0));
            case RING_FILE -> command(restore());
        }
    }

    private static Command restore(Command.Weight... runs) {
        return new Command.RestoreRing(
                VHOST, RING, new Command.RingArray(HashAlgorithm.JUMP, 0, List.of(runs)), OptionalLong.empty());
    }

    @ParameterizedTest
    @EnumSource
    void aDeferredBindTakesEffectWhenTheRingBecomesEmpty(Emptying how) throws IOException {
        bindDuringAStalledMove(false);
        empty(how);
        assertThat(retirements()).isEmpty();
        assertThat(members()).containsExactly("a");
        run(300);
        int backlog = ready("a");
        publish(KEYS);
        RingClient consumer = connect().consume("a", 0);
        run(200);
        assertThat(consumer.held()).hasSize(backlog + KEYS);
    }

    @Test
    void whileTheRingIsEmptyARetiringQueueServesItsOwnConsumers() throws IOException {
        bindDuringAStalledMove(false);
        command(RingCatalogCommands.unbind(node, "a"));
        RingClient consumer = consume("a");
        assertThat(consumer.held()).isEmpty();
        delete("b");
        run(2_000);
        assertThat(progress().obstacle()).contains("the ring has no queue");
        consumer.ack();
        consumer.close();
        run(100);
        int backlog = ready("a");
        bind("c");
        run(3_000);
        assertThat(retirements()).isEmpty();
        assertThat(ready("c")).isEqualTo(backlog);
    }

    @Test
    void noCommandBindsAnExchangeDuringARetirement() throws IOException {
        bindDuringAStalledMove(false);
        Command.Weight exchange = new Command.Weight(DestinationKind.EXCHANGE, "amq.fanout", 1);
        Command bind = new Command.Bind(
                VHOST,
                RING,
                DestinationKind.EXCHANGE,
                "amq.fanout",
                "1",
                FieldTable.EMPTY,
                node.broker().operator());
        for (Command command : List.of(
                bind,
                new Command.SetWeights(VHOST, RING, List.of(exchange), OptionalLong.empty()),
                restore(new Command.Weight(DestinationKind.QUEUE, "b", 1), exchange))) {
            assertRefused(command, "queue 'a' is retiring, and its messages can move only to queues");
        }
        connect().consume("b", 0);
        publishUntilRetired();
        command(bind);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMessageThatExpiresInARetiringQueueIsDeadLetteredToItsRing(boolean passesAnotherQueue) throws IOException {
        String exchange = passesAnotherQueue ? "amq.fanout" : RING;
        start(Map.of(), Map.of("x-message-ttl", 2_000, "x-dead-letter-exchange", exchange), Map.of());
        command(RingCatalogCommands.declareQueue(
                node, "delay", Map.of("x-message-ttl", 100, "x-dead-letter-exchange", RING)));
        bindToFanout("delay");
        publish(100);
        RingClient hanging = consume("a");
        command(RingCatalogCommands.retire("a"));
        run(3_000);
        assertThat(ready("b")).isEqualTo(published - hanging.held().size());
    }

    private RingClient retireAutomatically() throws IOException {
        start(Map.of("x-retire-after", 1_000), Map.of(), Map.of());
        RingClient consumer = connect().consume("b", 0);
        run(8_000);
        assertThat(members()).containsExactly("b");
        assertThat(retirements()).isEmpty();
        return consumer;
    }

    @Test
    void messagesThatReachARetiredQueueLaterMoveToo() throws IOException {
        retireAutomatically();
        crash();
        RingClient consumer = connect().consume("b", 0);
        for (String body : List.of("late", "later")) {
            publisher.publish("", "a", body, 0);
            run(5_000);
        }
        assertThat(consumer.held()).containsExactly("late", "later");
        assertThat(events(QueueEvent.Abandoned.class)).hasSize(1);
    }

    @Test
    void aNewQueueWithTheNameOfARetiredOneKeepsItsMessages() throws IOException {
        retireAutomatically();
        delete("a");
        command(RingCatalogCommands.declareQueue(node, "a", Map.of()));
        publisher.publish("", "a", "private", 0);
        run(5_000);
        assertThat(ready("a")).isOne();
        assertThat(node.vhost().retirements().allOf(RING)).isEmpty();
    }

    @Test
    void aRetiredQueueThatIsBoundElsewhereIsNoLongerEmptied() throws IOException {
        retireAutomatically();
        bindToFanout("a");
        assertThat(node.vhost().retirements().allOf(RING)).isEmpty();
    }

    @Test
    void aRetiredQueueReturnsToAnUnorderedRingWithoutAWaitAndWithAllItsTime() throws IOException {
        retireAutomatically();
        command(new Command.SetPolicy(
                VHOST, Policy.of("unordered", RING, Policy.Target.EXCHANGES, 0, Map.of("ordered", false), false)));
        publish(KEYS);
        bind("a");
        assertThat(node.vhost().ringWaits().all()).isEmpty();
        run(950);
        assertThat(members()).containsExactly("b", "a");
    }

    private List<String> members() {
        return Rings.require(node.vhost(), RING).bindingKeys().keySet().stream()
                .map(Destination::name)
                .toList();
    }

    @Test
    void aQueueWithoutConsumersRetiresByItselfUntilItIsBoundAgain() throws IOException {
        start(Map.of("x-retire-after", 5_000), Map.of(), Map.of());
        publish(100);
        RingClient ofB = consume("b");
        run(4_000);
        consume("a").close();
        run(4_500);
        assertThat(members()).containsExactly("a", "b");
        run(6_000);
        assertThat(members()).containsExactly("b");
        assertThat(Rings.require(node.vhost(), RING).history().get(0).user()).isEqualTo("x-retire-after");
        assertThat(events(QueueEvent.Abandoned.class)).containsExactly(new QueueEvent.Abandoned(RING, 5_000, null));
        bind("a");
        run(4_000);
        assertThat(members()).containsExactly("b", "a");
        ofB.close();
        assertAllInOrder("b");
    }

    @Test
    void anOutageOfAllConsumersRetiresNoQueue() throws IOException {
        start();
        Map<String, Object> definition = Map.of("retire-after", 5_000);
        command(new Command.SetPolicy(VHOST, Policy.of("p", RING, Policy.Target.EXCHANGES, 0, definition, false)));
        run(20_000);
        consume("b");
        run(4_000);
        assertThat(members()).containsExactly("a", "b");
        run(3_000);
        assertThat(members()).containsExactly("b");
    }

    @Test
    void aQueueThatCannotRetireIsReportedOnceAndDelaysNoOther() throws IOException {
        start(Map.of("x-retire-after", 1_000), Map.of(), Map.of());
        bind("c");
        bindToFanout("a");
        consume("b");
        run(8_000);
        assertThat(members()).containsExactly("a", "b");
        assertThat(events(QueueEvent.Abandoned.class))
                .filteredOn(event -> event.refusal() != null)
                .hasSize(1);
    }

    @Test
    void theLastQueueAndAQueueWithOtherBindingsCannotRetire() throws IOException {
        start();
        assertRefused(RingCatalogCommands.retire("a", "b"), "no queue would be left");
        bindToFanout("a");
        assertRefused(RingCatalogCommands.retire("a"), "also bound to exchange 'amq.fanout'");
    }

    private void bindToFanout(String queue) {
        command(new Command.Bind(
                VHOST,
                "amq.fanout",
                DestinationKind.QUEUE,
                queue,
                "",
                FieldTable.EMPTY,
                node.broker().operator()));
    }

    private void assertRefused(Command command, String reason) {
        CompletableFuture<?> done = node.broker().commands().administer(List.of(command));
        run(10);
        assertThat(done.handle((changes, failure) -> String.valueOf(failure)).join())
                .contains(reason);
    }
}
