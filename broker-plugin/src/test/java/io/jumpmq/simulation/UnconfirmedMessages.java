package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/** What a channel in confirm mode has published and is to be answered, by the names of its messages. */
public final class UnconfirmedMessages {
    private final TreeMap<Long, String> names = new TreeMap<>();
    private long lastTag;

    /** Names the next message: behind {@code publisher}, its place among those of that one. */
    public String next(String publisher) {
        String name = publisher + "-" + ++lastTag;
        names.put(lastTag, name);
        return name;
    }

    public boolean isEmpty() {
        return names.isEmpty();
    }

    /** The messages that are confirmed. */
    public List<String> settle(Method.BasicAck ack) {
        return settle(ack.deliveryTag(), ack.multiple());
    }

    /** The messages of which nobody knows where they are. */
    public List<String> settle(Method.BasicNack nack) {
        return settle(nack.deliveryTag(), nack.multiple());
    }

    /** Answers may come in any order, since queues are near or far; each message has one. */
    private List<String> settle(long tag, boolean multiple) {
        Set<Long> settled = multiple ? Set.copyOf(names.headMap(tag, true).keySet()) : Set.of(tag);
        assertThat(names.keySet()).as("what is answered once").containsAll(settled);
        assertThat(settled).as("the messages that tag %d answers", tag).isNotEmpty();
        return settled.stream().map(names::remove).toList();
    }
}
