package io.jumpmq.cluster.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how a router detects that its link to a running node is broken. */
class CutLinksTest {
    private static final Member NODE = new Member(NodeId.of(0, 1), "n1", "node-1", 1, "test");

    /**
     * Each letter describes a node at one of the router's checks, a second apart: L if the router has a lane to it, M
     * if the lane is missing although the node is up, and D if the node is down. An x marks the checks at which the
     * router reports a cut link.
     */
    @ParameterizedTest
    @CsvSource({
        "a cut that heals,        LLLLLMMML, ......xx.",
        "a reset,                 LLLLLMLML, .........",
        "a kill,                  LLLLLMDDD, .........",
        "a slow reconnection,     LDMMMMLLL, .........",
        "a start behind the cut,  LDMMMMMMD, ......xx."
    })
    void aLinkIsCutIfItsLaneStaysDownWhileItsNodeStaysUp(String story, String syncs, String faults) {
        CutLinks cuts = new CutLinks();
        StringBuilder seen = new StringBuilder();
        for (int second = 0; second < syncs.length(); second++) {
            char state = syncs.charAt(second);
            cuts.update(1_000L * second, state == 'D' ? List.of() : List.of(NODE), node -> state != 'L');
            seen.append(cuts.fault().contains("link to node 'n1'") ? 'x' : '.');
        }
        assertThat(seen).as(story).hasToString(faults);
    }
}
