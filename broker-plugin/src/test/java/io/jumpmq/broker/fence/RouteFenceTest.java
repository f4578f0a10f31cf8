package io.jumpmq.broker.fence;

import static io.jumpmq.broker.queue.port.PublishOutcome.ACCEPTED;
import static io.jumpmq.broker.queue.port.PublishOutcome.STALE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link RouteFence}, which keeps a publisher's messages in order while their route changes. The queues are fakes
 * that answer when the test tells them to, and the test advances the loop's clock. A queue <i>refuses</i> a message
 * that was routed with an outdated catalog.
 */
class RouteFenceTest implements LoopThread, RouteSource {
    private final List<Runnable> timers = new ArrayList<>();
    private final Loop loop = new Loop(0, this);
    private final List<String> sent = new ArrayList<>();
    private final Map<String, Publication> inFlight = new HashMap<>();
    private final List<String> confirms = new ArrayList<>();
    private final QueuePort a = queue("a");
    private final QueuePort b = queue("b");
    private final QueuePort c = queue("c");
    private long index = 10;
    private boolean isChanging;
    private long rounds;
    private long heldBytes;

    /**
     * If an ordered ring chose the route's first queue, that queue's epoch: a counter that rises whenever the ring
     * moves keys to or from the queue.
     */
    private long epoch = RouteVersion.CURRENT;

    private QueuePort[] route = {a};
    private final List<Receiver<Boolean>> catchUps = new ArrayList<>();
    private final RouteFence fence = new RouteFence(loop, this, message -> currentRoute(), bytes -> heldBytes += bytes);

    @Override
    public long version() {
        return isChanging ? CHANGING : index;
    }

    @Override
    public boolean mayLag() {
        return true;
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public long nextRound() {
        return ++rounds;
    }

    private Route currentRoute() {
        Route.Target[] targets = new Route.Target[route.length];
        Arrays.setAll(
                targets,
                i -> i == 0 && epoch != RouteVersion.CURRENT
                        ? new Route.Target(route[i], "ring", epoch)
                        : new Route.Target(route[i], null, RouteVersion.CURRENT));
        return new Route(index, true, targets);
    }

    private RouteVersion stamp(String label) {
        return inFlight.get(label).route();
    }

    @Override
    public void afterChange(Loop from, Runnable then) {
        from.schedule(then, 1);
    }

    @Override
    public void catchUp(Loop from, long outdated, Receiver<Boolean> done) {
        catchUps.add(done);
    }

    private void endCatchUp(boolean isDone) {
        loop.run(() -> catchUps.remove(0).receive(isDone));
    }

    @Override
    public void execute(Runnable task) {
        timers.add(task);
    }

    @Override
    public Timer schedule(Runnable task, long delayMillis) {
        timers.add(task);
        return () -> timers.remove(task);
    }

    @Override
    public long nowMillis() {
        return 1;
    }

    @Override
    public void failed(Throwable failure) {
        throw new AssertionError(failure);
    }

    private QueuePort queue(String name) {
        return (QueuePort) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {QueuePort.class}, (self, method, arguments) -> {
                    if (method.getName().equals("equals")) {
                        return self == arguments[0];
                    }
                    Publication publication = (Publication) arguments[1];
                    String label = publication.message().routingKeyText() + name;
                    sent.add(label);
                    inFlight.put(label, publication);
                    return null;
                });
    }

    private void publish(int number, int bytes) {
        Message message = BasicFormat.INSTANCE.message(
                "ring", Integer.toString(number).getBytes(UTF_8), MessageProperties.NONE, new byte[bytes]);
        Publication publication = new Publication(
                message, number, route.length, loop, (done, outcome) -> confirms.add(number + " " + outcome));
        loop.run(() -> fence.send(publication, currentRoute()));
    }

    private void answer(String label, PublishOutcome outcome) {
        loop.run(() -> inFlight.remove(label).answer(loop, outcome));
    }

    private void runTimers() {
        List<Runnable> due = List.copyOf(timers);
        timers.clear();
        due.forEach(Runnable::run);
    }

    private void changeRoute(QueuePort... newRoute) {
        route = newRoute;
        index++;
    }

    @Test
    void aMessageOnANewRouteIsHeldUntilAnEarlierRefusedOneIsResent() {
        publish(1, 0);
        changeRoute(b);
        publish(2, 0);
        assertThat(sent).containsExactly("1a");
        assertThat(stamp("1a").routedAt()).isEqualTo(10);

        answer("1a", STALE);
        endCatchUp(true);

        assertThat(sent).containsExactly("1a", "1b", "2b");
        assertThat(confirms).isEmpty();
    }

    @Test
    void noMessageIsHeldIfARouteChangeAffectsNoMessageInFlight() {
        publish(1, 0);
        changeRoute(a);
        publish(2, 0);

        assertThat(sent).containsExactly("1a", "2a");
        assertThat(stamp("2a").routedAt()).isEqualTo(11);
    }

