package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.cluster.ApplicationObjects.Queues;
import io.jumpmq.cluster.ApplicationObjects.Statement;
import io.jumpmq.cluster.OrdinaryApplication.Provisioning;
import io.jumpmq.cluster.OrdinaryApplication.Topology;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.Story;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@linkplain OrdinaryApplication ordinary applications} for hours without a fault. Meanwhile their workers are
 * deployed and scaled, the weights of their rings change, and nodes restart. These invariants hold:
 *
 * <ul>
 * <li>No row fails {@code jumpmq problems}, once the application has stated how long its messages wait.
 * <li>No worker that acknowledges promptly is called {@code hanging}, also where the application has stated nothing.
 * <li>No two workers hold deliveries of a queue whose consumers are spread, whatever its declaration says.
 * <li>No key of a ring moves unless its weights change, and the broker refuses nothing and blocks no publisher.
 * <li>The {@linkplain GoodDayWaits waits} after such a change delay only the moved keys, and only briefly.
 * <li>An {@linkplain GoodDayOperator operator} who follows every row's advice to its end loses no confirmed message, also where
 *     the application has stated nothing.
 * </ul>
 *
 * <p>Half of the applications with a ring of classic or quorum queues let their workers share it, by {@code spread-consumers}.
 * In the first minutes, a {@link SharedRing} runs too, and must cause no row either.
 *
 * <p>Odd seeds have one node, and even ones have three. Each pair of seeds takes the next rows of the table.
 */
final class GoodDayStory extends Story {
    static final int ROWS_PER_SEED = 13;

    private static final long DAY_MILLIS = Duration.ofMinutes(110).toMillis();

    /** A cluster's day is shorter, because its heartbeats make each simulated second cost several times as much. */
    private static final long CLUSTER_DAY_MILLIS = Duration.ofMinutes(55).toMillis();

    private static final int LOOK_SECONDS = 10;
    private static final int DOWN_SECONDS = 15;
    private static final int AWAIT_SECONDS = 300;

    /** What operators do on a good day. Each comes once before any is repeated. */
    private enum Event {
        DEPLOY_ONE_BY_ONE,
        SCALE,
        CHANGE_RINGS,
        RESTART_NODE,
        DEPLOY_ALL_AT_ONCE
    }

    private interface Day {
        void pass(GoodDayStory story) throws IOException;
    }

    private final long seed;
    private final Day day;
    private final Dice dice = new Dice(random);

    /** For the choices about {@code spread-consumers}, so that those do not decide which applications a seed runs. */
    private final Dice spreadDice;

    private final SpreadLimits spreadLimits;
    private final List<RunningApplication> applications = new ArrayList<>();

    /** The definitions of the applications that have a file. */
    private final Map<RunningApplication, JsonNode> files = new HashMap<>();

    private GoodDayNodes nodes;
    private GoodDayOperator operator;
    private @Nullable SharedRing shared;

    GoodDayStory(long seed) {
        this(seed, GoodDayStory::passOrdinaryDay);
    }

    /** A short day of the applications {@link OrdinaryApplication#ON_CHANGING_RINGS}, on which only their rings change. */
    static GoodDayStory ofRingChanges(long seed) {
        return new GoodDayStory(seed, GoodDayStory::passDayOfRingChanges);
    }

    private GoodDayStory(long seed, Day day) {
        super(seed);
        this.seed = seed;
        this.day = day;
        this.spreadDice = new Dice(new SplittableRandom(~seed));
        this.spreadLimits = spreadDice.oneIn(3) ? SpreadLimits.DEFAULT : SharedRing.drawLimits(spreadDice, 1_000);
    }

    @Override
    protected void run() throws IOException {
        try (GoodDayNodes started =
                new GoodDayNodes(random.split(), seed % 2 == 0, Capacities.DEFAULT.with(spreadLimits))) {
            nodes = started;
            operator = new GoodDayOperator(nodes, applications, dice, counts, this::note);
            day.pass(this);
            endDay();
            List<String> violations = applications.stream()
                    .flatMap(application -> application.violations().stream())
                    .toList();
            assertThat(violations)
                    .withFailMessage(() -> String.join("\n", violations))
                    .isEmpty();
        }
    }

    private void passOrdinaryDay() throws IOException {
        List<OrdinaryApplication> table = OrdinaryApplication.TABLE;
        for (int i = 0; i < ROWS_PER_SEED; i++) {
            install(table.get(Math.floorMod((seed - 1) / 2 * ROWS_PER_SEED + i, table.size())));
        }
        shareRing();
        List<Event> events = new ArrayList<>();
        while (nodes.nowMillis() < (nodes.size() == 1 ? DAY_MILLIS : CLUSTER_DAY_MILLIS)) {
            watch(dice.between(2, 15) * 60, true);
            if (events.isEmpty()) {
                events.addAll(List.of(Event.values()));
            }
            happen(events.remove(dice.below(events.size())));
        }
    }

