package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the clients of a seeded simulation ({@link Story}) published, and what was confirmed, delivered and
 * acknowledged. A message is known by its name, {@code QUEUE-CLIENT-NUMBER}.
 */
public final class ConfirmLedger {
    private final EventCounts counts;
    private final Set<String> published = new HashSet<>();
    private final Set<String> confirmed = new HashSet<>();
    private final Set<String> nacked = new HashSet<>();
    private final Set<String> delivered = new HashSet<>();
    private final Set<String> acknowledged = new HashSet<>();
    private int clients;

    /** Creates a ledger that counts the events {@code confirms}, {@code nacks} and {@code acknowledgements}. */
    public ConfirmLedger(EventCounts counts) {
        this.counts = counts;
    }

    /** The entries of one client, which has one channel in confirm mode. */
    public final class Account {
        private final int number = ++clients;
        private final UnconfirmedMessages unconfirmed = new UnconfirmedMessages();
        private final Map<String, PublishersOrder> firstDeliveries = new HashMap<>();

        private Account() {}

        /** The client's number, which is unique in the simulation. */
        public int number() {
            return number;
        }

        /** Names the next message that the client publishes. */
        public String publish(String queue) {
            String name = unconfirmed.next(queue + "-" + number);
            published.add(name);
            return name;
        }

        /** Returns the names of the confirmed messages. */
        public List<String> settle(Method.BasicAck ack) {
            return enter(unconfirmed.settle(ack), confirmed, "confirms");
        }

        /** Returns the names of the nacked messages. */
        public List<String> settle(Method.BasicNack nack) {
            return enter(unconfirmed.settle(nack), nacked, "nacks");
        }

        public boolean awaitsConfirms() {
            return !unconfirmed.isEmpty();
        }

        /**
         * Checks that a delivery without the redelivered flag is the message's first, and is in its publisher's order.
         */
        public void delivered(String name, boolean redelivered) {
            delivered(name, "", redelivered);
        }

        /** Checks a delivery from a queue that keeps the order only within each key. */
        public void delivered(String name, String key, boolean redelivered) {
            assertThat(published.contains(name)).as("%s was published", name).isTrue();
            if (!redelivered) {
                assertThat(delivered.add(name))
                        .as("%s is delivered for the first time", name)
                        .isTrue();
                firstDeliveries
                        .computeIfAbsent(key, unused -> new PublishersOrder())
                        .expectNext(name);
            }
        }
    }

    public Account openAccount() {
        return new Account();
    }

    private List<String> enter(List<String> names, Set<String> column, String event) {
        column.addAll(names);
        counts.add(event, names.size());
        return names;
    }

    public void acknowledged(String name) {
        if (acknowledged.add(name)) {
            counts.add("acknowledgements");
        }
    }

    public Set<String> confirmed() {
        return confirmed;
    }

    public Set<String> nacked() {
        return nacked;
    }

    /**
     * Checks that a drained queue held all its confirmed, unacknowledged messages, once each and in their publishers'
     * order.
     */
    public void expectComplete(String queue, List<String> drained) {
        String prefix = queue + "-";
        assertThat(drained).doesNotHaveDuplicates().allMatch(name -> name.startsWith(prefix));
        Set<String> lost = new HashSet<>(confirmed);
        lost.removeIf(name -> !name.startsWith(prefix));
        lost.removeAll(acknowledged);
        drained.forEach(lost::remove);
        assertThat(lost).as("confirmed and lost").isEmpty();
        drained.forEach(new PublishersOrder()::expectNext);
    }
}
