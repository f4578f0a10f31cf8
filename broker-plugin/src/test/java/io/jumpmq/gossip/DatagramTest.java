package io.jumpmq.gossip;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How a member handles forged, damaged and replayed datagrams. */
class DatagramTest {
    private final TestCluster cluster = new TestCluster().form(3);
    private final Gossip receiver = cluster.get(2);
    private final List<Long> delivered = new ArrayList<>();
    private final Seal seal = cluster.seal();
    private final EveryTopic topic = cluster.get(1).every(1, member -> true, (stream, sequence, payload) -> {});
    private long serial;

    DatagramTest() {
        receiver.every(1, member -> true, (stream, sequence, payload) -> delivered.add(sequence));
    }

    private byte[] itemFor(int member) {
        topic.publish(1, topic.head(1) + 1, "a secret payload".getBytes(UTF_8), cluster.now);
        return cluster.sentBy(() -> cluster.get(1).broadcast(cluster.now)).stream()
                .filter(datagram -> datagram.to() == member)
                .findFirst()
                .orElseThrow()
                .bytes();
    }

    private void receive(byte[] datagram) {
        receiver.receive(TestCluster.address(1), datagram, cluster.now);
    }

    /** A correctly encrypted datagram from member 3 that contains these frames. */
    private byte[] sealed(byte[] frames) {
        byte[] content = new byte[32 + frames.length];
        int at = FrameWriter.putFixed(content, 0, 3, Long.BYTES);
        at = FrameWriter.putNumber(content, at, 1);
        at = FrameWriter.putNumber(content, at, 0);
        at = FrameWriter.putNumber(content, at, 1_000_000 + ++serial) + Integer.BYTES;
        System.arraycopy(frames, 0, content, at, frames.length);
        return seal.seal(content, at + frames.length);
    }

    @Test
    void thePayloadIsEncrypted() {
        assertThat(new String(itemFor(2), StandardCharsets.ISO_8859_1)).doesNotContain("secret");
    }

    @Test
    void aChangeOfAnyByteIsDroppedAndCounted() {
        byte[] datagram = itemFor(2);
        for (int i = 0; i < datagram.length; i++) {
            byte[] changed = datagram.clone();
            changed[i] ^= 1;
            receive(changed);
        }

        assertThat(delivered).isEmpty();
        assertThat(receiver.count(Counter.DROPPED_FOREIGN)).isEqualTo(6);
        assertThat(receiver.count(Counter.DROPPED_FORGED)).isEqualTo(datagram.length - 6);
        receive(datagram);
        assertThat(delivered).containsExactly(1L);
    }

    @Test
    void aTruncatedDatagramIsDroppedAndCounted() {
        byte[] datagram = itemFor(2);
        IntStream.range(0, datagram.length).forEach(length -> receive(Arrays.copyOf(datagram, length)));

        assertThat(delivered).isEmpty();
        assertThat(receiver.count(Counter.DROPPED_TRUNCATED)).isEqualTo(Seal.OVERHEAD_BYTES);
        assertThat(receiver.count(Counter.DROPPED_FORGED)).isEqualTo(datagram.length - Seal.OVERHEAD_BYTES);
    }

    @Test
    void anOversizedDatagramIsDroppedEvenIfItIsAuthentic() {
        receive(sealed(new byte[Gossip.MAX_DATAGRAM_BYTES]));

        assertThat(receiver.count(Counter.DROPPED_OVERSIZED)).isEqualTo(1);
    }

    @Test
    void aReplayIsDroppedWhetherItArrivesAtOnceOrMuchLater() {
        byte[] datagram = itemFor(2);
        receive(datagram);
        receive(datagram);
        assertThat(receiver.count(Counter.ITEMS_RECEIVED)).isEqualTo(1);
        assertThat(receiver.count(Counter.DROPPED_REPLAYED)).isEqualTo(1);

        cluster.run(30_000);
        long before = receiver.count(Counter.DROPPED_REPLAYED);
        receive(datagram);
        assertThat(receiver.count(Counter.DROPPED_REPLAYED)).isEqualTo(before + 1);
    }

