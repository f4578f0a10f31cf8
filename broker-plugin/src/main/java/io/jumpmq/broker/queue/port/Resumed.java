package io.jumpmq.broker.queue.port;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A leader's answer to a {@link Resumption}.
 *
 * @param epoch the leader epoch
 * @param nextPosition a lower bound for the positions of later publishes
 * @param consumers the new id of each resumed consumer, or {@link #REFUSED} if the rules for exclusive consumers keep
 *     it out
 * @param attempts for each claim to an unsettled delivery, the {@link Delivery#attempt} by which to settle it, or
 *     {@link #GONE} or {@link #REFUSED}
 * @param bucketOnly the indexes of the claims that {@linkplain #holdsBucketOnly only hold a bucket}
 */
public record Resumed(
        long epoch, long nextPosition, List<Long> consumers, List<Integer> attempts, Set<Integer> bucketOnly) {
    public static final int REFUSED = 0;

    /** The claim is void because the queue no longer has the message. */
    public static final int GONE = -1;

    /** Creates an answer on the leader, where {@code bucketOnly} can be derived from the attempt numbers. */
    public Resumed(long epoch, long nextPosition, List<Long> consumers, List<Integer> attempts) {
        this(
                epoch,
                nextPosition,
                consumers,
                attempts,
                IntStream.range(0, attempts.size())
                        .filter(claim -> holdsBucketOnly(attempts.get(claim)))
                        .boxed()
                        .collect(Collectors.toUnmodifiableSet()));
    }

    /** Whether one of the {@link #attempts} grants its claim. */
    public static boolean isGranted(int attempt) {
        return attempt != REFUSED && attempt != GONE;
    }

    /**
     * Whether an attempt number stands for a claim to a message that the queue does not have. Such a claim only
     * keeps the message's bucket with the claiming consumer, so that no other consumer gets later messages of the key
     * meanwhile. The consumer settles it, or claims it again, like any other delivery. The message itself may still be
     * published and delivered again.
     */
    public static boolean holdsBucketOnly(int attempt) {
        return attempt < GONE;
    }
}
