package io.jumpmq.management.api.queues;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.Assignment;
import org.junit.jupiter.api.Test;

class QueueEventLogTest {
    private final Assignment one = Assignment.empty(16).join("a", 1, true);
    private final Assignment two = one.join("b", 1, true);

    private static String describe(Assignment before, Assignment after) {
        return QueueEventLog.describe(new QueueEvent.Reassigned(before, 1, after, 1));
    }

    @Test
    void aFractionalWeightIsLoggedAsADecimalAndNotAsItsInternalInteger() {
        Assignment before = Assignment.empty(16).join("a", 1, true).join("b", 1, true);
        Assignment after = before.join("a", 100, true).join("b", 25, true);
        assertThat(QueueEventLog.describe(new QueueEvent.Reassigned(before, 1, after, 100)))
                .startsWith("member 'b' changed weight from 1 to 0.25; ");
    }

    @Test
    void aReassignmentIsLoggedWithItsCauseAndTheShareOfKeysThatMoved() {
        Assignment left = two.leave("b", 1);
        assertThat(describe(one, two))
                .isEqualTo("member 'b' joined with weight 1; 50.0 % of keys moved (8 of 16 buckets); members now: 2");
        assertThat(describe(two, two.join("b", 3, true))).startsWith("member 'b' changed weight from 1 to 3; 25.0 %");
        assertThat(describe(two, left)).startsWith("member 'b' left; 50.0 %").endsWith("members now: 1");
        assertThat(describe(left, two)).startsWith("member 'b' returned with weight 1; 50.0 %");
        assertThat(describe(left, one)).startsWith("member 'b' was forgotten; 0.0 %");
    }

    @Test
    void theLogLineStaysShortWhenManyMembersChange() {
        Assignment.Edit edit = one.edit();
        for (int i = 0; i < 100; i++) {
            edit.join("m" + i, 1, false);
        }
        assertThat(describe(one, edit.apply())).contains("'m4' joined with weight 1 and 95 more changes;");
    }
}
