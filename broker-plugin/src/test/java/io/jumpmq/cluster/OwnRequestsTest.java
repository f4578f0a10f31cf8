package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogLog.Batch;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the resends, timeouts and outcomes of the catalog requests that a node has sent to the catalog's leader. */
class OwnRequestsTest {
    private static final Outcome UNKNOWN = new Outcome.Unknown("too late");

    private final OwnRequests requests = new OwnRequests(new Incarnation(NodeId.of(1, 1), 1));
    private final List<List<Outcome>> answers = new ArrayList<>();

    private void ask(int commands, boolean isSequence) {
        Command command = new Command.CreateVhost("v".repeat(100), "", Set.of());
        Batch batch = new Batch(Collections.nCopies(commands, command), "ada", true, 0);
        assertThat(requests.add(batch, isSequence, answers::add, 0)).isNull();
    }

    private int handedAgain(long nowMillis) {
        List<byte[]> handed = new ArrayList<>();
        requests.repeat(nowMillis, handed::addAll);
        return handed.size();
    }

    @Test
    void aLargeRequestHasLongerResendAndAnswerTimeouts() {
        ask(1, false);
        ask(5_000, false); // Its half a million bytes add ten seconds to the timeouts.
        requests.hand(1, 0, handed -> {});
        assertThat(handedAgain(2_100)).isEqualTo(1);
        requests.giveUp(100, UNKNOWN);
        assertThat(answers).hasSize(1);
        requests.giveUp(9_000, UNKNOWN);
        assertThat(answers).hasSize(1);
        requests.giveUp(13_000, UNKNOWN);
        assertThat(answers).hasSize(2);
    }

    @Test
    void whenAMultiCommandRequestTimesOutItsUnansweredCommandsHaveAnUnknownOutcome() {
        ask(3, true);
        requests.answer(1, new Outcome.Committed(List.of()));
        requests.giveUp(1_000, UNKNOWN);
        assertThat(answers).containsExactly(List.of(new Outcome.Committed(List.of()), UNKNOWN, UNKNOWN));
    }

    @Test
    void aRefusedCommandEndsAMultiCommandRequestAndDuplicateOutcomesAreIgnored() {
        ask(3, true);
        ask(1, false);
        Outcome refused = new Outcome.TooLarge(2, 1);
        requests.answer(1, new Outcome.Committed(List.of()));
        requests.answer(1, refused);
        assertThat(answers).isEmpty();
        requests.answer(2, refused);
        requests.answer(3, refused);
        assertThat(answers).containsExactly(List.of(new Outcome.Committed(List.of()), refused));
        requests.answer(4, new Outcome.Committed(List.of()));
        assertThat(answers).hasSize(2);
    }
}
