package io.jumpmq.cli.ring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.management.Api;
import io.jumpmq.management.api.rings.document.StatusDocument;
import io.jumpmq.management.http.JsonRecords;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the ring "orders" may be called sound, given the broker's documents. Up to 1.0.0, the rows are in a list of their own. JSON uses single quotes. */
class RingProblemsTest {
    private static final String DESTINATIONS = "'destinations':[{'destination':'bound','destination_type':'queue'},"
            + "{'destination':'worker','destination_type':'exchange'}]";
    private static final String RING = DESTINATIONS
            + ",'indirect_queues':['behind'],'retirements':[{'queue':'retiring'}],'waits':[{'waits_for':'awaited'}]";

    private static JsonNode json(String fields) {
        return Api.json("{" + fields.replace('\'', '"') + "}");
    }

    private static RingHealth health(String ring, String list) {
        return new RingHealth("/", json(ring), Map.of()).withProblems("orders", () -> json(list));
    }

    private static String row(String queue, String severity) {
        return "{'type':'queue','vhost':'/','name':'" + queue + "','severity':'" + severity
                + "','kind':'of_a_later_release','cause':'Cause.','advice':'Advice.','command':'jumpmq fix'}";
    }

    private static String list(String... rows) {
        return "'problems':[" + String.join(",", rows) + "]";
    }

    @ParameterizedTest
    @ValueSource(strings = {"bound", "behind", "retiring", "awaited"})
    void aCriticalRowOfAnyKindCountsForEachQueueOfTheRing(String queue) {
        RingHealth health = health(RING, list(row(queue, "critical")));

        assertThat(health.objection()).contains("a critical problem affects " + queue);
        assertThat(health.banner())
                .isEqualTo(
                        "CRITICAL: queue '" + queue + "' (of_a_later_release): Cause. Advice. Command: jumpmq fix\n");
    }

    @Test
    void aDocumentThatHasItsRowsNeedsNoList() {
        JsonNode ring = json(RING + ",'worst_problem':{'kind':'queues_down','severity':'critical','queue':'retiring',"
                + "'of_a_later_release':1},'incomplete':['a reason']," + list(row("any", "critical")));

        RingHealth health = new RingHealth("/", ring, Map.of()).withProblems("orders", () -> {
            throw new AssertionError("asked for the list");
        });

        assertThat(health.objection()).contains("a critical problem affects any, retiring");
        assertThat(health.banner()).startsWith("CRITICAL: queue 'any'").endsWith("INCOMPLETE: a reason.\n");
    }

    @Test
    void aRowThatNamesTheRingCountsAndIsPrintedOnce() {
        String stranded = row("left", "critical").replace("'of_a_later_release'", "'stranded','exchange':'orders'");

        RingHealth health = health(RING + ",'stranded':[{'queue':'left','messages':2}]", list(stranded));

        assertThat(health.objection()).isPresent();
        assertThat(health.banner()).containsOnlyOnce("left");
    }

    @Test
    void rowsOfOtherObjectsDoNotCount() {
        RingHealth health = health(
                RING,
                list(
                        row("other", "critical"),
                        row("worker", "critical"),
                        row("bound", "critical").replace("'/'", "'shop'"),
                        row("bound", "critical").replace("'queue'", "'shovel'")));

        assertThat(health.objection()).isEmpty();
        assertThat(health.banner()).isEmpty();
    }

    @Test
    void aWarningIsPrintedAndLeavesTheRingSound() {
        RingHealth health = health(RING, list(row("bound", "warning"), row("behind", "info")));

        assertThat(health.objection()).isEmpty();
        assertThat(health.banner()).startsWith("WARNING: queue 'bound'").hasLineCount(1);
        assertThat(health.mark("bound")).isEqualTo("  OF_A_LATER_RELEASE");
    }

    @Test
    void aTruncatedListIsIncompleteOnlyIfItMayOmitACriticalRow() {
        String critical = row("other", "critical");

        assertThat(health(RING, list(critical) + ",'omitted':1").objection()).isPresent();
        assertThat(health(RING, list(critical, row("other", "warning")) + ",'omitted':1")
                        .objection())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"'problems':[],'vhosts':['shop']", "'problems':[],'unanswered_nodes':['n2']", ""})
    void aListThatMayLackTheRingsRowsIsIncomplete(String list) {
        assertThat(health(RING, list).objection()).contains("its state is not fully known");
        assertThat(health(RING, list).banner()).startsWith("INCOMPLETE: ");
    }

    @Test
    void aRefusedListIsIncomplete() {
        RingProblems problems =
                RingProblems.of("/", "orders", JsonRecords.read(json(RING), StatusDocument.class), json(RING), () -> {
                    throw new ManagementException(401, "access refused", MissingNode.getInstance());
                });

        assertThat(problems.gaps()).containsExactly("the list of problems is not available: access refused");
    }

    @Test
    void earlierReleasesLeaveOnlyARingWithExchangesIncomplete() {
        assertThat(health(DESTINATIONS, list()).objection()).isPresent();
        assertThat(health(RING + ",'uncounted_nodes':['n2']", list()).banner()).contains("0.6.0 or earlier: n2");
        assertThat(health(DESTINATIONS.replace("'exchange'", "'queue'"), list()).objection())
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"down", "degraded"})
    void aQueueThatIsDownCountsAlthoughItsRowNamesOnlyTheVirtualHost(String state) {
        String ring = RING.replace("'exchange'", "'exchange','state':'" + state + "'");

        assertThat(health(ring, list()).objection()).contains("keys go to queues that are down: exchange worker");
    }

    @Test
    void aRowStaysOnItsLineAndOnlyTheFirstTenArePrinted() {
        String[] rows = new String[12];
        Arrays.fill(rows, row("bound", "critical").replace("Cause.", "a\\nb\\u001b[2J"));

        assertThat(health(RING, list(rows)).banner())
                .hasLineCount(11)
                .doesNotContain("\u001b")
                .endsWith("lists 2 more for this ring's queues.\n");
    }
}