    @Test
    void aReplayToAnotherMemberIsDropped() {
        receive(itemFor(3));

        assertThat(delivered).isEmpty();
        assertThat(receiver.count(Counter.DROPPED_REPLAYED)).isEqualTo(1);
    }

    @Test
    void aReplayToARestartedMemberIsDropped() {
        Gossip restarted = cluster.start(2, 2, "even");
        restarted.receive(TestCluster.address(1), itemFor(2), cluster.now);

        assertThat(restarted.count(Counter.DROPPED_REPLAYED)).isEqualTo(1);
    }

    @Test
    void anUnknownFrameTypeIsIgnoredIfOddAndReportedAsUnsupportedIfEven() {
        assertThat(cluster.sentBy(() -> receive(sealed(new byte[] {101, 1, 0}))))
                .isEmpty();
        byte[] answer = cluster.sentBy(() -> receive(sealed(new byte[] {100, 1, 0})))
                .get(0)
                .bytes();
        cluster.get(3).receive(TestCluster.address(2), answer, cluster.now);

        assertThat(receiver.count(Counter.UNKNOWN_FRAMES)).isEqualTo(2);
        assertThat(cluster.get(3).count(Counter.UNSUPPORTED_FRAMES)).isEqualTo(1);
    }

    /**
     * Takes real frames of most types, and mutates them, splices them and changes their types. The result is correctly
     * encrypted, so that it reaches the parser.
     */
    @Test
    void fuzzedFramesCauseNoExceptionAndNoOversizedAnswer() {
        receiver.latest(2, member -> true, (origin, key, payload) -> {});
        cluster.get(1).latest(2, member -> true, (origin, key, payload) -> {}).publish(1, new byte[9], cluster.now);
        itemFor(2);
        cluster.run(2_000);
        List<byte[]> corpus = cluster.sent.stream()
                .map(datagram -> frames(seal.open(datagram.bytes())))
                .toList();
        long seed = Long.getLong("seed", 1);
        SplittableRandom random = new SplittableRandom(seed);

        assertThatCode(() -> {
                    for (int i = 0; i < Integer.getInteger("rounds", 30_000); i++) {
                        receive(sealed(mutated(corpus.get(random.nextInt(corpus.size())), random)));
                        receiver.tick(++cluster.now);
                    }
                })
                .as("seed %d", seed)
                .doesNotThrowAnyException();

        assertThat(receiver.count(Counter.DROPPED_MALFORMED)).isGreaterThan(1_000);
        assertThat(receiver.count(Counter.ITEMS_RECEIVED)).isGreaterThan(50);
        assertThat(cluster.sent).allMatch(datagram -> datagram.bytes().length <= Gossip.MAX_DATAGRAM_BYTES);
    }

    /**
     * Strips the header from a datagram's content. In a new cluster, each variable-length number in the header is below
     * 128, and so takes one byte.
     */
    private static byte[] frames(byte[] content) {
        return Arrays.copyOfRange(content, Long.BYTES + 3 + Integer.BYTES, content.length);
    }

    private static byte[] mutated(byte[] frames, SplittableRandom random) {
        byte[] bytes =
                Arrays.copyOf(frames, random.nextInt(4) == 0 ? 1 + random.nextInt(2 * frames.length) : frames.length);
        for (int left = random.nextInt(3); left > 0; left--) {
            int at = random.nextInt(bytes.length);
            switch (random.nextInt(4)) {
                case 0 -> bytes[0] = (byte) random.nextInt(FrameType.values().length + 2);
                case 1 -> Arrays.fill(bytes, at, Math.min(bytes.length, at + random.nextInt(12)), (byte) 0xFF);
                case 2 -> System.arraycopy(bytes, 0, bytes, at, bytes.length - at);
                default -> bytes[at] = (byte) random.nextInt();
            }
        }
        return bytes;
    }
}
