package io.jumpmq.simulation;

import static io.jumpmq.simulation.QueueRules.DEAD_LETTER_EXCHANGE;
import static io.jumpmq.simulation.QueueRules.UNLIMITED;
import static io.jumpmq.simulation.QueueRules.oneOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.simulation.NaiveQueue.Consumer;
import io.jumpmq.simulation.NaiveQueue.DeadLetter;
import io.jumpmq.simulation.NaiveQueue.Message;
import io.jumpmq.simulation.SimulatedClient.Content;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedStore;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A seeded simulation of one queue with random {@link QueueRules}, in a whole broker on simulated disks, under random
 * AMQP operations, memory limits, restarts and leader transfers. After each operation the broker runs until it is idle,
 * and its deliveries, confirms, dead letters and statistics must equal those of a {@link NaiveQueue}.
 */
final class QueueStory extends Story {
    private static final String QUEUE = "work";
    private static final String DEAD_LETTERS = "dead";
    private static final int CONTROL = 1;
    private static final int FIRST_WORKER = 2;
    private static final int WORKERS = 3;
    private static final long AMPLE_MEMORY = 1L << 30;
    private static final long DEAD_LETTER_RETRY_MILLIS = 1_000;
    private static final long CREDIT_RETRY_MILLIS = 100;
    private static final long CREDIT_STEP_MILLIS = 2;
    private static final long MAX_CREDIT_DELAY_MILLIS = 500;
    private static final int MAX_IDLE_SECONDS = 3;
    private static final int LARGE_BODY_BYTES = 120_000;

    /** As long as its unacknowledged messages total fewer bytes than this, a queue never has to wait for memory. */
    private static final long SAFE_UNACKNOWLEDGED_BYTES = 768 << 10;

    private record Received(
            int channel, Method method, @Nullable Content content) {}

    /** A channel that consumes and gets. */
    private static final class Worker {
        final int channel;
        final NavigableMap<Long, Message> held = new TreeMap<>();

        @Nullable Consumer consumer;

        Worker(int channel) {
            this.channel = channel;
        }
    }

    private final QueueRules rules;
    private final NaiveQueue model;
    private final int maxBodyBytes;
    private final boolean setsExpiration;
    private final boolean handsOver;
    private final boolean drains;
    private final List<Worker> workers = new ArrayList<>();

    /** Deliveries from the queue that the model has not matched yet. */
    private final Deque<Received> deliveries = new ArrayDeque<>();

    /** All else that the broker sent during the last operation, except confirms. */
    private final List<Received> replies = new ArrayList<>();

    private final Set<String> expectedConfirms = new HashSet<>();
    private final Set<String> expectedNacks = new HashSet<>();

    private SimulatedDisk catalogDisk = new SimulatedDisk();
    private SimulatedDisk messageDisk = new SimulatedDisk();
    private long memoryBytes;
    private boolean hasDeadLetterRoute = true;
    private boolean deadLettersHaveWaited;
    private int lastId;
    private long epoch = 1;
    private SimulatedNode node;
    private HandedOverQueue port;
    private Loop clientLoop;
    private SimulatedClient client;
    private ConfirmLedger.Account account;

    @SuppressWarnings("NullAway.Init") // run() starts the node, which sets the fields.
    QueueStory(long seed) {
        super(seed);
        rules = QueueRules.draw(random, seed % 3 == 0);
        model = new NaiveQueue(rules, this::expectDelivery);
        maxBodyBytes = oneOf(random, 300, 300, 5_000, 5_000, 40_000, LARGE_BODY_BYTES);
        setsExpiration = random.nextBoolean();
        memoryBytes = drawMemory();
        handsOver = seed % 2 == 1;
        drains = seed % 3 != 2;
    }

