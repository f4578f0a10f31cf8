package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;

/**
 * Checks that messages arrive in their publishers' order. A message's name has its queue, its publisher and its
 * sequence number.
 */
public final class PublishersOrder {
    private final Map<String, Integer> last = new HashMap<>();

    /** Checks the next message that has arrived. */
    public void expectNext(String name) {
        int dash = name.lastIndexOf('-');
        int number = Integer.parseInt(name.substring(dash + 1));
        Integer before = last.put(name.substring(0, dash), number);
        assertThat(before == null || before < number)
                .as("%s after %s", name, before)
                .isTrue();
    }
}