    private void passDayOfRingChanges() throws IOException {
        OrdinaryApplication.ON_CHANGING_RINGS.forEach(this::install);
        // A queue with a small limit needs its worker before its first message.
        applications.forEach(application -> application.publishFrom(nodes.nowMillis() + 20_000));
        for (int round = 0; round < 2; round++) {
            watch(dice.between(30, 70), true);
            happen(Event.CHANGE_RINGS);
        }
    }

    // The first day.

    private void install(OrdinaryApplication row) {
        Queues queues = dice.pick(Stream.of(Queues.values())
                .filter(kind -> kind.isRing || !row.needsRing())
                .filter(kind -> kind.isPlainRing() || !row.needsPlainRing())
                .toList());
        // A queue that gets only dead letters is on no ring, so its consumer timeout states nothing.
        boolean timeoutCounts = queues.isPlainRing()
                && row.topology != Topology.DEAD_LETTER_QUEUE
                && row.topology != Topology.WAIT_QUEUES
                && row.topology != Topology.MODULUS;
        Statement statement = dice.pick(Stream.of(Statement.values())
                .filter(how -> how != Statement.CONSUMER_TIMEOUT || timeoutCounts)
                .filter(how -> how == Statement.NEVER || !row.statesNothing)
                .filter(how -> how.isFromTheStart() || !row.asksForNoOrder)
                .toList());
        boolean spreads = queues.isPlainRing()
                && !row.asksForNoOrder
                && row.pollMillis == 0
                && spreadDice.oneIn(2)
                && row.canServeAllQueues();
        SharedRing.Setting drawn = spreads ? spreadDice.pick(List.of(SharedRing.Setting.values())) : null;
        SharedRing.Setting spread = row.spreadsByPolicy ? SharedRing.Setting.POLICY : drawn;
        ApplicationObjects objects =
                new ApplicationObjects("app" + applications.size() + ".", row, queues, statement, spread);
        RunningApplication application = new RunningApplication(row, objects, nodes, dice, counts);
        applications.add(application);
        counts.add(row.name + (nodes.size() == 1 ? ", on one node" : ", on a cluster"));
        counts.add(queues.name());
        counts.add(statement.name());
        note(objects.prefix + " is " + application);

        runScript(application, application.declarations(), message -> {});
        application.hasStated = statement == Statement.ARGUMENT || statement == Statement.CONSUMER_TIMEOUT;
        if (statement == Statement.POLICY) {
            operator.stateByPolicies(application);
        }
        if (spread == SharedRing.Setting.POLICY) {
            operator.spreadByPolicy(objects.distributor());
        }
        counts.add("applications that spread their consumers", spread != null ? 1 : 0);
        application.begin();
        if (row.provisioning != Provisioning.CLIENTS) {
            files.put(application, export(objects.prefix));
            provision(0, application);
        }
    }

    /** Sends methods on a connection of its own, and passes on the messages that arrive in the next seconds. */
    private void runScript(RunningApplication application, List<Method> methods, Consumer<String> reader) {
        OrdinaryClient script = new OrdinaryClient(application, methods) {
            private int seconds;

            @Override
            void work(long nowMillis) {
                if (++seconds > 3) {
                    close();
                }
            }

            @Override
            void received(Method method, SimulatedClient.@Nullable Content content) {
                if (content != null) {
                    reader.accept(content.body());
                }
            }
        };
        while (script.isOpen()) {
            nodes.pass(1_000);
            script.step(nodes.nowMillis());
        }
    }

    private JsonNode export(String prefix) {
        JsonNode all = operator.request("GET /api/definitions", "", Map.of());
        ObjectNode file = JsonNodeFactory.instance.objectNode();
        for (String section : List.of("exchanges", "queues", "bindings", "rings", "policies")) {
            all.path(section)
                    .valueStream()
                    .filter(element -> element.toString().contains(prefix))
                    .forEach(file.withArray(section)::add);
        }
        return file;
    }

    /** Applies an application's file on a node that has just started. */
    private void provision(int node, RunningApplication application) {
        JsonNode file = files.get(application);
        nodes.call(node, api -> {
            if (application.row.provisioning == Provisioning.IMPORT_AFTER_EACH_START) {
                return api.answer("POST /api/definitions", "", file);
            }
            api.loadDefinitions(file, application.row.provisioning == Provisioning.FILE_UNLESS_UNCHANGED);
            return file;
        });
    }

    // The day.