    @Test
    void messagesWaitWhileACatalogChangeIsHalfApplied() {
        isChanging = true;
        publish(1, 0);
        runTimers();
        assertThat(sent).isEmpty();

        changeRoute(b);
        isChanging = false;
        runTimers();

        assertThat(sent).containsExactly("1b");
    }

    @Test
    void refusedMessagesAreResentInOrderWithoutARouteCheckButLaterOnesAreChecked() {
        publish(1, 0);
        publish(2, 0);
        answer("2a", STALE);
        assertThat(stamp("1a").routedAt()).isEqualTo(RouteVersion.STALE);
        publish(3, 0);
        answer("1a", STALE);
        assertThat(sent).containsExactly("1a", "2a");

        changeRoute(b);
        endCatchUp(true);
        assertThat(sent).containsExactly("1a", "2a", "1b", "2b", "3b");
        assertThat(stamp("2b").routedAt()).isEqualTo(RouteVersion.CURRENT);
        assertThat(stamp("1b").round()).isEqualTo(2);

        answer("1b", ACCEPTED);
        answer("2b", ACCEPTED);
        assertThat(sent).endsWith("3b");
        assertThat(stamp("3b").routedAt()).isEqualTo(11);
        assertThat(confirms).containsExactly("1 ACCEPTED", "2 ACCEPTED");
    }

    @Test
    void aQueueThatHasTheMessageDoesNotGetItAgain() {
        route = new QueuePort[] {a, b};
        publish(1, 0);
        changeRoute(a, c);
        answer("1a", ACCEPTED);
        answer("1b", STALE);
        endCatchUp(true);
        assertThat(confirms).isEmpty();

        answer("1c", PublishOutcome.REFUSED);

        assertThat(sent).containsExactly("1a", "1b", "1c");
        assertThat(confirms).containsExactly("1 REFUSED");
    }

    @Test
    void aDeletedQueueDoesNotFailAMessageThatIsRoutedAgain() {
        route = new QueuePort[] {a, b};
        publish(1, 0);
        changeRoute(b, c);
        answer("1a", PublishOutcome.DELETED);
        answer("1b", STALE);
        endCatchUp(true);
        answer("1b", ACCEPTED);
        answer("1c", ACCEPTED);

        assertThat(confirms).containsExactly("1 ACCEPTED");
    }

    @Test
    void aRefusedMessageThatHasBecomeUnroutableIsNotConfirmed() {
        publish(1, 0);
        changeRoute();
        answer("1a", STALE);
        endCatchUp(true);

        assertThat(confirms).containsExactly("1 DELETED");
    }

    @Test
    void aMessageCountsAsUnroutableOnlyAfterTheCatalogHasBeenRefreshed() {
        route = new QueuePort[0];
        publish(1, 0);
        publish(2, 0);
        endCatchUp(true);
        assertThat(confirms).containsExactly("1 UNROUTABLE");

        changeRoute(a);
        endCatchUp(true);

        assertThat(sent).containsExactly("2a");
    }

    @Test
    void anUnroutableMessageThatBecomesRoutableIsSentBeforeTheNext() {
        route = new QueuePort[0];
        publish(1, 0);
        changeRoute(a);
        publish(2, 0);

        assertThat(sent).containsExactly("1a", "2a");
    }

    @Test
    void heldMessagesAreNackedIfTheCatalogCannotBeRefreshed() {
        publish(1, 0);
        answer("1a", STALE);
        endCatchUp(false);
        assertThat(confirms).containsExactly("1 UNREACHABLE");

        assertThat(catchUps).isEmpty();
        publish(2, 0);

        assertThat(sent).containsExactly("1a", "2a");
    }

    @Test
    void heldMessagesAreCountedUntilTheyAreSent() {
        publish(1, 1 << 20);
        answer("1a", STALE);
        assertThat(heldBytes).isGreaterThan(1 << 20);
        endCatchUp(true);
        assertThat(heldBytes).isZero();
    }

    @Test
    void aMessageWithANewEpochIsHeldUntilEarlierOnesAreAnsweredEvenForTheSameQueue() {
        epoch = 1;
        publish(1, 0);
        epoch = 2;
        changeRoute(a);
        publish(2, 0);
        assertThat(sent).containsExactly("1a");
        answer("1a", ACCEPTED);
        assertThat(stamp("2a").epoch()).isEqualTo(2);
    }

    @Test
    void aMessageAcceptedByOneQueueOfAnOrderedRingIsNotResentToAnother() {
        epoch = 1;
        changeRoute(a, c);
        publish(1, 0);
        changeRoute(b, c);
        answer("1a", ACCEPTED);
        answer("1c", STALE);
        endCatchUp(true);
        assertThat(sent).containsExactly("1a", "1c", "1c");
    }
}
