package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.PolicyCost;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The policies of a virtual host share one limit for each name. */
@Tag("slow")
class PolicyCostTest {
    private static final String BACKTRACKING = "^(a+)+\\1[bc]$";
    private static final String COSTLY_NAME = "a".repeat(240);
    private static final Map<String, Object> NONE = Map.of();

    private final BatchClient client = new BatchClient();

    private static Command policy(String name, String pattern) {
        return new Command.SetPolicy(
                SteppedBroker.VHOST, Policy.of(name, pattern, Policy.Target.ALL, 0, Map.of("max-length", 9L), false));
    }

    private static Command queue(String name) {
        return new Command.DeclareQueue(
                SteppedBroker.VHOST, name, true, false, false, FieldTable.EMPTY, TestIds.CLIENT);
    }

    private void assertRefused(String reason, Command... commands) {
        CompletableFuture<?> done = client.broker.broker().commands().administer(List.of(commands));
        client.broker.settle();
        assertThatThrownBy(() -> done.getNow(null)).hasMessageContaining(reason);
    }

    @Test
    void aDeclarationForWhichThePoliciesBacktrackIsRefusedUntilTheyAreDeleted() {
        client.administer(policy("p0", BACKTRACKING), policy("p1", BACKTRACKING));

        client.queue("short", NONE).queue(COSTLY_NAME, NONE).send();

        assertThat(client.broker.vhost().queue("short")).isNotNull();
        assertThat(client.broker.vhost().queue(COSTLY_NAME)).isNull();
        assertThat(client.errors()).singleElement().asString().contains("more than 2000000 steps", "such as 'p");
        client.administer(new Command.DeletePolicy(SteppedBroker.VHOST, "p0", false));
        client.administer(queue(COSTLY_NAME));
    }

    @Test
    void anExchangeHasTheSameLimit() {
        client.administer(policy("p0", BACKTRACKING), policy("p1", BACKTRACKING));

        client.exchange(COSTLY_NAME, "direct", NONE).send();

        assertThat(client.errors()).singleElement().asString().contains("the name of the exchange");
    }

    @Test
    void aPolicyThatMakesAnExistingNameTooCostlyIsRefusedUntilAnotherIsSimplified() {
        client.administer(queue(COSTLY_NAME));
        client.administer(policy("p0", BACKTRACKING));

        assertRefused("with this policy", policy("p1", BACKTRACKING));

        client.administer(policy("p0", "^a"));
        client.administer(policy("p1", BACKTRACKING));
        client.administer(new Command.DeletePolicy(SteppedBroker.VHOST, "p1", false));
        client.administer(policy("p2", BACKTRACKING));
        assertThat(client.broker
                        .vhost()
                        .requireQueue(COSTLY_NAME)
                        .policy()
                        .policy()
                        .name())
                .isEqualTo("p0");
    }

    @Test
    void aPolicyThatBacktracksOnManyNamesIsRefused() {
        IntStream.range(0, 20).forEach(i -> client.administer(queue(COSTLY_NAME + i)));

        assertRefused("takes too long to match", policy("p", BACKTRACKING));
    }

    @Test
    void costlyDeclarationsArePipelinedInSmallBatches() {
        client.administer(policy("p", BACKTRACKING));
        List<Command> declarations =
                IntStream.range(0, 5).mapToObj(i -> queue(COSTLY_NAME + i)).toList();

        assertThat(new PolicyCost(client.broker.broker().catalog(), () -> {}).countAffordable(declarations))
                .isOne();
        IntStream.range(0, 5).forEach(i -> client.queue(COSTLY_NAME + i, NONE));
        client.send();
        assertThat(client.broker.vhost().queues()).hasSize(5);
    }

    @Test
    void twoThousandPoliciesThatBeginWithAWildcardAreWithinTheLimitForTheLongestName() {
        String prefix = "x".repeat(243);
        client.administer(queue(prefix + ".tenant-1999"));
        for (int i = 0; i < 2_000; i++) {
            client.administer(policy("p" + i, ".+\\.tenant-" + i + "$"));
        }

        client.queue(prefix + ".tenant-1234", NONE).send();

        for (String tenant : List.of("1234", "1999")) {
            assertThat(client.broker
                            .vhost()
                            .requireQueue(prefix + ".tenant-" + tenant)
                            .policy()
                            .policy()
                            .name())
                    .isEqualTo("p" + tenant);
        }
    }

    @Test
    void aPolicyForEachOfFiveThousandTenantsIsWithinTheLimit() {
        client.administer(IntStream.range(0, 5_000)
                .mapToObj(i -> policy("p" + i, ".*-tenant" + i + "-.*"))
                .toArray(Command[]::new));
        String name = "x".repeat(100) + "-tenant4711-jobs";

        client.queue(name, NONE).send();

        assertThat(client.broker.vhost().requireQueue(name).policy().policy().name())
                .isEqualTo("p4711");
    }
}
