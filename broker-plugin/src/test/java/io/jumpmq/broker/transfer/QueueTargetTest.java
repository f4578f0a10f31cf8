package io.jumpmq.broker.transfer;

import static io.jumpmq.broker.queue.port.PublishOutcome.ACCEPTED;
import static io.jumpmq.broker.queue.port.PublishOutcome.DELETED;
import static io.jumpmq.broker.queue.port.PublishOutcome.REFUSED;
import static io.jumpmq.broker.queue.port.PublishOutcome.STALE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.fence.RouteSource;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.RouteVersion;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the rules by which {@link QueueTarget} keeps a transfer in order. The test supplies the routes, and answers for
 * the queues a and b, as if they ran on other nodes. "1>a" is the publish of message 1 to queue a.
 */
class QueueTargetTest extends TransferScenario implements QueueTarget.Sender, RouteSource {
    private final Map<String, Publication> unanswered = new LinkedHashMap<>();
    private final Route.Target a = new Route.Target(remoteQueue("a"), null, RouteVersion.CURRENT);
    private final Route.Target b = new Route.Target(remoteQueue("b"), null, RouteVersion.CURRENT);
    private final List<Boolean> firstRoutings = new ArrayList<>();
    private final ArrayDeque<Runnable> afterChange = new ArrayDeque<>();
    private final ArrayDeque<Receiver<Boolean>> catchUps = new ArrayDeque<>();

    /** Null while the sender makes messages wait. */
    private List<Route.Target> route = List.of(a);

    private Runnable duringRouting = () -> {};
    private long version = 1;
    private long rounds;
    private boolean isRouter;
    private int awaitedAnswers;
    private QueueTarget target;
    private Transfer transfer;

    private QueuePort remoteQueue(String name) {
        return (QueuePort) Proxy.newProxyInstance(
                QueuePort.class.getClassLoader(),
                new Class<?>[] {QueuePort.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "publish" -> {
                        Publication publication = (Publication) arguments[1];
                        yield unanswered.put(nameOf(publication.message()) + ">" + name, publication);
                    }
                    case "name" -> name;
                    case "hashCode" -> name.hashCode();
                    case "equals" -> ((QueuePort) arguments[0]).name().equals(name);
                    default -> throw new AssertionError(method);
                });
    }

    @Override
    public QueueTarget.Routed route(Delivery delivery, boolean isFirst) {
        firstRoutings.add(isFirst);
        List<Route.Target> found = route;
        duringRouting.run();
        return found == null ? null : new QueueTarget.Routed(delivery.message(), found.toArray(Route.Target[]::new));
    }

    @Override
    public void sending(Message message, QueuePort[] queues) {
        awaitedAnswers++;
    }