    @Override
    protected void run() throws IOException {
        start(1_700_000_000_000L);
        call(CONTROL, new Method.QueueDeclare(QUEUE, false, true, false, false, false, rules.arguments()));
        call(CONTROL, new Method.QueueDeclare(DEAD_LETTERS, false, true, false, false, false, FieldTable.EMPTY));
        bindDeadLetters();
        try {
            for (int left = 100 + random.nextInt(150); left > 0; left--) {
                operate();
                compare();
            }
            drain();
        } catch (NaiveQueue.UnspecifiedException e) {
            counts.add("stories that ended early");
        }
    }

    @Override
    protected String describe() {
        return rules + "\nMemory limit " + memoryBytes + "; the model has " + model;
    }

    private void operate() throws IOException {
        Worker worker = workers.get(random.nextInt(WORKERS));
        switch (random.nextInt(handsOver ? 43 : 40)) {
            case 0, 1, 2, 3, 4, 5, 6 -> publish();
            case 7 -> rejectManyDuringAlarm(worker);
            case 8, 9, 10 -> repeat(40, this::publish);
            case 11, 12, 13 -> get(worker, random.nextInt(4) == 0);
            case 14, 15 -> repeat(20, () -> get(worker, false));
            case 16, 17, 18, 19, 20, 21, 22, 23, 24 -> settleDeliveries(worker);
            case 25, 26, 27 -> consumeOrCancel(worker);
            case 28 -> reopen(worker);
            case 29, 30, 31 -> advance(random.nextInt(random.nextBoolean() ? 200 : 3_000));
            case 32, 33 -> limitMemory(random.nextInt(3) == 0 ? 0 : drawMemory());
            case 34 -> compareDeadLetters();
            case 35 -> toggleDeadLetterRoute();
            case 36 -> changePolicy();
            case 37 -> restart(random.nextBoolean());
            case 38 -> purge();
            case 40, 41, 42 -> handOver();
            default -> {
                trace("page out");
                node.pageOut();
                rest();
            }
        }
    }

    private void repeat(int maxTimes, Runnable operation) {
        for (int left = 1 + random.nextInt(maxTimes); left > 0; left--) {
            operation.run();
            compare();
        }
    }

    // Operations: each goes to the broker first, then to the model.

    private void publish() {
        long ttl = setsExpiration && random.nextInt(3) == 0 ? random.nextInt(6) * 700L : UNLIMITED;
        Message message = new Message(
                ++lastId, 10 + random.nextInt(maxBodyBytes), random.nextInt(10), random.nextInt(4) > 0, ttl);
        trace("publish " + message + ", " + message.bytes + " bytes" + (ttl == UNLIMITED ? "" : ", TTL " + ttl));
        MessageProperties properties = new MessageProperties(
                null,
                null,
                null,
                message.persistent ? 2 : 1,
                message.priority,
                null,
                null,
                ttl == UNLIMITED ? null : Long.toString(ttl),
                null,
                null,
                null,
                null,
                null,
                null);
        if (rules.atLeastOnce()) {
            releaseDeadLetters(); // Dead letters that still wait in the queue count towards its length limit.
        }
        String name = account.publish(QUEUE);
        boolean hadAlarm = !node.broker().backpressure().alarms().isEmpty();
        client.publish(CONTROL, "", QUEUE, properties, body(message));
        rest();
        awaitDecoding();
        if (client.isHeldByAlarm()) {
            counts.add("blocked publishes");
            withAmpleMemory(this::rest);
        }
        // In runs with leader transfers, the node acts as a cluster node does: it reads a publish even during an alarm,
        // and holds it back until it next checks the alarm.
        if (handsOver && hadAlarm) {
            withAmpleMemory(() -> {
                clientLoop.run(client::mustWait);
                rest();
            });
        }
        (model.publish(message) ? expectedConfirms : expectedNacks).add(name);
    }

