package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.junit.jupiter.api.Test;

class SentDeliveriesTest {
    private final SentDeliveries sent = new SentDeliveries();
    private final List<String> passed = new ArrayList<>();

    private void settleAllFrom(long first) {
        Disposition range = new Disposition();
        range.setFirst(UnsignedInteger.valueOf(first));
        range.setLast(UnsignedInteger.MAX_VALUE);
        sent.split(range, part -> passed.add(part.getFirst() + "-" + part.getLast()));
    }

    @Test
    void aRangeOfTooManySentDeliveriesIsRefused() {
        sent.wrote(UnsignedInteger.valueOf(10_000_000));

        settleAllFrom(1);
        assertThatThrownBy(() -> settleAllFrom(0)).hasMessageContaining("at most 10000000 deliveries");

        assertThat(passed).containsExactly("1-10000000");
    }
}
