package io.jumpmq.cli.ring;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.management.Api;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the ring "orders" may be called sound, given the broker's document. JSON uses single quotes. */
class RingProblemsTest {
    private static final String RING = "'destinations':[{'destination':'bound','destination_type':'queue'},"
            + "{'destination':'worker','destination_type':'exchange'}]";

    private static RingHealth health(String ring, String problems) {
        return new RingHealth(Api.json(("{" + ring + "," + problems + "}").replace('\'', '"')), Map.of());
    }

    private static String row(String queue, String severity) {
        return "{'type':'queue','vhost':'/','name':'" + queue + "','severity':'" + severity
                + "','kind':'of_a_later_release','cause':'Cause.','advice':'Advice.','command':'jumpmq fix'}";
    }

    private static String list(String... rows) {
        return "'problems':[" + String.join(",", rows) + "]";
    }

    @Test
    void aCriticalRowOfAnyKindCounts() {
        RingHealth health = health(RING, list(row("behind", "critical")));

        assertThat(health.objection()).contains("a critical problem affects behind");
        assertThat(health.banner())
                .isEqualTo("CRITICAL: queue 'behind' (of_a_later_release): Cause. Advice. Command: jumpmq fix\n");
    }

    @Test
    void theWorstProblemCountsAlthoughItHasNoRow() {
        RingHealth health = health(
                RING + ",'worst_problem':{'kind':'queues_down','severity':'critical','queue':'retiring',"
                        + "'of_a_later_release':1},'incomplete':['a reason']",
                list(row("any", "critical")));

        assertThat(health.objection()).contains("a critical problem affects any, retiring");
        assertThat(health.banner()).startsWith("CRITICAL: queue 'any'").endsWith("INCOMPLETE: a reason.\n");
    }

    @Test
    void aRowThatTheDocumentAlsoReportsIsPrintedOnce() {
        String stranded = row("left", "critical").replace("'of_a_later_release'", "'stranded'");

        RingHealth health = health(RING + ",'stranded':[{'queue':'left','messages':2}]", list(stranded));

        assertThat(health.objection()).isPresent();
        assertThat(health.banner()).containsOnlyOnce("left");
    }

    @Test
    void aWarningIsPrintedAndLeavesTheRingSound() {
        RingHealth health = health(RING, list(row("bound", "warning"), row("behind", "info")));

        assertThat(health.objection()).isEmpty();
        assertThat(health.banner()).startsWith("WARNING: queue 'bound'").hasLineCount(1);
    }

    @Test
    void anIncompleteDocumentKeepsTheRingFromBeingSound() {
        assertThat(health(RING + ",'incomplete':['a reason']", list()).objection())
                .contains("its state is not fully known");
    }

    @ParameterizedTest
    @ValueSource(strings = {"down", "degraded"})
    void aQueueThatIsDownCountsAlthoughItsRowNamesOnlyTheVirtualHost(String state) {
        String ring = RING.replace("'exchange'", "'exchange','state':'" + state + "'");

        assertThat(health(ring, list()).objection()).contains("keys go to queues that are down: exchange worker");
    }

    @Test
    void aRowStaysOnItsLineAndOneLineStandsForTheOthersOfItsKind() {
        String[] rows = new String[12];
        Arrays.fill(rows, row("bound", "critical").replace("Cause.", "a\\nb\\u001b[2J"));

        assertThat(health(RING, list(rows)).banner())
                .hasLineCount(2)
                .doesNotContain("\u001b")
                .endsWith("bound and 6 more. 'jumpmq problems' lists them.\n");
    }
}