    private void get(Worker worker, boolean noAck) {
        trace("get on channel " + worker.channel + (noAck ? ", no-ack" : ""));
        boolean mayLackMemory = mayLackMemory();
        Received reply = call(worker.channel, new Method.BasicGet(QUEUE, noAck));
        if (reply.method instanceof Method.ChannelClose close) {
            assertThat(close.replyCode()).isEqualTo(406);
            assertThat(!noAck && mayLackMemory).as("may fail: %s", close).isTrue();
            counts.add("gets without memory");
            send(worker.channel, new Method.ChannelCloseOk());
            closed(worker, true);
            return;
        }
        Optional<Message> expected = model.get(noAck);
        assertThat(reply.method)
                .isInstanceOf(expected.isEmpty() ? Method.BasicGetEmpty.class : Method.BasicGetOk.class);
        if (reply.method instanceof Method.BasicGetOk ok) {
            expect(expected.orElseThrow(), reply, ok.redelivered());
            counts.add(node.broker().backpressure().alarms().isEmpty() ? "gets" : "gets during an alarm");
            if (!noAck) {
                worker.held.put(ok.deliveryTag(), expected.orElseThrow());
            }
        }
    }

    private void settleDeliveries(Worker worker) {
        if (worker.held.isEmpty()) {
            return;
        }
        long tag = List.copyOf(worker.held.keySet()).get(random.nextInt(worker.held.size()));
        boolean multiple = random.nextBoolean() && !rules.hasRetry();
        Map<Long, Message> chosen = worker.held.subMap(multiple ? 0 : tag, true, tag, true);
        List<Message> messages = List.copyOf(chosen.values());
        chosen.clear();
        boolean leadsToTrial = messages.get(0).hasSeenDeparture && model.isDeparting(messages.get(0));
        switch (random.nextInt(leadsToTrial ? 2 : 0, 5)) {
            case 0, 1 -> {
                trace("requeue " + messages);
                counts.add("deliveries returned after a cancel", model.isDeparting(messages.get(0)) ? 1 : 0);
                send(
                        worker.channel,
                        rules.hasRetry()
                                ? new Method.BasicReject(tag, true)
                                : new Method.BasicNack(tag, multiple, true));
                if (rules.hasRetry()) { // The broker holds a reject back until a frame shows that no cancel follows.
                    call(worker.channel, new Method.ChannelFlow(true));
                }
                model.requeue(messages);
            }
            case 2 -> {
                trace("reject " + messages);
                send(worker.channel, new Method.BasicNack(tag, multiple, false));
                model.reject(messages);
            }
            default -> {
                trace("acknowledge " + messages);
                send(worker.channel, new Method.BasicAck(tag, multiple));
                model.acknowledge(messages);
            }
        }
    }

    /** Rejects many messages during a memory alarm. With large messages, this uses up the credit for dead letters. */
    private void rejectManyDuringAlarm(Worker worker) throws IOException {
        limitMemory(0);
        repeat(30, () -> get(worker, false));
        if (!worker.held.isEmpty()) {
            List<Message> messages = List.copyOf(worker.held.values());
            trace("reject " + messages);
            send(worker.channel, new Method.BasicNack(worker.held.lastKey(), true, false));
            worker.held.clear();
            model.reject(messages);
            compare();
        }
        if (waitingDeadLetters() > 0 && random.nextBoolean()) {
            restart(false);
        }
    }

    private void consumeOrCancel(Worker worker) {
        Consumer current = worker.consumer;
        if (current != null) {
            trace("cancel " + current.tag());
            call(worker.channel, new Method.BasicCancel(current.tag(), false));
            worker.consumer = null;
            model.cancel(current);
            return;
        }
        model.consume(consume(worker, random.nextInt(12) == 0));
    }

    private Consumer consume(Worker worker, boolean noAck) {
        Consumer consumer = new Consumer("c" + ++lastId, oneOf(random, 1, 1, 2, 3, 5, 20, 0), noAck, random.nextInt(3));
        trace("consume on channel " + worker.channel + ": " + consumer);
        FieldTable arguments = FieldTable.of(Map.of("x-priority", consumer.priority()));
        call(worker.channel, new Method.BasicQos(0, consumer.prefetch(), false));
        call(worker.channel, new Method.BasicConsume(QUEUE, consumer.tag(), false, noAck, false, false, arguments));
        worker.consumer = consumer;
        return consumer;
    }