    @Override
    public void answered() {
        awaitedAnswers--;
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public boolean mayLag() {
        return isRouter;
    }

    @Override
    public long index() {
        return isRouter ? 100 + version : RouteVersion.CURRENT;
    }

    @Override
    public long nextRound() {
        return ++rounds;
    }

    @Override
    public void afterChange(Loop from, Runnable then) {
        afterChange.add(then);
    }

    @Override
    public void catchUp(Loop from, long outdated, Receiver<Boolean> done) {
        catchUps.add(done);
    }

    @BeforeEach
    void start() {
        declare(Map.of());
        begin(null);
    }

    private void begin(Pacing pacing) {
        target = new QueueTarget(loop, node.broker().catalog(), this, pacing, this);
        transfer = new Transfer(IDLE_SOURCE, target, Transfer.UNLIMITED, this);
        run(transfer::start);
    }

    private void offer(String... bodies) {
        Stream.of(bodies).forEach(body -> run(() -> transfer.offer(new Delivery(message(body), 0, 1, 0, 0))));
    }

    private void answer(String publish, PublishOutcome outcome) {
        run(() -> unanswered.remove(publish).answer(loop, outcome));
    }

    private void reroute(Route.Target... queues) {
        route = List.of(queues);
        version++;
    }

    private void endCatchUp(boolean isDone) {
        run(() -> catchUps.remove().receive(isDone));
    }

    private void assertInFlight(String... publishes) {
        assertThat(unanswered.keySet()).containsExactly(publishes);
    }

    private RouteVersion stampOf(String publish) {
        return unanswered.get(publish).route();
    }

    private boolean isStale(String publish) {
        return stampOf(publish).routedAt() == RouteVersion.STALE;
    }

    private void apply(Change change) {
        node.broker().commands().loop().submit(node.broker().catalog()::apply, change);
        run(() -> {});
    }

    @Test
    void aMessageIsTransferredOnceAllItsQueuesHaveAcceptedIt() {
        reroute(a, b);
        offer("1");
        answer("1>b", ACCEPTED);
        assertThat(transfer.transferred()).isZero();
        assertThat(awaitedAnswers).isOne();

        answer("1>a", ACCEPTED);

        assertThat(transfer.transferred()).isOne();
        assertThat(awaitedAnswers).isZero();
    }

    @Test
    void theMessagesInFlightShareARoundAndARetryBeginsANewOne() {
        offer("1", "2");
        long round = stampOf("1>a").round();
        assertThat(stampOf("2>a").round()).isEqualTo(round);
        answer("1>a", REFUSED);
        answer("2>a", STALE);
        assertThat(events).containsExactly("queue 'a' is full");
        assertThat(catchUps).isEmpty();

        run(transfer::retry);
        assertThat(stampOf("1>a").round()).isNotEqualTo(round);
        answer("1>a", ACCEPTED);
        offer("3");

        assertThat(stampOf("3>a").round()).isEqualTo(stampOf("2>a").round());
        assertThat(firstRoutings).containsExactly(true, true, false, false, true);
    }

    @Test
    void aRefusalMarksTheLaterPublishesToThatQueueAsStaleAndNoMessageFollows() {
        reroute(a, b);
        offer("1", "2");

        answer("1>b", REFUSED);
        offer("3");

        assertInFlight("1>a", "2>a", "2>b");
        assertThat(isStale("2>b")).isTrue();
        assertThat(isStale("2>a")).isFalse();
    }

    @Test
    void aStopMarksAllUnansweredPublishesAsStale() {
        reroute(a, b);
        offer("1", "2");
        answer("2>a", ACCEPTED);
        answer("2>b", ACCEPTED);

        run(target::stop);

        assertThat(List.of("1>a", "1>b")).allMatch(this::isStale);
    }

    @Test
    void aMessageTakesANewRouteOnlyOnceThoseOnTheOldOneAreAnswered() {
        offer("1", "2");
        reroute(b);
        offer("3");
        answer("2>a", ACCEPTED);
        assertInFlight("1>a");

        answer("1>a", ACCEPTED);
        offer("4");

        assertInFlight("3>b", "4>b");
    }

    @Test
    void noMessageIsRoutedWhileAChangeIsPartlyApplied() {
        version = CHANGING;
        offer("1", "2");
        assertThat(firstRoutings).isEmpty();
        assertThat(afterChange).hasSize(1);

        version = 2;
        run(afterChange.remove());

        assertInFlight("1>a", "2>a");
    }

    @Test
    void aRouteIsDiscardedIfTheCatalogHasChangedMeanwhile() {
        duringRouting = () -> {
            duringRouting = () -> {};
            reroute(b);
        };
        offer("1");
        assertInFlight();

        run(afterChange.remove());

        assertInFlight("1>b");
    }

    @Test
    void aMessageWaitsWhileItsSenderGivesNoRoute() {
        route = null;
        offer("1");

        route = List.of(a);
        run(transfer::resume);

        assertInFlight("1>a");
        assertThat(events).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"STALE", "DELETED"})
    void messagesWithAnOutdatedRouteAreRoutedAgainOnceTheCatalogHasCaughtUp(PublishOutcome outcome) {
        offer("1", "2");
        answer("1>a", outcome);
        answer("2>a", outcome);
        assertInFlight();
        assertThat(catchUps).hasSize(1);

        reroute(b);
        endCatchUp(true);

        assertInFlight("1>b", "2>b");
        assertThat(events).isEmpty();
    }

    @Test
    void anOutdatedRouteWaitsForTheCatalogAlthoughAnotherQueueHasRefusedALaterMessageFirst() {
        reroute(a, b);
        offer("1", "2");
        answer("1>b", ACCEPTED);
        answer("2>b", REFUSED);
        answer("1>a", STALE);
        answer("2>a", STALE);
        assertInFlight();

        endCatchUp(true);

        assertInFlight("1>a", "2>a", "2>b");
        assertThat(events).isEmpty();
    }

    @Test
    void theQueuesThatFindARouteOutdatedShareOneCatchUp() {
        reroute(a, b);
        offer("1");

        answer("1>a", STALE);
        answer("1>b", DELETED);

        assertThat(catchUps).hasSize(1);
    }

    @Test
    void aStaleAnswerAfterTheSameQueuesRefusalCountsAsThatRefusal() {
        offer("1", "2");

        answer("2>a", REFUSED);
        answer("1>a", STALE);

        assertInFlight();
        assertThat(events).containsExactly("queue 'a' is full");
        assertThat(catchUps).isEmpty();
    }

