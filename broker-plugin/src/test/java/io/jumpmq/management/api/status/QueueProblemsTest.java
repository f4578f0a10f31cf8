package io.jumpmq.management.api.status;

import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.Failures;
import io.jumpmq.broker.queue.stats.HungMessage;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.OutageFigures;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.broker.queue.stats.RingQueueStatus;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.runtime.QueuePlacement;
import io.jumpmq.broker.runtime.QueueRegistry;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.status.ProblemKind.Severity;
import io.jumpmq.simulation.NodeStorage;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The rules by which one row of a queue hides another. Each case names some facts, and the kinds of the rows that they
 * give. The catalog and the queues are real, but the facts replace the queues' statistics, because a workload reaches
 * many of these combinations only for a moment.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QueueProblemsTest {
    private static final Verdict.Age AGE = new Verdict.Age(45_000, false);

    /** The facts of the present case, each with its value, if it has one. */
    private final Map<String, String> facts = new HashMap<>();

    /** The results that replace those of a queue's methods, by the methods' names. */
    private final Map<String, Object> results = new HashMap<>();

    private SimulatedNode node;

    /** Declares a queue of each type that is on no ring, one that waits for an ordered ring, and one that retires. */
    @BeforeAll
    void declare() throws IOException {
        QueuePlacement placement = new QueuePlacement() {
            @Override
            public QueuePort place(QueueRecord queue, QueueRegistry here) {
                return replacing(QueueLeader.class, here.run(queue), results);
            }
        };
        node = new SimulatedNode(
                Simulation.inOrder(1_700_000_000_000L),
                new NodeStorage.Volatile(),
                new SimulatedNode.Shape(1, 1 << 24, 1 << 24, loops -> placement));
        for (String type : List.of("classic", "elastic")) {
            List.of("", "-old", "-waiting", "-retiring")
                    .forEach(role -> declareQueue(type + role, Map.of("x-queue-type", type)));
            declareQueue(
                    type + "-lettering",
                    Map.of("x-queue-type", type, "x-dead-letter-exchange", "", "x-expected-wait", 1));
            declareQueue(type + "-unstated", Map.of("x-queue-type", type, "x-dead-letter-exchange", ""));
        }
        declareQueue("classic-single", Map.of("x-single-active-consumer", true));
        node.pause(node.loops().get(0), true); // The queues then end neither a wait nor a retirement.
        for (String type : List.of("classic", "elastic")) {
            declareRing(type + "-ordered", true, type + "-old", type + "-waiting");
            declareRing(type + "-shrinking", false, type + "-old", type + "-retiring");
            run(new Command.RetireQueues(
                    VHOST, type + "-shrinking", List.of(type + "-retiring"), OptionalLong.empty()));
        }
    }

    private void declareQueue(String name, Map<String, Object> given) {
        FieldTable arguments = FieldTable.of(given);
        run(new Command.DeclareQueue(
                VHOST, name, true, false, false, arguments, node.broker().operator()));
    }

    private void declareRing(String name, boolean isOrdered, String... queues) {
        var operator = node.broker().operator();
        FieldTable arguments = FieldTable.of(Map.of("x-ordered", isOrdered));
        run(new Command.DeclareExchange(VHOST, name, "x-consistent-hash", true, false, false, arguments, operator));
        for (String queue : queues) {
            run(new Command.Bind(VHOST, name, DestinationKind.QUEUE, queue, "1", FieldTable.EMPTY, operator));
        }
    }

    private void run(Command command) {
        var done = node.broker().commands().administer(List.of(command));
        node.settle();
        assertThat(done).isCompleted();
    }

    private static <T> T replacing(Class<T> type, T real, Map<String, Object> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> results.containsKey(method.getName())
                        ? results.get(method.getName())
                        : method.invoke(real, arguments)));
    }

    private boolean is(String fact) {
        return facts.containsKey(fact);
    }

    private int count(String fact) {
        return is(fact) ? 1 : 0;
    }

    private LateMessage late() {
        Obstacle obstacle = Obstacle.valueOf(facts.getOrDefault("late", "NONE"));
        return is("loading")
                ? LateMessage.whileLoading(AGE, new LateMessage.Loading(40_000, 160_000))
                : is("late")
                        ? new LateMessage(
                                AGE, null, null, obstacle, null, is("requested"), false, is("standstill"), null)
                        : null;
    }

    private ElasticFigures elasticFigures() {
        Verdict.Kind kind = Verdict.Kind.valueOf(facts.get("verdict"));
        Verdict verdict = new Verdict(kind, 2, AGE, "worker", -1, 0, 0, count("stalled"), late());
        TenantFigures.Backlog held = is("tenant")
                ? new TenantFigures.Backlog("t", 1, 0, 0, 0, 0, 0, TenantFigures.Hold.valueOf(facts.get("tenant")))
                : null;
        TenantFigures tenants = new TenantFigures(2, count("tenant"), held, null, null, null);
        OutageFigures outage = kind == Verdict.Kind.OUTAGE ? new OutageFigures(0, 0, 1) : null;
        return new ElasticFigures(
                2, 0, 0, 0, 0, 0, -1, 0, List.of(), verdict, 0, 0, Failures.NONE, null, outage, tenants, null);
    }

    private HungMessage again() {
        return is("again") ? new HungMessage(facts.get("again").getBytes(UTF_8), 7) : null;
    }

    private RingQueueStatus ringStatus() {
        RingQueueStatus.Hang hang = is("hang")
                ? new RingQueueStatus.Hang(
                        new byte[1],
                        0,
                        0,
                        "worker",
                        !is("returned"),
                        false,
                        is("passed"),
                        1 + count("restarted"),
                        again(),
                        1)
                : null;
        return is("hang") || is("late")
                ? new RingQueueStatus(
                        "ring",
                        hang,
                        late(),
                        null,
                        is("unfinished") || is("standstill"),
                        is("standstill"),
                        OptionalInt.empty())
                : null;
    }

    private void replaceStatistics(QueueLeader leader) {
        int ready = 1 - count("empty");
        long expectedMillis = Long.parseLong(facts.getOrDefault("expects", "0"));
        int consumers = count("consumer") + count("standby");
        int dead = count("undeliverable-dead-letter");
        var counters = leader.figures().counters();
        int stuckKeys = Math.max(count("stuck"), count("overdue"));
        StuckFigures stuck = new StuckFigures(
                stuckKeys,
                count("overdue"),
                is("passed"),
                again(),
                count("crashing"),
                is("crashing"),
                0,
                count("paused-key"),
                0,
                0,
                0,
                node.nowMillis() - AGE.millis());
        results.put("keys", replacing(KeyOperations.class, leader.keys(), Map.of("figures", stuck)));
        results.put(
                "figures",
                new QueueFigures(ready, 0, 0, 0, 0, dead, 0, 0, 0, 0, is("stopped"), consumers, null, 0, counters));
        results.put("deadLettersFailSinceMillis", node.nowMillis() - AGE.millis());
        results.put("unusedSinceMillis", Long.MAX_VALUE);
        results.put("keepsDeadLetters", is("kept-dead-letter"));
        results.put("pausePeriod", is("paused") ? new PausePeriod(0, Long.MAX_VALUE) : null);
        results.put("backOffMillis", is("back-off") ? OptionalLong.of(1_000) : OptionalLong.empty());
        results.put(
                "retirementProgress",
                new RetirementProgress(0, 1, is("blocked") ? "no room" : null, 60_000, expectedMillis));
        results.put("expectedWaitMillis", expectedMillis);
        results.put("waitsAsExpected", is("as-expected"));
        results.put("elasticFigures", is("verdict") ? elasticFigures() : null);
        results.put("ringStatus", ringStatus());
    }

    /** The rows of a queue with these facts. The queue is elastic if it has a verdict. */
    private List<Map<String, Object>> documents(String given) {
        facts.clear();
        results.clear();
        for (String fact : given.split(" ", -1)) {
            String[] parts = fact.split("=", 2);
            facts.put(parts[0], parts[parts.length - 1]);
        }
        String role = is("ring-wait")
                ? "-waiting"
                : Stream.of("retiring", "lettering", "unstated", "single", "old")
                        .filter(this::is)
                        .map(fact -> "-" + fact)
                        .findFirst()
                        .orElse("");
        QueueRecord queue = node.vhost().requireQueue((is("verdict") ? "elastic" : "classic") + role);
        QueueLeader leader = (QueueLeader) queue.port();
        replaceStatistics(leader);
        return new QueueProblems(node.vhost(), queue, leader, () -> !is("may-not-read"), node.nowMillis(), 0)
                .rows(() -> is("unserved"));
    }

    /** Their kinds, or "none". */
    private String rows(String given) {
        var rows = documents(given);
        return rows.isEmpty()
                ? "none"
                : rows.stream().map(row -> (String) row.get("kind")).collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            verdict=BEHIND late=TENANT tenant=OUTAGE             | tenant_outage
            verdict=BEHIND late=TENANT tenant=TRIAL              | tenant_outage
            verdict=BEHIND late=TENANT tenant=PAUSE requested    | tenant_paused
            verdict=BEHIND late=TENANT tenant=PAUSE              | behind tenant_paused
            verdict=BEHIND late=TENANT tenant=OUTAGE requested   | behind tenant_outage
            verdict=BEHIND late=TENANT tenant=OUTAGE standstill  | behind tenant_outage
            verdict=BEHIND late=TENANT tenant=RATE               | behind tenant_limited
            verdict=BEHIND late=TENANT tenant=RATE requested     | behind tenant_limited
            verdict=BEHIND late=TENANT tenant=BACK_OFF requested | behind tenant_backing_off
            verdict=BEHIND late=TENANT                           | behind
            verdict=NEEDS_CONSUMERS late=TENANT tenant=OUTAGE    | needs_consumers tenant_outage
            verdict=OUTAGE tenant=OUTAGE                         | outage
            verdict=OUTAGE tenant=PAUSE                          | outage tenant_paused
            """)
    void aTenantsRowHidesOnlyAWaitThatItExplains(String given, String kinds) {
        assertThat(rows(given)).isEqualTo(kinds);
    }

    @ParameterizedTest
    @CsvSource({"verdict=STUCK_KEYS overdue, elastic-lettering", "hang, classic-lettering"})
    void theCommandNamesTheMessageToSkipOnlyToAUserWhoMayReadIt(String hang, String queue) {
        String given = hang + " lettering again=-it's<b>$(x)";
        String sequence = Sequences.of(node.vhost().requireQueue(queue), 7);

        Map<String, Object> row = documents(given).get(0);
        assertThat(row)
                .containsEntry(
                        "command", "jumpmq queues skip --sequence " + sequence + " -- " + queue + " '-it'\\''s<b>$(x)'")
                .containsEntry("skip", Map.of("hex", "2d697427733c623e24287829", "sequence", sequence));

        assertThat(documents(given + " may-not-read").toString()).doesNotContain("<b>", "2d6974", sequence);
    }

    @ParameterizedTest
    @ValueSource(strings = {"verdict=STUCK_KEYS overdue again=k", "hang again=k", "stuck crashing", "stuck paused-key"})
    void aSkipThatWouldDropItsMessageHasNoCommandButTheWayToKeepACopy(String given) {
        Map<String, Object> row = documents(given).get(0);

        assertThat(row).doesNotContainKey("skip");
        assertThat((String) row.get("command")).startsWith("jumpmq queues stuck");
        assertThat((String) row.get("advice")).contains("To keep a copy, first");
    }

    @ParameterizedTest
    @EnumSource(names = "PAUSED", mode = EnumSource.Mode.EXCLUDE)
    void noOtherRowMentionsASkipOrAPurge(Verdict.Kind kind) {
        for (Obstacle obstacle : Obstacle.values()) {
            for (String rest : List.of(
                    "verdict=" + kind + " stuck stalled", "verdict=" + kind + " overdue", "hang restarted", "stuck")) {
                assertThat(documents(rest + " lettering late=" + obstacle).toString())
                        .doesNotContainIgnoringCase("skip", "purge");
            }
        }
    }

    @Test
    void aSkipThatFollowsTheAdviceToStateTheWaitIsMarked() {
        Map<String, Object> row = documents("hang unstated again=k").get(0);

        assertThat((String) row.get("advice")).startsWith("A healthy consumer may hold");
        assertThat(row).containsKey("skip").containsEntry("may_be_healthy", true);
        assertThat(documents("hang lettering again=k").get(0)).containsEntry("may_be_healthy", false);
    }

    @ParameterizedTest
    @CsvSource({"hang, classic-ordered", "verdict=STUCK_KEYS overdue, elastic-ordered"})
    void aBatchForWhichMovedKeysWaitIsNotCalledNormal(String hang, String ring) {
        assertThat((String) documents(hang + " old").get(0).get("advice"))
                .contains("the batch may never fill", "(jumpmq ring release " + ring + ")", "for a long job. If");
        assertThat((String) documents(hang + " unstated").get(0).get("advice"))
                .contains("for a batch")
                .doesNotContain("ring release");
    }

    @Test
    void keysAreNotToBeMovedFromAQueueWithAFailingMessage() {
        assertThat(documents("late=ORDER consumer").toString()).contains("lower this queue's weight");
        assertThat(documents("late=ORDER consumer stuck").toString())
                .contains("kind=behind", "Do not move its keys")
                .doesNotContain("weight");
    }

    @Test
    void everyConsumerNeedsARestartAfterASkip() {
        assertThat((String) documents("hang lettering again=k").get(0).get("advice"))
                .contains("The consumer then needs a restart");
    }

    @Test
    void aConsumerIsRestartedOnlyOnce() {
        assertThat((String) documents("hang").get(0).get("advice")).contains("start it again");
        assertThat((String) documents("hang restarted").get(0).get("advice"))
                .contains("leave it running")
                .doesNotContain("start");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "hang",
                "late=CONSUMER",
                "late=CONSUMER standstill",
                "kept-dead-letter",
                "verdict=NO_CONSUMERS",
                "verdict=BEHIND late=ORDER",
                "verdict=SLOW_MEMBER stalled",
                "verdict=STUCK_KEYS",
                "verdict=STUCK_KEYS overdue"
            })
    void aRowOffersTheExpectedWaitUnlessItIsStated(String given) {
        assertThat((String) documents(given).get(0).get("advice"))
                .containsPattern("\\(jumpmq queues change \\w+ '?x-expected-wait=\\d+'?\\)");
        assertThat((String) documents(given + " lettering").get(0).get("advice"))
                .doesNotContain("expected-wait");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            stuck expects=45001                               | stuck_keys=info
            stuck expects=45000                               | stuck_keys=warning
            stuck expects=45001 paused-key                    | stuck_keys=warning
            stuck expects=45001 crashing                      | stuck_keys=warning
            undeliverable-dead-letter expects=45001           | none
            undeliverable-dead-letter expects=45000           | dead_letters_waiting=warning
            retiring blocked expects=60001                    | none
            retiring blocked expects=60000                    | retirement_blocked=critical
            kept-dead-letter as-expected                      | no_consumers=warning
            kept-dead-letter as-expected expects=1            | none
            verdict=NO_CONSUMERS as-expected                  | none
            late=CONSUMER as-expected                         | none
            late=ORDER as-expected                            | behind=warning
            hang overdue                                      | hanging=warning
            hang overdue passed                               | hanging=info
            hang overdue passed late=CONSUMER                 | hanging=info behind=warning
            verdict=STUCK_KEYS overdue                        | hanging=warning
            verdict=STUCK_KEYS overdue passed                 | hanging=info
            """)
    void anExpectedWaitOrAPassedMessageIsAtMostInformation(String given, String rows) {
        assertThat(documents(given).stream().map(row -> row.get("kind") + "=" + row.get("severity")))
                .containsExactly(rows.equals("none") ? new String[0] : rows.split(" ", -1));
    }

    @ParameterizedTest
    @EnumSource(names = "PAUSED", mode = EnumSource.Mode.EXCLUDE)
    void noAdviceHasAPlaceholder(Verdict.Kind kind) {
        for (Obstacle obstacle : Obstacle.values()) {
            for (Map<String, Object> row : documents("verdict=" + kind + " stuck late=" + obstacle)) {
                assertThat(row.get("advice") + " " + row.get("command")).doesNotContainPattern("[A-Z]{3}");
            }
        }
    }

    @Test
    void aRingsQueueAdvisesMoreWorkersOnlyIfItHasASingleActiveConsumer() {
        assertThat((String) documents("late=CONSUMER single").get(0).get("advice"))
                .contains("repair or stop it", "start more workers", "spread-consumers")
                .doesNotContain("second consumer");
        assertThat((String) documents("late=CONSUMER").get(0).get("advice"))
                .contains("add a queue to the ring", "A second consumer on this queue would lose the order")
                .doesNotContain("worker");
    }

    @Test
    void stuckKeysPointToTheWorkerOnlyIfAnotherStandsBy() {
        assertThat((String) documents("stuck single consumer standby").get(0).get("advice"))
                .contains("a standby consumer takes over");
        for (String given : List.of("stuck single consumer", "stuck consumer standby")) {
            assertThat((String) documents(given).get(0).get("advice")).doesNotContain("standby");
        }
    }

    @Test
    void aRetryIsAdvisedOnlyIfAKeyCanWaitForOne() {
        Map<String, Object> plain = documents("stuck").get(0);
        assertThat((String) plain.get("cause")).isEqualTo("The queue has 1 stuck message.");
        assertThat((String) plain.get("advice")).doesNotContain("retry");
        for (String given : List.of("verdict=STUCK_KEYS stuck", "stuck paused-key")) {
            assertThat(documents(given))
                    .anySatisfy(row -> assertThat((String) row.get("advice")).contains("retry or resume"));
        }
    }

    @Test
    void aQueueThatLoadsSaysHowFarItIs() {
        Map<String, Object> row = documents("verdict=BEHIND loading").get(0);

        assertThat(row).containsEntry("kind", "behind").containsEntry("severity", "info");
        assertThat((String) row.get("cause"))
                .startsWith("The queue is loading its backlog.")
                .endsWith(
                        "It has found 40,000 postponed or failing keys, and has up to 160,000 messages left to read.");
        assertThat((String) row.get("advice")).startsWith("Wait");
    }

    @ParameterizedTest
    @EnumSource(value = Obstacle.class, names = "TENANT", mode = EnumSource.Mode.EXCLUDE)
    void aTenantsOutageHidesNoWaitForAnythingElse(Obstacle obstacle) {
        assertThat(rows("verdict=BEHIND tenant=OUTAGE late=" + obstacle)).isEqualTo("behind tenant_outage");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            verdict=KEEPS_UP                             | none
            verdict=PAUSED paused                        | paused
            verdict=BACKING_OFF back-off                 | backing_off
            verdict=NO_CONSUMERS                         | no_consumers
            verdict=NO_CONSUMERS kept-dead-letter        | no_consumers
            verdict=NO_CONSUMERS unserved                | none
            verdict=NO_CONSUMERS retiring                | none
            verdict=NEEDS_CONSUMERS unserved retiring    | needs_consumers
            verdict=NEEDS_CONSUMERS kept-dead-letter     | needs_consumers
            verdict=BEHIND late=GATE ring-wait           | ring_wait
            verdict=BEHIND late=GATE                     | behind
            verdict=BEHIND late=CONSUMER ring-wait       | ring_wait behind
            verdict=NEEDS_CONSUMERS late=GATE ring-wait  | ring_wait needs_consumers
            verdict=KEEPS_UP ring-wait empty             | none
            verdict=SLOW_MEMBER stalled overdue          | hanging
            verdict=SLOW_MEMBER stalled                  | slow_member
            verdict=SLOW_MEMBER overdue                  | slow_member hanging
            """)
    void aVerdictHasARowUnlessAnotherRowStatesItsCause(String given, String kinds) {
        assertThat(rows(given)).isEqualTo(kinds);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            verdict=STUCK_KEYS stuck        | stuck_keys
            verdict=STUCK_KEYS overdue      | hanging
            verdict=STUCK_KEYS              | stuck_keys
            verdict=STUCK_KEYS tenant=TRIAL | tenant_outage
            verdict=NEEDS_CONSUMERS stuck   | needs_consumers stuck_keys
            verdict=OUTAGE stuck            | outage
            verdict=RECOVERING stuck        | recovering
            verdict=OUTAGE overdue          | outage hanging
            stuck                           | stuck_keys
            overdue                         | stuck_keys
            """)
    void aHangOrAnOutageHidesTheStuckKeys(String given, String kinds) {
        assertThat(rows(given)).isEqualTo(kinds);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            kept-dead-letter          | no_consumers
            kept-dead-letter unserved | none
            kept-dead-letter retiring | none
            kept-dead-letter consumer | none
            kept-dead-letter empty    | none
            """)
    void aDeadLetterIsListedOnlyIfNothingElseAttendsToItsQueue(String given, String kinds) {
        assertThat(rows(given)).isEqualTo(kinds);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            late=CONSUMER                           | behind
            late=CONSUMER stopped                   | stopped
            late=CONSUMER paused                    | paused
            late=CONSUMER back-off                  | backing_off
            late=CONSUMER retiring blocked          | retirement_blocked
            late=CONSUMER retiring                  | behind
            late=CONSUMER kept-dead-letter          | no_consumers
            late=CONSUMER unserved                  | none
            late=CONSUMER undeliverable-dead-letter | dead_letters_waiting behind
            late=CONSUMER stuck standstill          | stuck_keys
            late=CONSUMER stuck unfinished          | stuck_keys
            late=CONSUMER stuck                     | stuck_keys behind
            late=CONSUMER unfinished                | behind
            late=CONSUMER standstill                | behind
            late=GATE ring-wait                     | ring_wait
            late=GATE                               | behind
            late=CONSUMER ring-wait                 | ring_wait behind
            hang late=CONSUMER stuck                | hanging
            hang paused                             | paused hanging
            hang returned late=CONSUMER             | hanging
            hang returned paused                    | paused
            hang returned paused stuck              | paused stuck_keys
            """)
    void aRingsPlainQueueIsBehindOnlyIfNoOtherRowExplainsTheWait(String given, String kinds) {
        assertThat(rows(given)).isEqualTo(kinds);
    }

    @ParameterizedTest
    @CsvSource({
        "BUSY_MEMBER,       29999, 0, INFO",
        "BUSY_MEMBER,       30000, 0, WARNING",
        "LIMITED,           90000, 0, INFO",
        "SLOW_MEMBER,       90000, 1, WARNING",
        "SLOW_MEMBER,       29999, 2, WARNING",
        "SLOW_MEMBER,       30000, 2, CRITICAL",
        "NO_PREFETCH_LIMIT, 30000, 2, CRITICAL"
    })
    void theSeverityGrowsWithTheWaitAndWhenBothMembersStall(
            Verdict.Kind kind, long lagMillis, int stalled, Severity severity) {
        Verdict verdict = new Verdict(kind, 2, new Verdict.Age(lagMillis, false), "worker", -1, 0, 0, stalled);
        assertThat(ProblemKind.of(kind).severity(QueueProblems.isAcute(verdict, 2)))
                .isEqualTo(severity);
    }
}