    private void reopenAll() {
        for (Worker worker : workers) {
            reopen(worker);
            model.holdBackDeadLetters(Math.max(0, waitingDeadLetters()));
        }
    }

    private void reopen(Worker worker) {
        boolean isDrained = drains && random.nextInt(4) == 0;
        while (!isDrained && avoidSecondDeparture(worker)) {
            compare();
        }
        trace("close channel " + worker.channel + (isDrained ? " for a drain" : ""));
        counts.add("drained deliveries", isDrained ? worker.held.size() : 0);
        node.broker().queues().interruptClients(isDrained);
        call(worker.channel, new Method.ChannelClose(200, "", 0, 0));
        node.broker().queues().interruptClients(false);
        closed(worker, !isDrained);
    }

    /** Acknowledges one delivery whose next departure would lead to a trial. Returns whether there was one. */
    private boolean avoidSecondDeparture(Worker worker) {
        Optional<Long> tag = worker.held.keySet().stream()
                .filter(held -> worker.held.get(held).hasSeenDeparture)
                .findFirst();
        if (tag.isPresent()) {
            Message message = worker.held.remove(tag.get());
            trace("acknowledge " + message);
            send(worker.channel, new Method.BasicAck(tag.get(), false));
            model.acknowledge(List.of(message));
        }
        return tag.isPresent();
    }

    private void closed(Worker worker, boolean isDeparture) {
        model.closeChannel(worker.consumer, List.copyOf(worker.held.values()), isDeparture);
        openAgain(worker);
    }

    private void openAgain(Worker worker) {
        worker.consumer = null;
        worker.held.clear();
        call(worker.channel, new Method.ChannelOpen());
    }

    private void purge() {
        releaseDeadLetters();
        trace("purge");
        assertThat(call(CONTROL, new Method.QueuePurge(QUEUE, false)).method)
                .isEqualTo(new Method.QueuePurgeOk(model.purge()));
    }

    private void advance(long millis) {
        trace("advance " + millis + " ms");
        node.advance(millis);
        rest();
        model.advance(millis);
    }

    private long drawMemory() {
        return oneOf(random, 20_000L, 100_000L, 400_000L, AMPLE_MEMORY);
    }

    /** Sets the memory limit. A limit of 0 raises the alarm, as if other queues had filled the memory. */
    private void limitMemory(long bytes) {
        trace("limit memory to " + bytes);
        memoryBytes = bytes;
        node.broker().memory().limit(bytes);
        rest();
    }

    private void withAmpleMemory(Runnable action) {
        node.broker().memory().limit(AMPLE_MEMORY);
        action.run();
        node.broker().memory().limit(memoryBytes);
        rest();
    }

    private void changePolicy() {
        long ttl = oneOf(random, UNLIMITED, UNLIMITED, 1_500L);
        long maxLength = oneOf(random, UNLIMITED, UNLIMITED, random.nextLong(30));
        trace("set a policy: message-ttl " + ttl + ", max-length " + maxLength);
        Policy policy = Policy.of(
                "limits", QUEUE, Policy.Target.QUEUES, 0, Map.of("message-ttl", ttl, "max-length", maxLength), false);
        var done = node.broker().commands().administer(List.of(new Command.SetPolicy(SimulatedNode.VHOST, policy)));
        rest();
        assertThat(done).isCompleted();
        model.follow(rules.withPolicy(ttl, maxLength));
    }

    private void toggleDeadLetterRoute() {
        releaseDeadLetters();
        hasDeadLetterRoute = !hasDeadLetterRoute;
        trace((hasDeadLetterRoute ? "bind" : "unbind") + " the dead-letter queue");
        counts.add("retried dead letters", model.pendingDeadLetters());
        model.routeDeadLetters(hasDeadLetterRoute);
        if (hasDeadLetterRoute) {
            bindDeadLetters();
            advance(DEAD_LETTER_RETRY_MILLIS);
        } else {
            call(CONTROL, new Method.QueueUnbind(DEAD_LETTERS, DEAD_LETTER_EXCHANGE, "", FieldTable.EMPTY));
        }
    }

