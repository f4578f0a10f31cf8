package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.ConfirmLedger;
import io.jumpmq.simulation.PublishersOrder;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Story;
import io.jumpmq.store.format.DamagedException;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegmentsTest;
import io.jumpmq.store.messages.SlotReader;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A seeded test of a whole broker with its store. Clients publish, consume, settle, purge, delete and disconnect at
 * random, until the power fails at a random step, the disk fails at a random call, or the broker shuts down cleanly.
 * The disk's contents, and later the deliveries, are then compared with a ledger:
 *
 * <ul>
 * <li>Every confirmed message is in its queue or, if it may have been dead-lettered, in the dead-letter queue.
 * <li>No message is invented or duplicated, and none returns that was gone at the last check.
 * <li>After a clean shutdown, exactly the unacknowledged messages remain. An acknowledgement counts once a later
 *     request of the same client has been answered.
 * <li>One publisher's messages keep their order in each queue.
 * <li>The redelivered flag is correct, and a quorum queue's delivery counts never decrease.
 * <li>No expired message is delivered.
 * </ul>
 */
final class BrokerStory extends Story {
    private static final long TTL_MILLIS = 5_000;
    private static final int MAX_WAITS = 5;
    private static final int CLIENTS = 4;
    private static final String ALL = "all";
    private static final List<Kind> FANNED_OUT = List.of(Kind.PLAIN, Kind.QUORUM, Kind.RANKED, Kind.FLEETING);

    private static final int CONFIRMS = 1;
    private static final int TX = 2;
    private static final int CONSUMES = 3;