    @Test
    void aMissedCatchUpFailsTheTransferOnce() {
        offer("1");
        answer("1>a", STALE);

        endCatchUp(false);
        assertThat(events).containsExactly("the current routes cannot be read from the cluster");
        assertInFlight();

        run(transfer::retry);
        assertInFlight("1>a");
    }

    @Test
    void aPublishOfANodeCarriesTheAvailabilityThatItKnows() {
        apply(new Change.AvailabilityChanged(new NodeAvailability(7, List.of(), List.of(), List.of())));
        reroute(new Route.Target(a.queue(), "ring", 3));

        offer("1");

        assertThat(stampOf("1>a")).isEqualTo(new RouteVersion(3, RouteVersion.CURRENT, rounds, 7));
    }

    @Test
    void aRouterCatchesUpFirstAndItsPublishesCarryItsIndex() {
        isRouter = true;
        begin(null);
        offer("1");
        assertInFlight();

        endCatchUp(true);

        assertThat(stampOf("1>a")).isEqualTo(new RouteVersion(RouteVersion.CURRENT, index(), rounds));
    }

    @Test
    void aMessageWithoutAQueueFails() {
        reroute();
        offer("1");

        assertThat(events).containsExactly(UNROUTABLE);
        assertThat(transfer.transferred()).isZero();
        assertThat(awaitedAnswers).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "STALE, REFUSED, queue 'b' is full",
        "REFUSED, DELETED, queue 'a' is full",
        "UNREACHABLE, REFUSED, queue 'a' is unreachable"
    })
    void theFirstFailureThatANewRouteCannotCureIsReported(PublishOutcome ofA, PublishOutcome ofB, String reason) {
        reroute(a, b);
        offer("1");

        answer("1>a", ofA);
        answer("1>b", ofB);

        assertThat(events).containsExactly(reason);
    }

    /** Sends message 1 to two queues, of which only a accepts it. */
    private void failPartly(Route.Target toA) {
        reroute(toA, b);
        offer("1");
        answer("1>a", ACCEPTED);
        answer("1>b", REFUSED);
    }

    @Test
    void eachRetryGoesOnlyToTheQueuesThatLackTheMessage() {
        failPartly(a);
        reroute(a, b, new Route.Target(remoteQueue("c"), null, RouteVersion.CURRENT));

        run(transfer::retry);
        assertInFlight("1>b", "1>c");
        answer("1>b", ACCEPTED);
        answer("1>c", REFUSED);
        run(transfer::retry);

        assertInFlight("1>c");
    }

    @Test
    void aRetrySkipsTheNewOwnerOfAKeyWhoseOrderedRingHasTheMessage() {
        failPartly(new Route.Target(a.queue(), "ring", 1));
        reroute(new Route.Target(remoteQueue("c"), "ring", 2), b);

        run(transfer::retry);

        assertInFlight("1>b");
    }

    @Test
    void aMessageIsTransferredIfTheQueueThatLacksItHasLeftItsRoute() {
        failPartly(a);
        offer("2");
        reroute(a);

        run(transfer::retry);

        assertThat(transfer.transferred()).isOne();
        assertInFlight("2>a");
    }

    @ParameterizedTest
    @CsvSource({"UNKNOWN, false, true", "REFUSED, true, true", "REFUSED, false, false", "UNREACHABLE, false, false"})
    void aRetryIsFlaggedIfAQueueMayHaveTheMessage(PublishOutcome outcome, boolean wasResent, boolean isFlagged) {
        offer("1");
        if (wasResent) {
            unanswered.get("1>a").markResent();
        }
        answer("1>a", outcome);

        run(transfer::retry);

        assertThat(unanswered.get("1>a").isResent()).isEqualTo(isFlagged);
    }

    @Test
    void aRedeliveredMessageIsFlaggedBecauseAnEarlierTransferMayHaveSentIt() {
        run(() -> transfer.offer(new Delivery(message("1"), 0, 1, Delivery.POSSIBLY_ACQUIRED, 0)));
        assertThat(unanswered.get("1>a").isResent()).isTrue();
    }

    @Test
    void aPacedTargetWaitsForTheEndOfAnAlarmUnlessItHasStopped() {
        reroute(new Route.Target(queue.port(), null, RouteVersion.CURRENT));
        MemoryBudget memory = node.broker().memory();
        memory.limit(0);
        begin(node.broker().backpressure().pacing(loop));
        offer("of the stopped target");
        run(target::stop);
        begin(node.broker().backpressure().pacing(loop));
        offer("1");
        assertThat(drain()).isEmpty();

        run(() -> memory.limit(1 << 26));

        assertThat(drain()).containsExactly("1");
    }
}