    private void bindDeadLetters() {
        call(CONTROL, new Method.QueueBind(DEAD_LETTERS, DEAD_LETTER_EXCHANGE, "", false, FieldTable.EMPTY));
    }

    /** Stops or kills the idle broker, and starts it again. {@code BrokerStory} covers power loss at any step. */
    private void restart(boolean crash) throws IOException {
        awaitConfirms();
        if (!crash) {
            reopenAll();
        }
        if (crash || rules.quorum()) {
            // Let waiting dead letters leave first, because the model already has them in the dead-letter queue. A
            // crash may undo their deaths. And a quorum queue would keep transient ones over a restart, whereas the
            // dead-letter queue loses them.
            releaseDeadLetters();
        }
        counts.add("dead letters that wait across a restart", waitingDeadLetters());
        if (crash) {
            node.kill();
        } else {
            client.hangUp();
            node.stop();
        }
        long downtimeMillis = random.nextInt(3_000);
        trace((crash ? "crash" : "stop") + ", and start after " + downtimeMillis + " ms");
        catalogDisk = catalogDisk.kill();
        messageDisk = messageDisk.kill();
        start(node.nowMillis() + downtimeMillis);
        model.restart(crash, downtimeMillis);
        counts.add("recovered messages", model.ready());
    }

    /**
     * Replaces the queue's leader with a new one on the same log. Consumers keep their subscriptions and deliveries.
     */
    private void handOver() {
        awaitConfirms();
        trace("hand over");
        counts.add("claims", port.handOver(node, clientLoop, ++epoch));
        rest();
        model.handOver();
    }

    private void start(long nowMillis) throws IOException {
        Simulation simulation = Simulation.anyOrder(random, nowMillis);
        SimulatedStore store = new SimulatedStore(simulation, catalogDisk, messageDisk);
        port = new HandedOverQueue(QUEUE, store.messages());
        node = new SimulatedNode(
                simulation,
                store,
                new SimulatedNode.Shape(
                        3,
                        memoryBytes,
                        maxBodyBytes == LARGE_BODY_BYTES ? 512 << 10 : 16 << 20,
                        loops -> handsOver ? port : QueuePlacement.HERE));
        node.drawTurns();
        clientLoop = node.loops().get(random.nextInt(node.loops().size()));
        client = new SimulatedClient(node, 1, clientLoop, this::received);
        account = ledger.openAccount();
        send(CONTROL, new Method.ChannelOpen());
        call(CONTROL, new Method.ConfirmSelect(false));
        workers.clear();
        for (int channel = FIRST_WORKER; channel < FIRST_WORKER + WORKERS; channel++) {
            workers.add(new Worker(channel));
            call(channel, new Method.ChannelOpen());
        }
    }

    /** Consumes all messages, and checks that the broker then holds no memory for them. */
    private void drain() {
        reopenAll();
        if (!hasDeadLetterRoute) {
            toggleDeadLetterRoute();
        }
        if (rules.hasRetry()) {
            endWithCrashLoop();
        }
        while (model.ready() > 0) {
            get(workers.get(0), true);
        }
        awaitConfirms();
        compareDeadLetters();
        client.hangUp();
        node.settle();
        assertThat(node.broker().memory().heldBytes())
                .as("memory in use when all queues are empty")
                .isZero();
    }