    /** The test's queues, one for each set of arguments that treats messages differently. */
    @SuppressWarnings("ImmutableEnumChecker") // Field tables are immutable, but not annotated as such.
    private enum Kind {
        PLAIN(true, Map.of()),
        DYING(true, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "DEAD")),
        AGEING(true, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "DEAD", "x-message-ttl", (int)
                TTL_MILLIS)),
        SHORT(true, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "DEAD", "x-max-length", 12)),
        FULL(
                true,
                Map.of(
                        "x-dead-letter-exchange",
                        "",
                        "x-dead-letter-routing-key",
                        "DEAD",
                        "x-max-length",
                        12,
                        "x-overflow",
                        "reject-publish-dlx")),
        QUORUM(
                true,
                Map.of(
                        "x-queue-type",
                        "quorum",
                        "x-dead-letter-exchange",
                        "",
                        "x-dead-letter-routing-key",
                        "DEAD",
                        "x-delivery-limit",
                        4)),
        RANKED(true, Map.of("x-max-priority", 3)),
        FLEETING(false, Map.of()),
        DEAD(true, Map.of());

        final boolean durable;
        final FieldTable arguments;

        Kind(boolean durable, Map<String, Object> arguments) {
            this.durable = durable;
            Map<String, Object> encoded = new HashMap<>();
            arguments.forEach((name, value) ->
                    encoded.put(name, value instanceof String text ? new LongString(text.getBytes(UTF_8)) : value));
            this.arguments = FieldTable.of(encoded);
        }

        boolean dies() {
            return arguments.get("x-dead-letter-exchange") != null;
        }
    }

    /** A message in the queue that it was published to. */
    private static final class Copy {
        final Kind queue;
        final String name;
        final boolean persistent;
        long expiresAtMillis;

        /** The broker has confirmed the message and must keep it. */
        boolean kept;

        /** A client has requested something that may remove the message. */
        boolean mayBeGone;

        /** The message was acknowledged, so it must be gone once the broker is idle. */
        boolean acknowledged;

        /** The publisher never learned whether the broker accepted the message. */
        boolean uncertain;

        boolean delivered;

        /** The message may have been delivered to a client that never saw it. */
        boolean perhapsDelivered;

        int returns;

        /** How long an alarm may have delayed the message before it reached its queue, where its TTL starts. */
        long heldMillis;

        @Nullable Client holder;

        Copy(Kind queue, String name, boolean persistent, long expiresAtMillis) {
            this.queue = queue;
            this.name = name;
            this.persistent = persistent;
            this.expiresAtMillis = expiresAtMillis;
        }

        /** A quorum queue persists every message. */
        boolean isPersistent() {
            return queue.durable && (persistent || queue == Kind.QUORUM);
        }

        /**
         * Notes a requeue or a rejection, which may dead-letter the message. A transient message from the quorum queue
         * may then be lost in a restart, because the dead-letter queue is a classic queue.
         */
        void mayDie() {
            mayBeGone |= !persistent && queue == Kind.QUORUM;
        }

        @Override
        public String toString() {
            return queue + " " + name;
        }
    }

    /** An unsettled delivery. */
    private record Held(long tag, Copy copy, boolean dead) {}

    /**
     * The random generator for damaging copies of the disks. It is separate, so that this damage does not change the
     * rest of the run.
     */
    private final SplittableRandom damage;

    private SimulatedDisk catalogDisk = new SimulatedDisk();
    private SimulatedDisk messageDisk = new SimulatedDisk();
    private long nowMillis = 1_700_000_000_000L;

    private final Map<Kind, Map<String, Copy>> copiesByQueue = new EnumMap<>(Kind.class);
    private final Set<Kind> unstable = new HashSet<>();
    private final List<Client> clients = new ArrayList<>();

    /** Clients that have disconnected. The broker may still carry out their last requests. */
    private final List<Client> leaving = new ArrayList<>();

    private int lives;

    /** Whether the current incarnation started after a clean shutdown. */
    private boolean startedClean = true;

    private SimulatedNode node;

    @SuppressWarnings("NullAway.Init") // Each incarnation creates its node first.
    BrokerStory(long seed) {
        super(seed);
        this.damage = new SplittableRandom(~seed);
    }

    // Runs several incarnations of a broker on the same disks.

    @Override
    protected void run() throws IOException {
        int max = 3 + random.nextInt(5);
        for (lives = 1; lives <= max; lives++) {
            trace("start " + lives);
            counts.add("starts");
            open();
            declare();
            startedClean = false;
            int fails = random.nextInt(4) == 0 ? random.nextInt(400) : Integer.MAX_VALUE;
            messageDisk.failAfter(fails);
            if (random.nextInt(3) == 0) {
                (random.nextInt(4) == 0 ? catalogDisk : messageDisk).failOneFlush(random.nextInt(20));
            }
            int length = 20 + random.nextInt(500);
            for (int i = 0; i < length && !node.isBroken(); i++) {
                operate();
                pass(random.nextInt(8));
            }
            pass(random.nextInt(20)); // Run on, because the broker must give no false answers after a failure either.
            if (!node.isBroken() && random.nextInt(3) == 0) {
                drain();
            }
            if (!node.isBroken() && random.nextInt(3) == 0) {
                stop();
            } else {
                crash();
            }
        }
    }

    /** Starts the broker on the disks. Sometimes the power fails during the start. */
    private void open() throws IOException {
        while (random.nextInt(4) == 0) {
            messageDisk.failAfter(random.nextInt(12));
            try {
                start().settle();
            } catch (DamagedException e) {
                throw e;
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("simulated");
            }
            powerLoss();
            forEach(copy -> copy.perhapsDelivered = true);
        }
        boolean hasFiles = messageDisk.list().contains(Watermark.NAME);
        if (hasFiles) {
            counts.add("refused damage", new StoreFiles(catalogDisk, messageDisk).survivesDamage(damage) ? 1 : 0);
        }
        node = start();
        check();
    }

    private SimulatedNode start() throws IOException {
        long memory = random.nextInt(3) == 0 ? 20_000 : 1 << 30;
        return SimulatedStore.node(catalogDisk, messageDisk, random, nowMillis, memory);
    }

    private void powerLoss() {
        if ((catalogDisk.hasFired() || messageDisk.hasFired()) && random.nextInt(4) > 0) {
            counts.add("restarts after a failed flush"); // A restart without a reboot, as by a service manager.
            catalogDisk = catalogDisk.kill();
            messageDisk = messageDisk.kill();
            return;
        }
        catalogDisk = random.nextInt(4) == 0 ? catalogDisk.kill() : catalogDisk.crash(random);
        messageDisk = random.nextInt(4) == 0 ? messageDisk.kill() : messageDisk.crash(random);
    }

    private void crash() {
        trace("crash");
        powerLoss();
        clients.forEach(client -> forEach(client::mayTake));
        clients.clear();
        leaving.clear();
        forEach(copy -> {
            copy.perhapsDelivered = true;
            copy.returns = 0;
            copy.acknowledged = false;
        });
    }

    private void stop() {
        trace("stop");
        if (random.nextBoolean()) { // Otherwise the broker stops under load.
            settle();
            clients.forEach(Client::cancelAll);
            settle();
            clients.forEach(Client::leave);
        } else {
            clients.forEach(Client::acknowledgeAll);
            node.settleLoops();
            hear();
            clients.forEach(Client::hangUp);
        }
        clients.clear();
        try {
            if (!node.isBroken()) {
                node.stop();
            }
            assertThat(node.failures()).isEmpty();
            if (!node.isBroken()) {
                powerLoss(); // A power loss after a clean shutdown must change nothing.
                leaving.clear();
                startedClean = true;
                return;
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("simulated");
        }
        crash();
    }

    private interface Visitor {
        void visit(Copy copy);
    }

    private void forEach(Visitor visitor) {
        copiesByQueue.values().forEach(copies -> copies.values().forEach(visitor::visit));
    }

    private Map<String, Copy> copies(Kind queue) {
        return copiesByQueue.computeIfAbsent(queue, unused -> new LinkedHashMap<>());
    }

    private void declare() {
        Client client = client(0);
        client.declareExchange();
        for (Kind kind : Kind.values()) {
            client.declare(kind);
        }
        node.settle();
        client.peer.listen();
        assertThat(unstable.isEmpty() || node.isBroken()).isTrue();
    }

    // Checks of the disks.

    /** Compares the message disk with the ledger, and then resets the ledger to the disk's contents. */
    private void check() throws IOException {
        SimulatedDisk copyOfDisk = messageDisk.kill();
        MessageSegments log =
                MessageSegments.open(copyOfDisk, MessageSegmentsTest.supply(copyOfDisk), SimulatedStore.SEGMENT);
        VirtualHost vhost = Objects.requireNonNull(node.broker().catalog().vhost(SimulatedNode.VHOST));
        Map<Kind, Set<String>> found = new EnumMap<>(Kind.class);
        for (Kind kind : Kind.values()) {
            QueueRecord queue = vhost.queue(kind.name());
            if (lives > 1 && !unstable.contains(kind)) {
                assertThat(queue != null).as("%s is there", kind).isEqualTo(kind.durable);
            }
            List<Stored> stored = queue == null || !kind.durable ? List.of() : content(log, queue.id());
            found.put(kind, kind == Kind.DEAD ? dead(stored) : living(kind, stored));
        }
        Set<String> dead = found.getOrDefault(Kind.DEAD, Set.of());
        for (Kind kind : Kind.values()) {
            Set<String> here = found.getOrDefault(kind, Set.of());
            copies(kind).values().removeIf(copy -> {
                boolean there = here.contains(copy.name) || dead.contains(copy.toString());
                if (!there && copy.isPersistent() && !copy.mayBeGone && !unstable.contains(kind)) {
                    assertThat(copy.kept).as("%s was kept, and is lost", copy).isFalse();
                    assertThat(startedClean && !copy.uncertain)
                            .as("%s was taken before a stop in order, and is lost", copy)
                            .isFalse();
                }
                return !there;
            });
        }
        forEach(copy -> {
            copy.kept = true;
            copy.uncertain = false;
            copy.mayBeGone = false;
            copy.holder = null;
        });
        unstable.clear();
    }

    private static List<Stored> content(MessageSegments log, long queue) {
        return new SlotReader(List.of(BasicFormat.INSTANCE))
                .read(log.find(queue, 0, Priorities.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE))
                .messages();
    }

    private Set<String> living(Kind kind, List<Stored> stored) {
        Set<String> names = new HashSet<>();
        PublishersOrder order = new PublishersOrder();
        for (Stored one : stored) {
            String name = name(new String(one.message().body(), UTF_8));
            Copy copy = copies(kind).get(name);
            String what = kind + " " + name;
            assertThat(copy).as("%s, which nobody can have left there", what).isNotNull();
            assertThat(copy.isPersistent())
                    .as("%s is there though it need not last", what)
                    .isTrue();
            assertThat(names.add(name)).as("%s is there once", what).isTrue();
            assertThat(startedClean && copy.acknowledged)
                    .as("%s is there though it was acknowledged before a stop in order", what)
                    .isFalse();
            if (copy.expiresAtMillis < Long.MAX_VALUE) {
                assertThat(one.expiresAtMillis())
                        .as("when %s expires", what)
                        .isBetween(copy.expiresAtMillis, copy.expiresAtMillis + copy.heldMillis);
            }
            order.expectNext(name);
        }
        return names;
    }

    private Set<String> dead(List<Stored> stored) {
        Set<String> names = new HashSet<>();
        for (Stored one : stored) {
            Copy copy = origin(
                    one.message().header().properties(),
                    new String(one.message().body(), UTF_8));
            names.add(copy.toString());
        }
        return names;
    }

    /** Finds the original of a dead letter. */
    private Copy origin(MessageProperties properties, String body) {
        FieldTable headers = Objects.requireNonNull(properties.headers());
        Kind queue = Kind.valueOf(String.valueOf(headers.get("x-first-death-queue")));
        assertThat(queue.dies()).as("%s has dead letters", queue).isTrue();
        Copy copy = copies(queue).get(name(body));
        assertThat(copy)
                .as("a dead letter of %s %s, which was not there", queue, name(body))
                .isNotNull();
        return copy;
    }

    private static String name(String body) {
        String name = body.substring(0, body.indexOf(':'));
        String size = body.substring(name.length() + 1, body.indexOf(':', name.length() + 1));
        assertThat(body).as("the body of %s", name).isEqualTo(body(name, Integer.parseInt(size)));
        return name;
    }

    private static String body(String name, int size) {
        return name + ":" + size + ":" + "x".repeat(size);
    }

    // Random operations.

    private void pass(int steps) {
        for (int i = 0; i < steps && node.step(); i++) {
            hear();
        }
        hear();
        assertThat(node.failures()).isEmpty();
    }

    private void hear() {
        for (int i = 0; i < clients.size(); i++) {
            Client client = clients.get(i);
            client.peer.listen();
            if (client.lost) {
                clients.remove(i--);
                client.hangUp();
            }
        }
    }

    private Client client(int index) {
        while (clients.size() <= index) {
            clients.add(new Client());
        }
        return clients.get(index);
    }

    private Kind queue() {
        return Kind.values()[random.nextInt(Kind.values().length - 1)];
    }

    private void operate() {
        counts.add("operations");
        Client client = client(random.nextInt(CLIENTS));
        switch (random.nextInt(40)) {
            case 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13 -> client.publish(CONFIRMS, queue());
            case 14, 15, 16 -> client.publishToAll();
            case 17, 18 -> client.publish(TX, queue());
            case 19 -> client.commit();
            case 20, 21 -> client.consume(random.nextInt(4) == 0 ? Kind.DEAD : queue());
            case 22, 23, 24, 25, 26 -> client.settleOne(random);
            case 27 -> client.acknowledgeAll();
            case 28, 29, 30 -> client.get(random.nextInt(6) == 0 ? Kind.DEAD : queue(), random.nextInt(4) == 0);
            case 31 -> {
                if (random.nextInt(3) == 0) {
                    clients.remove(client);
                    client.hangUp();
                }
            }
            case 32 -> node.pageOut();
            case 33 -> {
                if (random.nextInt(4) == 0) {
                    client.purge(queue());
                }
            }
            case 34 -> {
                if (random.nextInt(6) == 0) {
                    client.deleteAndDeclare(queue());
                }
            }
            case 35 -> {
                if (random.nextInt(3) == 0) {
                    advance(random.nextInt(4) == 0 ? -random.nextInt(3_000) : random.nextInt(4_000));
                }
            }
            case 36 -> {
                if (random.nextInt(4) == 0) {
                    changePolicy();
                }
            }
            case 37 -> {
                if (random.nextInt(4) == 0) {
                    settle();
                }
            }
            default -> pass(random.nextInt(30));
        }
    }

    private void settle() {
        node.settle();
        leaving.clear();
        hear();
        // A blocked publisher sends its messages now, and write-behind may delay their confirms again.
        for (int waits = 0;
                waits < MAX_WAITS && !node.isBroken() && clients.stream().anyMatch(Client::awaitsConfirms);
                waits++) {
            elapse(SimulatedNode.WRITE_BEHIND_MILLIS);
            node.settle();
            hear();
        }
        assertThat(node.failures()).isEmpty();
        if (!node.isBroken()) {
            clients.forEach(Client::requireSettled);
        }
    }

    private void advance(long millis) {
        settle();
        if (millis < 0) {
            // Fire the pending timers first, because setting the simulated clock back would postpone them.
            elapse(SimulatedNode.WRITE_BEHIND_MILLIS);
            if (clients.stream().anyMatch(client -> client.peer.isHeldByAlarm())) {
                return; // Setting the clock back would make blocked messages arrive before they were sent.
            }
        }
        elapse(millis);
    }

    private void elapse(long millis) {
        clients.forEach(client -> client.waitFor(millis));
        nowMillis += millis;
        node.advance(millis);
        hear();
    }

    /** Changes the policy of the queue DYING, which must not lose any message. */
    @SuppressWarnings("FutureReturnValueIgnored") // The test allows the change to be refused or lost.
    private void changePolicy() {
        Map<String, Object> definition = random.nextBoolean()
                ? Map.of("message-ttl", 2_000L)
                : Map.of("max-length", 5L, "overflow", random.nextBoolean() ? "reject-publish-dlx" : "drop-head");
        Command command = random.nextBoolean()
                ? new Command.SetPolicy(
                        SimulatedNode.VHOST, Policy.of("p", "DYING", Policy.Target.QUEUES, 0, definition, false))
                : new Command.DeletePolicy(SimulatedNode.VHOST, "p", false);
        node.broker().commands().administer(List.of(command));
    }

    /** Consumes all remaining messages and compares them with the ledger. */
    private void drain() {
        trace("drain");
        settle();
        clients.forEach(Client::hangUp);
        clients.clear();
        settle();
        if (!node.isBroken()) {
            declare(); // A client may have deleted a queue and disconnected before declaring it again.
        }
        if (node.isBroken()) {
            return;
        }
        Client client = client(0);
        Map<Kind, Set<Copy>> got = new EnumMap<>(Kind.class);
        for (Kind kind : Kind.values()) {
            got.put(kind, client.drain(kind));
        }
        if (node.isBroken()) {
            return;
        }
        Set<Copy> dead = got.getOrDefault(Kind.DEAD, Set.of());
        forEach(copy -> {
            if (!copy.mayBeGone && !copy.uncertain && !unstable.contains(copy.queue)) {
                assertThat(got.getOrDefault(copy.queue, Set.of()).contains(copy) || dead.contains(copy))
                        .as("%s is delivered at last", copy)
                        .isTrue();
            }
        });
        dead.forEach(copy -> copy.mayBeGone = true);
        got.values().forEach(copies -> copies.forEach(copy -> copy.mayBeGone = true));
    }

    // A client and its view of the broker.

    private final class Client implements SimulatedClient.Listener {
        final ConfirmLedger.Account account = ledger.openAccount();
        final int id = account.number();
        final SimulatedClient peer = new SimulatedClient(
                node, id, node.loops().get(random.nextInt(node.loops().size())), this);
        final Map<String, List<Copy>> unconfirmed = new HashMap<>();
        final List<Held> held = new ArrayList<>();
        /** The acknowledged messages, in order, that the broker is not yet known to have processed. */
        final ArrayDeque<Copy> acknowledged = new ArrayDeque<>();

        /** For each unanswered request, the number of acknowledgements that were sent before it. */
        final ArrayDeque<Integer> questions = new ArrayDeque<>();

        final List<Copy> published = new ArrayList<>();
        final List<Copy> toBeCommitted = new ArrayList<>();
        final List<List<Copy>> committing = new ArrayList<>();
        final List<Kind> gets = new ArrayList<>();
        final List<Boolean> getsAcknowledged = new ArrayList<>();
        final List<Kind> declaring = new ArrayList<>();
        final Map<Kind, Integer> consuming = new EnumMap<>(Kind.class);

        /** The queues that this client has ever consumed or fetched from. */
        final Set<Kind> asked = EnumSet.noneOf(Kind.class);

        final PublishersOrder firstDeliveries = new PublishersOrder();

        @Nullable Set<Copy> drained;

        int emptied;
        int acknowledgements;
        int nextNumber;
        boolean lost;

        Client() {
            for (int channel = CONFIRMS; channel <= CONSUMES; channel++) {
                peer.send(channel, new Method.ChannelOpen());
            }
            peer.send(CONFIRMS, new Method.ConfirmSelect(false));
            peer.send(TX, new Method.TxSelect());
            ask();
        }

        /** Sends a request whose answer proves that the broker has processed all earlier commands. */
        private void ask() {
            questions.add(acknowledgements);
            peer.send(CONSUMES, new Method.BasicQos(0, 1 + random.nextInt(10), false));
        }

        private void answered() {
            int open = acknowledgements - questions.remove();
            while (acknowledged.size() > open) {
                acknowledged.remove();
            }
        }

        void declareExchange() {
            peer.send(
                    CONFIRMS,
                    new Method.ExchangeDeclare(ALL, "fanout", false, true, false, false, false, FieldTable.EMPTY));
        }

        void declare(Kind kind) {
            unstable.add(kind);
            Method declare =
                    new Method.QueueDeclare(kind.name(), false, kind.durable, false, false, false, kind.arguments);
            peer.send(CONFIRMS, declare);
            if (FANNED_OUT.contains(kind)) {
                peer.send(CONFIRMS, new Method.QueueBind(kind.name(), ALL, "", false, FieldTable.EMPTY));
            }
            peer.send(CONFIRMS, declare); // This second declare-ok proves that the bind has been processed.
            declaring.add(kind);
            declaring.add(kind);
        }

        void deleteAndDeclare(Kind kind) {
            trace("delete and declare " + kind);
            copies(kind).values().forEach(copy -> copy.mayBeGone = true);
            peer.send(CONFIRMS, new Method.QueueDelete(kind.name(), false, false, false));
            declare(kind);
        }

        void purge(Kind kind) {
            trace("purge " + kind);
            copies(kind).values().forEach(copy -> copy.mayBeGone = true);
            peer.send(CONFIRMS, new Method.QueuePurge(kind.name(), false));
            declare(kind); // Messages published before this is answered may be purged too.
        }

        void publish(int channel, Kind kind) {
            if (!peer.mustWait()) {
                publish(channel, "", kind.name(), List.of(kind));
            }
        }

        void publishToAll() {
            if (!peer.mustWait()) {
                publish(CONFIRMS, ALL, "", FANNED_OUT);
            }
        }

        private void publish(int channel, String exchange, String key, List<Kind> to) {
            String name = channel == CONFIRMS ? account.publish("any") : "tx-" + id + "-" + nextNumber++;
            trace("publish " + name + " to " + to);
            boolean persistent = random.nextInt(5) > 0;
            long ttl = to.contains(Kind.DYING) && random.nextInt(5) == 0 ? 1 + random.nextInt(6_000) : Long.MAX_VALUE;
            List<Copy> copies = new ArrayList<>();
            for (Kind kind : to) {
                Copy copy = new Copy(kind, name, persistent, expiry(kind));
                copy.mayBeGone = unstable.contains(kind);
                leaving.forEach(client -> client.mayTake(copy));
                copies.add(copy);
                copies(kind).put(name, copy);
            }
            published.addAll(copies);
            if (channel == CONFIRMS) {
                unconfirmed.put(name, copies);
            } else {
                toBeCommitted.addAll(copies);
                copies.forEach(copy -> copy.uncertain = true);
            }
            MessageProperties properties = new MessageProperties(
                    null,
                    null,
                    null,
                    persistent ? 2 : 1,
                    random.nextInt(8),
                    null,
                    null,
                    ttl == Long.MAX_VALUE ? null : String.valueOf(ttl),
                    null,
                    null,
                    null,
                    null,
                    null,
                    null);
            int size = switch (random.nextInt(60)) {
                case 0 -> 70_000; // Larger than a segment, and large enough for the flushing thread.
                case 1, 2, 3, 4, 5 -> random.nextInt(20_000);
                default -> random.nextInt(600);
            };
            peer.publish(channel, exchange, key, properties, body(name, size));
        }

        void waitFor(long millis) {
            if (peer.isHeldByAlarm()) {
                Stream.concat(unconfirmed.values().stream(), committing.stream())
                        .flatMap(List::stream)
                        .forEach(copy -> copy.heldMillis += millis);
            }
        }

        boolean awaitsConfirms() {
            return !unconfirmed.isEmpty() && !peer.isHeldByAlarm();
        }

        private long expiry(Kind kind) {
            return kind == Kind.AGEING ? nowMillis + TTL_MILLIS : Long.MAX_VALUE;
        }

        void commit() {
            toBeCommitted.forEach(copy -> copy.expiresAtMillis = expiry(copy.queue));
            committing.add(List.copyOf(toBeCommitted));
            toBeCommitted.clear();
            peer.send(TX, new Method.TxCommit());
        }

        void consume(Kind kind) {
            asked.add(kind);
            if (consuming.merge(kind, 1, Integer::sum) == 1) {
                peer.send(
                        CONSUMES,
                        new Method.BasicConsume(
                                kind.name(), kind.name(), false, false, false, false, FieldTable.EMPTY));
            } else {
                consuming.remove(kind);
                peer.send(CONSUMES, new Method.BasicCancel(kind.name(), false));
            }
        }

        void get(Kind kind, boolean acknowledged) {
            asked.add(kind);
            gets.add(kind);
            getsAcknowledged.add(acknowledged);
            peer.send(CONSUMES, new Method.BasicGet(kind.name(), acknowledged));
        }

        void settleOne(SplittableRandom how) {
            if (held.isEmpty()) {
                return;
            }
            Held one = held.remove(how.nextInt(held.size()));
            one.copy.holder = null;
            one.copy.mayDie();
            switch (how.nextInt(4)) {
                case 0 -> {
                    if (!one.dead) { // Requeuing a dead letter does not raise the count of its original.
                        one.copy.returns++;
                    }
                    peer.send(CONSUMES, new Method.BasicNack(one.tag, false, true));
                }
                case 1 -> {
                    gone(one, !one.copy.queue.dies() || one.dead);
                    peer.send(CONSUMES, new Method.BasicReject(one.tag, false));
                }
                default -> {
                    gone(one, true);
                    peer.send(CONSUMES, new Method.BasicAck(one.tag, false));
                    if (how.nextInt(3) == 0) {
                        ask();
                    }
                }
            }
        }

        void acknowledgeAll() {
            if (!held.isEmpty()) {
                peer.send(CONSUMES, new Method.BasicAck(held.get(held.size() - 1).tag, true));
                held.forEach(one -> gone(one, true));
                held.clear();
                ask();
            }
        }

        private void gone(Held one, boolean forGood) {
            one.copy.holder = null;
            if (forGood) {
                one.copy.mayBeGone = true;
                if (!one.dead) {
                    one.copy.acknowledged = true;
                    acknowledged.add(one.copy);
                    acknowledgements++;
                }
            }
        }

        /** Checks that every request has been answered, unless an alarm blocks the connection. */
        void requireSettled() {
            if (peer.isHeldByAlarm()) {
                return;
            }
            acknowledged.clear();
            String what = "client " + id;
            assertThat(unconfirmed).as("%s waits for confirms", what).isEmpty();
            assertThat(gets).as("%s waits for gets", what).isEmpty();
            assertThat(committing).as("%s waits for commits", what).isEmpty();
            assertThat(declaring).as("%s waits for queues", what).isEmpty();
            assertThat(questions).as("%s waits for answers", what).isEmpty();
            assertThat(peer.isWaiting()).as("%s waits", what).isFalse();
        }

        void cancelAll() {
            List.copyOf(consuming.keySet()).forEach(this::consume);
        }

        /** Disconnects once the client has read everything and can receive no further delivery. */
        void leave() {
            if (peer.isHeldByAlarm()) {
                hangUp();
                return;
            }
            peer.hangUp();
            for (Held one : held) {
                one.copy.holder = null;
                one.copy.mayDie();
            }
        }

        void hangUp() {
            trace("client " + id + " disconnects");
            peer.hangUp();
            for (Held one : held) {
                one.copy.holder = null;
            }
            published.forEach(copy -> copy.uncertain |= !copy.kept);
            acknowledged.forEach(copy -> copy.acknowledged = false); // The broker may not have received these.
            forEach(this::mayTake);
            leaving.add(this);
        }

        /**
         * Notes that a message may have been, or may still be, delivered to this disconnected client and then requeued.
         */
        private void mayTake(Copy copy) {
            if (asked.contains(copy.queue)) {
                copy.perhapsDelivered = true;
                copy.mayDie();
            }
            if (getsAcknowledged.contains(true)) {
                copy.mayBeGone |= gets.contains(copy.queue) || gets.contains(Kind.DEAD);
            }
        }

        Set<Copy> drain(Kind kind) {
            Set<Copy> all = new HashSet<>();
            drained = all;
            emptied = 0;
            while (emptied == 0 && !node.isBroken()) {
                for (int i = 0; i < 20; i++) {
                    get(kind, false);
                }
                settle();
                assertThat(lost).isFalse();
                acknowledgeAll();
            }
            settle();
            drained = null;
            return all;
        }

        @Override
        public void received(int channel, Method method, SimulatedClient.@Nullable Content content) {
            if (method instanceof Method.BasicAck ack) {
                answeredCopies(account.settle(ack)).forEach(this::confirmed);
            } else if (method instanceof Method.BasicNack nack) {
                answeredCopies(account.settle(nack)).forEach(copy -> copy.mayBeGone = true);
            } else if (method instanceof Method.TxCommitOk) {
                committing.remove(0).forEach(copy -> {
                    copy.uncertain = copy.queue == Kind.FULL || copy.queue == Kind.DYING;
                    keep(copy);
                });
            } else if (method instanceof Method.BasicQosOk) {
                answered();
            } else if (method instanceof Method.QueueDeclareOk ok) {
                Kind kind = Kind.valueOf(ok.queue());
                declaring.remove(kind);
                if (Stream.concat(clients.stream(), leaving.stream())
                        .noneMatch(client -> client.declaring.contains(kind))) {
                    unstable.remove(kind);
                }
            } else if (method instanceof Method.BasicGetOk ok) {
                Kind from = gets.remove(0);
                deliver(
                        from,
                        ok.deliveryTag(),
                        getsAcknowledged.remove(0),
                        ok.redelivered(),
                        Objects.requireNonNull(content),
                        "get");
            } else if (method instanceof Method.BasicGetEmpty) {
                gets.remove(0);
                getsAcknowledged.remove(0);
                emptied++;
            } else if (method instanceof Method.BasicDeliver deliver) {
                deliver(
                        Kind.valueOf(deliver.consumerTag()),
                        deliver.deliveryTag(),
                        false,
                        deliver.redelivered(),
                        Objects.requireNonNull(content),
                        "consume");
            } else if (method instanceof Method.ChannelClose) {
                lost = true; // The channel used a queue that another client had just deleted.
            }
        }

        private List<Copy> answeredCopies(List<String> names) {
            return names.stream()
                    .flatMap(name -> Objects.requireNonNull(unconfirmed.remove(name)).stream())
                    .toList();
        }

        private void confirmed(Copy copy) {
            counts.add("confirmed copies");
            keep(copy);
        }

        private void keep(Copy copy) {
            copy.kept = copy.isPersistent() && !copy.uncertain;
        }

        private void deliver(
                Kind from,
                long tag,
                boolean acknowledged,
                boolean redelivered,
                SimulatedClient.Content content,
                String how) {
            boolean dead = from == Kind.DEAD;
            Copy copy = dead
                    ? origin(content.properties(), content.body())
                    : copies(from).get(name(content.body()));
            assertThat(copy).as("%s delivers %s", from, name(content.body())).isNotNull();
            Held one = new Held(tag, copy, dead);
            if (!dead) {
                Client holder = copy.holder;
                if (holder != null && holder != this) {
                    holder.peer.listen(); // The holder may not have seen its channel close yet.
                    copy.holder = holder.lost ? null : holder;
                }
                for (Client other : clients) {
                    if (other != this && other.acknowledged.contains(copy)) {
                        other.peer.listen(); // If its channel has closed, its acknowledgement is void.
                        copy.acknowledged &= !other.lost;
                    }
                }
                assertThat(copy.holder)
                        .as("%s is delivered to one at a time", copy)
                        .isNull();
                assertThat(copy.acknowledged)
                        .as("%s is delivered after it was acknowledged", copy)
                        .isFalse();
                if (!copy.perhapsDelivered) {
                    assertThat(redelivered).as("%s, %s: redelivered", copy, how).isEqualTo(copy.delivered);
                } else if (copy.delivered) {
                    assertThat(redelivered).as("%s, %s: redelivered", copy, how).isTrue();
                }
                requireOrder(copy, redelivered, content, how);
                if (from == Kind.QUORUM) {
                    FieldTable headers =
                            Objects.requireNonNull(content.properties().headers());
                    assertThat(((Number) Objects.requireNonNull(headers.get("x-delivery-count"))).intValue())
                            .as("how often %s came back", copy)
                            .isGreaterThanOrEqualTo(copy.returns);
                }
                copy.delivered = true;
            }
            Set<Copy> all = drained;
            if (all != null) {
                assertThat(all.add(copy) || dead).as("%s comes once", copy).isTrue();
                assertThat(copy.expiresAtMillis > nowMillis - copy.heldMillis || dead)
                        .as("%s has not expired", copy)
                        .isTrue();
            }
            if (acknowledged) {
                gone(one, true);
            } else {
                held.add(one);
                if (!dead) {
                    copy.holder = this;
                }
            }
        }

        /**
         * The priority by which this queue orders a message. Order is guaranteed only among messages with the same
         * result.
         */
        private static int rank(Kind queue, int priority) {
            return switch (queue) {
                case RANKED -> Math.min(3, priority);
                case QUORUM -> priority > 4 ? 1 : 0;
                default -> 0;
            };
        }

        /** Checks the order among one publisher's messages that are delivered for the first time. */
        private void requireOrder(Copy copy, boolean redelivered, SimulatedClient.Content content, String how) {
            if (!redelivered) {
                int rank = rank(
                        copy.queue, Objects.requireNonNull(content.properties().priority()));
                firstDeliveries.expectNext(how + " from " + copy.queue + " at rank " + rank + ": " + copy.name);
            }
        }
    }
}
