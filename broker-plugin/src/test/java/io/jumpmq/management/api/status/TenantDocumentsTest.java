package io.jumpmq.management.api.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.TenantFigures.Backlog;
import io.jumpmq.broker.queue.stats.Verdict;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a verdict says about tenants. */
class TenantDocumentsTest {
    private static final TenantFigures TENANTS = new TenantFigures(
            9,
            1,
            new Backlog("slow", 1, 0, 0, 0, 0, 0, TenantFigures.Hold.RATE),
            null,
            new Backlog("big\n\u202e", 30_000, 0, 0, 0, 0, 0, null),
            null);

    private static Map<String, Object> verdict(Verdict.Kind kind, boolean showsNames) {
        return verdict(kind, TENANTS, showsNames);
    }

    private static Map<String, Object> verdict(Verdict.Kind kind, TenantFigures tenants, boolean showsNames) {
        Map<String, Object> document = new HashMap<>(Map.of("summary", "Summary.", "advice", ""));
        TenantDocuments.addToVerdict(document, Verdict.forWholeQueue(kind, 1, Verdict.Age.NONE), tenants, showsNames);
        return document;
    }

    @Test
    void anOverloadedQueueNamesItsFloodWithoutControlCharacters() {
        assertThat(verdict(Verdict.Kind.NEEDS_CONSUMERS, true))
                .containsEntry("flooding_tenant", "big\n\u202e")
                .containsEntry(
                        "summary",
                        "Summary. Tenant 'big\uFFFD\uFFFD' floods the queue, with 30,000 ready messages."
                                + " Tenant 'slow' is limited by its rate, with 1 ready message.");
    }

    @Test
    void theAdviceOnAFloodSaysHowToKeepHandlersFree() {
        assertThat(verdict(Verdict.Kind.NEEDS_CONSUMERS, true).get("advice"))
                .asString()
                .contains("limit this tenant's unacknowledged messages")
                .doesNotContain("QUEUE");
    }

    @Test
    void aQueueThatKeepsUpNamesOnlyItsLimitedTenant() {
        assertThat(verdict(Verdict.Kind.KEEPS_UP, true))
                .containsEntry("flooding_tenant", null)
                .containsEntry("limited_tenant", "slow");
    }

    @Test
    void anOutageOfTheWholeQueueIsNotBlamedOnOneTenant() {
        TenantFigures tenants = new TenantFigures(
                9, 1, new Backlog("big", 2_000, 0, 0, 0, 0, 0, TenantFigures.Hold.OUTAGE), null, null, null);

        assertThat(verdict(Verdict.Kind.OUTAGE, tenants, true))
                .containsEntry("summary", "Summary.")
                .containsEntry("limited_tenant", null);
        assertThat(verdict(Verdict.Kind.STUCK_KEYS, tenants, true)).containsEntry("limited_tenant", "big");
    }

    @Test
    void anOutageOfTheOnlyTenantWithMessagesNamesIt() {
        TenantFigures tenants = new TenantFigures(
                1, 1, new Backlog("big", 2_000, 0, 0, 0, 0, 0, TenantFigures.Hold.OUTAGE), null, null, null);

        assertThat(verdict(Verdict.Kind.OUTAGE, tenants, true)).containsEntry("limited_tenant", "big");
    }

    @Test
    void aUserWithoutReadPermissionSeesNoName() {
        assertThat(verdict(Verdict.Kind.HOT_KEY, false).toString())
                .contains("A tenant floods")
                .doesNotContain("big", "slow");
    }
}