    /** Lets the workers consume all messages, of which one is fatal. */
    private void endWithCrashLoop() {
        limitMemory(drawMemory());
        repeat(40, this::publish);
        awaitConfirms();
        compareDeadLetters();
        List<Message> fresh = model.readyMessages().stream()
                .filter(message -> !message.hasSeenDeparture)
                .toList();
        if (fresh.isEmpty()) {
            return;
        }
        Message fatal = fresh.get(random.nextInt(fresh.size()));
        CrashLoop loop = new CrashLoop(model.readyMessages(), fatal, rules.deliveryLimit());
        model.purge();
        for (int idleSeconds = 0; figures().ready() + figures().unacknowledged() > 0; ) {
            workers.stream().filter(worker -> worker.consumer == null).forEach(worker -> consume(worker, false));
            if (!processOne(loop)) {
                assertThat(++idleSeconds).as("seconds without a delivery").isLessThan(MAX_IDLE_SECONDS);
                advance(1_000);
            }
        }
        counts.add("crash loops with a trial", loop.hasFoundCause() ? 1 : 0);
        assertThat(loop.unprocessed()).as("unprocessed messages").allMatch(model::mayHaveDied);
        for (Worker worker : workers) {
            call(worker.channel, new Method.ChannelClose(200, "", 0, 0));
        }
        releaseDeadLetters();
        call(CONTROL, new Method.QueuePurge(DEAD_LETTERS, false));
    }

    /** Lets one worker process its oldest delivery. Returns false if none has any. */
    private boolean processOne(CrashLoop loop) {
        for (Received received = deliveries.poll(); received != null; received = deliveries.poll()) {
            Method.BasicDeliver deliver = (Method.BasicDeliver) received.method;
            Worker worker = workers.get(received.channel - FIRST_WORKER);
            trace("channel " + worker.channel + " gets " + name(received));
            Message message = loop.delivered(name(received), worker.held.values());
            expect(message, received, deliver.redelivered());
            worker.held.put(deliver.deliveryTag(), message);
        }
        List<Worker> busy = workers.stream().filter(one -> !one.held.isEmpty()).toList();
        if (!busy.isEmpty()) {
            Worker worker = busy.get(random.nextInt(busy.size()));
            Map.Entry<Long, Message> oldest = worker.held.pollFirstEntry();
            trace("channel " + worker.channel + " processes " + oldest.getValue());
            if (loop.process(worker.channel, oldest.getValue())) {
                send(worker.channel, new Method.BasicAck(oldest.getKey(), false));
            } else {
                call(worker.channel, new Method.ChannelClose(200, "", 0, 0));
                openAgain(worker);
            }
        }
        return !busy.isEmpty();
    }

    // The client's connection.

    private void send(int channel, Method method) {
        replies.clear();
        client.send(channel, method);
        rest();
        awaitDecoding();
    }

    /** Lets time pass while the broker does not decode, because a queue delays the connection's credit. */
    private void awaitDecoding() {
        for (long waited = 0;
                waited < MAX_CREDIT_DELAY_MILLIS && client.isWaiting() && !client.isHeldByAlarm();
                waited += CREDIT_STEP_MILLIS) {
            advance(CREDIT_STEP_MILLIS);
        }
    }

    private Received call(int channel, Method method) {
        send(channel, method);
        assertThat(replies).as("the reply to %s", method).isNotEmpty();
        return replies.get(0);
    }

    /** Runs the broker until it is idle. Sometimes it is made to page out in the middle of its work. */
    private void rest() {
        if (memoryBytes != AMPLE_MEMORY && random.nextInt(8) == 0) {
            for (int steps = random.nextInt(12); steps > 0; steps--) {
                node.step();
            }
            node.pageOut();
        }
        node.settle();
        client.listen();
        if (node.vhost().queue(QUEUE) != null
                && figures().heldBytes() < figures().unacknowledgedBytes()) {
            counts.add("steps with released bodies");
        }
        if (mayLackMemory()) { // Releasing memory must wake the queue.
            node.broker().memory().limit(AMPLE_MEMORY);
            node.settle();
            node.broker().memory().limit(memoryBytes);
            node.settle();
            client.listen();
        }
        assertThat(node.failures()).isEmpty();
    }

    private boolean mayLackMemory() {
        return maxBodyBytes == LARGE_BODY_BYTES
                && node.vhost().queue(QUEUE) != null
                && figures().unacknowledgedBytes() > SAFE_UNACKNOWLEDGED_BYTES;
    }

