package io.jumpmq.release;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Makes a new node's message log end in a certain kind of segment file. Each workload publishes numbered messages to one queue,
 * and consumes all but the latest ones, which fill more than two segments. Recorded directories depend on these numbers.
 */
public enum SegmentWorkload {
    /** Nothing is consumed, so no file is free for reuse. */
    GROWING(150),

    /** The files of consumed segments return as new segments, with consumed messages of the same queue behind their end. */
    REUSED(660);

    /** The segment size that {@code record-release} sets. */
    public static final long SEGMENT_BYTES = 4 << 20;

    private static final String VHOST = "segments";
    private static final String QUEUE = "numbers";
    private static final int BACKLOG = 150;

    /** The bodies repeat one character, so that the directory compresses well. */
    private static final String PADDING = ".".repeat(64 << 10);

    private final int published;

    SegmentWorkload(int published) {
        this.published = published;
    }

    void fill(NodeEndpoint node) throws Exception {
        WorkloadChannel.createUserAndVhost(node, VHOST);
        WorkloadChannel.run(node, VHOST, "classic", client -> {
            client.declare(QUEUE, Map.of());
            for (int number = 0; number < published; number++) {
                if (number >= BACKLOG) { // The next confirm shows that this deletion is stored.
                    client.channel().basicGet(client.name(QUEUE), true);
                }
                client.publish("", client.name(QUEUE), Map.of(), number + PADDING);
            }
        });
    }

    /** Publishes the message that follows the recorded ones. */
    public void publishNext(NodeEndpoint node) throws Exception {
        WorkloadChannel.run(
                node,
                VHOST,
                "classic",
                client -> client.publish("", client.name(QUEUE), Map.of(), published + PADDING));
    }

    /** The numbers of the messages that the queue must have after {@link #publishNext}. */
    public List<Integer> expectedNumbers() {
        return IntStream.rangeClosed(published - BACKLOG, published).boxed().toList();
    }

    /** Empties the queue, and returns its messages' numbers. It fails if a body is not whole. */
    public static List<Integer> takeNumbers(NodeEndpoint node) throws Exception {
        List<Integer> numbers = new ArrayList<>();
        WorkloadChannel.run(node, VHOST, "classic", client -> {
            for (String body : client.take(QUEUE, 1)) {
                if (!body.endsWith(PADDING)) {
                    throw new AssertionError("the body after the messages " + numbers + " has changed");
                }
                numbers.add(Integer.valueOf(body.substring(0, body.length() - PADDING.length())));
            }
        });
        return numbers;
    }
}
