package io.jumpmq.cluster.router;

import static io.jumpmq.broker.queue.PublishOutcome.ACCEPTED;
import static io.jumpmq.broker.queue.PublishOutcome.STALE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.cluster.router.CatalogFollower.Progress;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Queues that answer when the test tells them to, on a loop with a clock that it moves. */
class RingFenceTest implements LoopThread {
    private final List<Runnable> timers = new ArrayList<>();
    private final Loop loop = new Loop(0, this);
    private final List<String> sent = new ArrayList<>();
    private final Map<String, Publication> inFlight = new HashMap<>();
    private final List<String> confirms = new ArrayList<>();
    private final QueuePort a = queue("a");
    private final QueuePort b = queue("b");
    private final QueuePort c = queue("c");
    private Progress progress = new Progress(10, 0, false);
    private QueuePort[] route = {a};
    private int syncs;
    private long now = 1;
    private final RingFence fence = new RingFence(loop, () -> progress, () -> syncs++);

    @Override
    public void execute(Runnable task) {
        timers.add(task);
    }

    @Override
    public void schedule(Runnable task, long delayMillis) {
        timers.add(task);
    }

    @Override
    public long nowMillis() {
        return now;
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
        loop.run(() -> fence.send(publication, route, again -> route));
    }

    private void answer(String label, PublishOutcome outcome) {
        loop.run(() -> inFlight.remove(label).answer(loop, outcome));
        pass(2);
    }

    private void pass(long millis) {
        now += millis;
        List<Runnable> due = List.copyOf(timers);
        timers.clear();
        due.forEach(Runnable::run);
    }

    private void changeRing(QueuePort... newRoute) {
        route = newRoute;
        progress = new Progress(progress.index() + 1, progress.ringChanges() + 1, false);
    }

    @Test
    void aMessageByTheNewRingWaitsBehindOneThatIsRefusedLater() {
        publish(1, 0);
        changeRing(b);
        publish(2, 0);
        pass(100);
        assertThat(sent).containsExactly("1a");
        assertThat(fence.routedAt()).isEqualTo(10);

        answer("1a", STALE);

        assertThat(sent).containsExactly("1a", "1b", "2b");
        assertThat(fence.routedAt()).isEqualTo(11);
        assertThat(confirms).isEmpty();
    }

    @Test
    void refusedMessagesWaitForTheNewRingAndKeepTheirOrder() {
        publish(1, 0);
        publish(2, 0);
        answer("2a", STALE);
        publish(3, 0);
        answer("1a", STALE);
        assertThat(sent).containsExactly("1a", "2a");
        assertThat(syncs).isEqualTo(1);

        changeRing(b);
        pass(2);
        answer("1b", ACCEPTED);

        assertThat(sent).containsExactly("1a", "2a", "1b", "2b", "3b");
        assertThat(confirms).containsExactly("1 ACCEPTED");
    }

    @Test
    void aQueueThatHasTheMessageDoesNotGetItAgain() {
        route = new QueuePort[] {a, b};
        publish(1, 0);
        changeRing(a, c);
        answer("1a", ACCEPTED);
        answer("1b", STALE);
        assertThat(confirms).isEmpty();

        answer("1c", PublishOutcome.REFUSED);

        assertThat(sent).containsExactly("1a", "1b", "1c");
        assertThat(confirms).containsExactly("1 REFUSED");
    }

    @Test
    void aRefusedMessageWithoutANewQueueIsNotConfirmed() {
        publish(1, 0);
        changeRing();
        answer("1a", STALE);

        assertThat(confirms).containsExactly("1 DELETED");
    }

    @Test
    void aRefusalWithoutARingChangeIsRetriedInANewRound() {
        publish(1, 0);
        answer("1a", STALE);
        pass(1_000);

        assertThat(sent).containsExactly("1a", "1a");
        assertThat(fence.round()).isEqualTo(1);
    }

    @Test
    void unansweredMessagesMakePublishersWait() {
        publish(1, 17 << 20);
        assertThat(fence.isFull()).isTrue();

        answer("1a", ACCEPTED);

        assertThat(fence.isFull()).isFalse();
    }
}