    private void received(int channel, Method method, @Nullable Content content) {
        if (method instanceof Method.ChannelClose close) {
            assertThat(close.replyText()).as("why the broker closed a channel").containsIgnoringCase("memory");
        }
        if (method instanceof Method.BasicAck ack) {
            account.settle(ack);
        } else if (method instanceof Method.BasicNack nack) {
            account.settle(nack);
        } else if (method instanceof Method.BasicDeliver && channel != CONTROL) {
            deliveries.add(new Received(channel, method, content));
        } else {
            replies.add(new Received(channel, method, content));
        }
    }

    // Comparing the broker with the model.

    private void compare() {
        // While dead letters are stuck without a route, the broker does not expire paged-out messages, although the
        // model does.
        if (waitingDeadLetters() < 0 && !hasDeadLetterRoute) {
            assertThat(figures().ready() + waitingDeadLetters())
                    .as("ready, without the expired")
                    .isEqualTo(model.ready());
            toggleDeadLetterRoute();
        }
        if (waitingDeadLetters() > 0) {
            counts.add("steps with waiting dead letters");
            deadLettersHaveWaited = true;
            assertThat(rules.dropsHead() ? figures().ready() : 0L)
                    .as("the length while dead letters wait")
                    .isLessThanOrEqualTo(model.maxLength());
            if (figures().readyBytes() != model.statistics().get(1)) {
                releaseDeadLetters(); // Paged-out messages do not expire until the dead letters have left.
            }
        }
        assertThat(deliveries.stream().map(QueueStory::name))
                .as("deliveries that the model did not make")
                .isEmpty();
        QueueFigures queue = figures();
        assertThat(List.of(
                        (long) queue.ready(),
                        queue.readyBytes(),
                        (long) queue.unacknowledged(),
                        queue.unacknowledgedBytes(),
                        (long) queue.consumers()))
                .as("ready, their bytes, unacknowledged, their bytes, consumers")
                .isEqualTo(model.statistics());
        assertThat(queue.dead()).as("dead letters in the queue").isGreaterThanOrEqualTo(model.pendingDeadLetters());
        if (queue.pagedOut() > 0) {
            counts.add(rules.maxPriority() > 0 ? "steps with paged priorities" : "steps with paged messages");
        }
    }

    private QueueFigures figures() {
        return node.vhost().requireQueue(QUEUE).port().figures();
    }

    /**
     * The number of dead letters that have a route, but no credit during an alarm. The model has already delivered
     * them.
     */
    private int waitingDeadLetters() {
        return figures().dead() - model.pendingDeadLetters();
    }

    private void releaseDeadLetters() {
        if (waitingDeadLetters() > 0) {
            deadLettersHaveWaited = true;
            withAmpleMemory(this::awaitCredit);
            assertThat(waitingDeadLetters())
                    .as("dead letters that wait without an alarm")
                    .isZero();
        }
    }

    /**
     * Lets time pass in small steps while dead letters wait. A target whose consumer was fast delays its credit by a
     * chain of short timers, of which one jump of the clock would fire only the first.
     */
    private void awaitCredit() {
        for (long waited = 0; waited < CREDIT_RETRY_MILLIS && waitingDeadLetters() > 0; waited += CREDIT_STEP_MILLIS) {
            advance(CREDIT_STEP_MILLIS);
        }
    }

    private void awaitConfirms() {
        advance(SimulatedNode.WRITE_BEHIND_MILLIS);
        compare();
        assertThat(ledger.confirmed()).as("confirms").isEqualTo(expectedConfirms);
        assertThat(ledger.nacked()).as("nacks").isEqualTo(expectedNacks);
    }