    private void runSecond() {
        applications.forEach(RunningApplication::step);
        if (shared != null) {
            shared.step();
        }
        nodes.pass(1_000);
    }

    private void watch(int seconds, boolean followsAdvice) {
        for (int second = 1; second <= seconds; second++) {
            runSecond();
            if (second % LOOK_SECONDS == 0) {
                operator.look(followsAdvice);
                applications.forEach(RunningApplication::checkRing);
            }
        }
    }

    /** Runs a {@link SharedRing} for the first minutes of the day, through restarts and a brief cut of a link. */
    private void shareRing() throws IOException {
        SharedRing.Setting setting = seed / 2 % 2 == 0 ? SharedRing.Setting.POLICY : SharedRing.Setting.ARGUMENT;
        shared = new SharedRing(
                new GoodDayHost(nodes, this::note), spreadDice, counts, setting, spreadDice.oneIn(2), spreadLimits);
        watch(spreadDice.between(60, 180), true);
        happen(Event.RESTART_NODE);
        while (!shared.hasMetEveryChange()) {
            watch(LOOK_SECONDS, true);
        }
        if (nodes.size() > 1) {
            await("the shared ring settles", shared::comesToRest);
            restart(nodes.running().indexOf(shared.nodeWithFewestWorkers()));
            watch(20, true);
            cutLinkBriefly(spreadDice.below(nodes.size()));
            watch(20, true);
        }
        await("the shared ring settles, and its jobs are processed", shared::hasFinished);
        shared.checkOrder();
        shared.close();
        shared = null;
    }

    /** The operator does not read the list meanwhile, because it rightly says that a replica lags. */
    private void cutLinkBriefly(int node) {
        note("a link is cut for a second");
        counts.add("cut links");
        nodes.cutLink(node, true);
        runSecond();
        nodes.cutLink(node, false);
        runSecond();
        await("all replicas are in sync", nodes::isWhole);
    }

    private void await(String what, BooleanSupplier condition) {
        for (int second = 0; !condition.getAsBoolean(); second++) {
            assertThat(second).as("the seconds until %s", what).isLessThan(AWAIT_SECONDS);
            runSecond();
        }
    }

    private void happen(Event event) throws IOException {
        note(event.name());
        counts.add(event.name());
        switch (event) {
            case DEPLOY_ONE_BY_ONE -> applications.forEach(RunningApplication::deployOneByOne);
            case DEPLOY_ALL_AT_ONCE -> applications.forEach(RunningApplication::deployAllAtOnce);
            case SCALE -> applications.forEach(RunningApplication::scale);
            case CHANGE_RINGS -> changeRings();
            case RESTART_NODE -> restart(dice.below(nodes.size()));
        }
    }

    /** Moves a sixth of each ring's keys to its first queue, and then back. */
    private void changeRings() {
        for (int weight : List.of(2 * ApplicationObjects.WEIGHT, ApplicationObjects.WEIGHT)) {
            applications.forEach(application -> application.changeWeight(weight));
            watch(dice.between(60, 150), true);
        }
        applications.forEach(RunningApplication::endChanges);
    }

    /** The operator does not read the list meanwhile, because it rightly says that a node is down. */
    private void restart(int node) throws IOException {
        applications.forEach(application -> application.leave(nodes.node(node)));
        if (shared != null) {
            shared.leave(nodes.node(node));
        }
        nodes.stop(node);
        for (int second = 0; second < DOWN_SECONDS; second++) {
            runSecond();
        }
        nodes.start(node);
        applications.stream().filter(files::containsKey).forEach(application -> provision(node, application));
        applications.forEach(RunningApplication::resume);
    }

    /** Lets the workers finish, and a person read the dead letters. Whatever is missing then is lost. */
    private void endDay() {
        applications.forEach(RunningApplication::endDay);
        for (int round = 0; round < 20 && !applications.stream().allMatch(RunningApplication::isDrained); round++) {
            watch(180, false);
            for (RunningApplication application : applications) {
                if (application.row.batchSize > 1) {
                    application.deployAllAtOnce(); // A worker stores its last batch when it stops.
                }
                readDeadLetters(application);
            }
        }
        applications.forEach(RunningApplication::checkLedger);
    }

    private void readDeadLetters(RunningApplication application) {
        String queue = application.objects.deadLetterQueue();
        if (!application.isDrained() && nodes.node(0).vhost().queue(queue) != null) {
            Method consume = new Method.BasicConsume(queue, "", false, true, false, false, FieldTable.EMPTY);
            runScript(application, List.of(consume), application::readDeadLetter);
        }
    }

    @Override
    protected String describe() {
        return shared == null ? "" : shared.toString();
    }

    private void note(String step) {
        trace(nodes.nowMillis() / 1_000 + " s: " + step);
    }
}
