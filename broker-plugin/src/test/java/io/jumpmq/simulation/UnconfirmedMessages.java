package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/** The names of the messages that a channel in confirm mode has published, and that have no answer yet. */
public final class UnconfirmedMessages {
    private final TreeMap<Long, String> names = new TreeMap<>();
    private long lastTag;

    /** Names the next message: {@code publisher}, followed by its sequence number. */
    public String next(String publisher) {
        String name = publisher + "-" + ++lastTag;
        names.put(lastTag, name);
        return name;
    }

    public boolean isEmpty() {
        return names.isEmpty();
    }

    /** Returns the confirmed messages. */
    public List<String> settle(Method.BasicAck ack) {
        return settle(ack.deliveryTag(), ack.multiple());
    }

    /** Returns the nacked messages, whose outcome is unknown. */
    public List<String> settle(Method.BasicNack nack) {
        return settle(nack.deliveryTag(), nack.multiple());
    }

    /**
     * Removes and returns the messages that an ack or nack covers. Answers may come in any order, since queues may be
     * local or remote, but each message has exactly one.
     */
    private List<String> settle(long tag, boolean multiple) {
        Set<Long> settled = multiple ? Set.copyOf(names.headMap(tag, true).keySet()) : Set.of(tag);
        assertThat(names.keySet()).as("what is answered once").containsAll(settled);
        assertThat(settled).as("the messages that tag %d answers", tag).isNotEmpty();
        return settled.stream().map(names::remove).toList();
    }
}