    private Consumer expectDelivery(Message message, List<Consumer> candidates) {
        assertThat(deliveries)
                .as("the delivery of %s to one of %s", message, candidates)
                .isNotEmpty();
        Received received = deliveries.remove();
        Method.BasicDeliver deliver = (Method.BasicDeliver) received.method;
        expect(message, received, deliver.redelivered());
        Worker worker = workers.get(received.channel - FIRST_WORKER);
        Consumer consumer = Objects.requireNonNull(worker.consumer);
        assertThat(consumer).as("the consumer of %s", message).isIn(candidates);
        if (!consumer.noAck()) {
            worker.held.put(deliver.deliveryTag(), message);
        }
        counts.add("deliveries after a departure", message.hasSeenDeparture ? 1 : 0);
        counts.add(rules.singleActiveConsumer() ? "deliveries to a single active consumer" : "deliveries");
        return consumer;
    }

    private void expect(Message message, Received received, boolean redelivered) {
        expectBody(message, received);
        if (message.delivered || !message.recovered) {
            assertThat(redelivered).as("%s is marked as redelivered", message).isEqualTo(message.delivered);
        }
        if (rules.quorum() && rules.hasRetry()) {
            FieldTable headers =
                    Objects.requireNonNull(received.content).properties().headers();
            assertThat(
                            headers != null && headers.get("x-delivery-count") instanceof Number count
                                    ? count.intValue()
                                    : 0)
                    .as("x-delivery-count of %s", message)
                    .isEqualTo(message.failures);
        } else if (rules.quorum()) {
            assertThat(((Number) header(received, "x-delivery-count")).intValue())
                    .as("x-delivery-count of %s", message)
                    .isBetween(message.failures, message.failures + (message.recovered ? 1 : 0));
        }
        message.delivered = true;
    }

    /** Consumes the dead-letter queue, and compares its messages with the model's. */
    private void compareDeadLetters() {
        releaseDeadLetters();
        trace("consume the dead letters");
        send(CONTROL, new Method.BasicConsume(DEAD_LETTERS, DEAD_LETTERS, false, true, false, true, FieldTable.EMPTY));
        List<Received> found = List.copyOf(replies);
        call(CONTROL, new Method.BasicCancel(DEAD_LETTERS, false));
        List<String> names = found.stream()
                .map(letter -> name(letter) + " " + header(letter, "x-first-death-reason"))
                .toList();
        List<DeadLetter> expected = model.takeDeadLetters();
        assertThat(names)
                .as("dead letters")
                .containsExactlyInAnyOrderElementsOf(
                        expected.stream().map(QueueStory::name).toList());
        Map<String, Integer> lastOfKind = new HashMap<>();
        for (DeadLetter letter : expected) {
            int index = names.indexOf(name(letter));
            expectBody(letter.message(), found.get(index));
            counts.add(letter.reason());
            // Waiting and retries change the order, and the messages of a closed channel return in no given order.
            if (!deadLettersHaveWaited
                    && !rules.atLeastOnce()
                    && !letter.reason().equals("delivery_limit")) {
                Integer last = lastOfKind.put(letter.reason() + model.rank(letter.message()), index);
                assertThat(index)
                        .as("the place of %s in %s", name(letter), names)
                        .isGreaterThan(last == null ? -1 : last);
            }
        }
    }

    private static void expectBody(Message message, Received received) {
        assertThat(name(received)).as("the next message").isEqualTo(message.name());
        assertThat(Objects.requireNonNull(received.content).body().equals(body(message)))
                .as("the body of %s is intact", message)
                .isTrue();
    }

    private static Object header(Received received, String name) {
        FieldTable headers =
                Objects.requireNonNull(received.content).properties().headers();
        return Objects.requireNonNull(Objects.requireNonNull(headers).get(name), name);
    }

    private static String body(Message message) {
        String start = message.name() + " ";
        return start + String.valueOf((char) ('a' + message.id % 26)).repeat(message.bytes - start.length());
    }

    private static String name(DeadLetter letter) {
        return letter.message().name() + " " + letter.reason();
    }

    private static String name(Received received) {
        String body = Objects.requireNonNull(received.content).body();
        return body.substring(0, body.indexOf(' '));
    }
}
