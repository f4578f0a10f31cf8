package io.jumpmq.gossip;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BroadcastTest {
    private static final long STREAM = 9;

    private final TestCluster cluster = new TestCluster();
    private final Map<Integer, List<String>> received = new TreeMap<>();
    private final Map<Integer, EveryTopic> every = new TreeMap<>();
    private final Map<Integer, LatestTopic> latest = new TreeMap<>();

    private void form(int size, Predicate<Member> eligible) {
        cluster.form(size).members.forEach((id, gossip) -> {
            List<String> log = new ArrayList<>();
            received.put(id, log);
            latest.put(id, gossip.latest(1, eligible, (origin, key, payload) -> log.add(new String(payload, UTF_8))));
            every.put(id, gossip.every(2, eligible, new EveryTopic.Handler() {
                @Override
                public void onItem(long stream, long sequence, byte[] payload) {
                    log.add(Long.toString(sequence));
                    if (payload.length == 1) {
                        throw new IllegalStateException("a poisonous item");
                    }
                }

                @Override
                public void onGap(long stream, long head) {
                    log.add("gap up to " + head);
                    every.get(id).skipTo(stream, head, cluster.now);
                }
            }));
        });
    }

    private boolean publish(int member, long sequence, int bytes) {
        return every.get(member).publish(STREAM, sequence, new byte[bytes], cluster.now);
    }

    private void publishLatest(int member, String text) {
        latest.get(member).publish(0, text.getBytes(UTF_8), cluster.now);
    }

    @Test
    void itemsOfSeveralPublishersAreDeliveredOnceAndInOrder() {
        form(8, member -> true);
        publish(1, 3, 10);
        cluster.run(100);
        publish(2, 1, 10);
        publish(3, 1, 10);
        publish(4, 2, 10);
        cluster.run(1_000);

        assertThat(received.values()).containsOnly(List.of("1", "2", "3"));
        assertThat(cluster.total(Counter.DUPLICATES)).isPositive();
    }

    @Test
    void anItemIsSentToFourMembersOfWhichAtLeastTwoAreInTheSendersRegion() {
        form(20, member -> true);
        for (int sequence = 1; sequence <= 20; sequence++) {
            publish(1, sequence, 10);
            List<TestCluster.Datagram> push =
                    cluster.sentBy(() -> cluster.get(1).broadcast(cluster.now));

            assertThat(push)
                    .hasSize(4)
                    .filteredOn(datagram -> datagram.to() % 2 == 1)
                    .hasSizeGreaterThanOrEqualTo(2);
        }
    }

    @Test
    void inALatestTopicANewerItemReplacesAnOlderOneThatIsNotSentYet() {
        form(6, member -> true);
        publishLatest(1, "old");
        publishLatest(1, "new");
        assertThat(cluster.get(1).backlog()).isEqualTo(1);
        cluster.run(1_000);

        received.remove(1);
        assertThat(received.values()).containsOnly(List.of("new"));
        assertThat(cluster.get(1).backlog()).isZero();
    }

    @Test
    void inALatestTopicAnOlderItemThatArrivesAfterANewerOneIsIgnored() {
        form(2, member -> true);
        publishLatest(1, "old");
        byte[] older = cluster.sentBy(() -> cluster.get(1).broadcast(cluster.now))
                .get(0)
                .bytes();
        publishLatest(1, "new");
        byte[] newer = cluster.sentBy(() -> cluster.get(1).broadcast(cluster.now))
                .get(0)
                .bytes();

        cluster.get(2).receive(TestCluster.address(1), newer, cluster.now);
        cluster.get(2).receive(TestCluster.address(1), older, cluster.now);

        assertThat(received.get(2)).containsExactly("new");
    }

    @Test
    void aMemberThatWasCutOffFetchesTheItemsThatItMissedInBothKindsOfTopic() {
        form(6, member -> true);
        cluster.isCut = (from, to) -> to == 6;
        publish(1, 1, 10);
        publishLatest(1, "load");
        cluster.run(500);
        assertThat(received.get(6)).isEmpty();

        cluster.isCut = (from, to) -> false;
        cluster.run(2_000);

        assertThat(received.get(6)).containsExactlyInAnyOrder("1", "load");
    }

    @Test
    void ineligibleMembersGetItemsNeitherByBroadcastNorByRepair() {
        form(8, member -> member.id() % 2 == 1);
        publish(1, 1, 10);
        publishLatest(1, "load");

        assertThat(cluster.sentBy(() -> cluster.get(1).gossip(cluster.now))).isEmpty();
        assertThat(cluster.sentBy(() -> cluster.get(1).broadcast(cluster.now)))
                .extracting(TestCluster.Datagram::to)
                .containsOnly(3, 5, 7);
        cluster.run(10_000);

        assertThat(received.get(7)).containsExactlyInAnyOrder("1", "load");
        assertThat(List.of(received.get(2), received.get(4), received.get(6), received.get(8)))
                .containsOnly(List.of());
    }

    @Test
    void theGossipMethodSendsMemberStatesAndTheBroadcastMethodDoesNot() {
        form(4, member -> true);
        byte[] join = cluster.sentBy(
                        () -> cluster.start(5, 1, "odd").join(List.of(TestCluster.address(1)), cluster.now))
                .get(0)
                .bytes();
        cluster.get(1).receive(TestCluster.address(5), join, cluster.now);

        assertThat(cluster.sentBy(() -> cluster.get(1).broadcast(cluster.now))).isEmpty();
        assertThat(cluster.sentBy(() -> cluster.get(1).gossip(cluster.now))).hasSize(4);
    }

    @Test
    void aHandlerThatFailsDelaysNoOtherItem() {
        form(3, member -> true);
        publish(1, 1, 1);
        publish(1, 2, 10);
        cluster.run(500);

        assertThat(received.values()).containsOnly(List.of("1", "2"));
        assertThat(cluster.total(Counter.HANDLER_FAILURES)).isEqualTo(3);
    }

    @Test
    void aMemberIsToldOfAGapIfItsPeerDoesNotHaveTheMissingItems() {
        form(2, member -> true);
        every.get(1).skipTo(STREAM, 500, cluster.now);
        publish(1, 501, 10);
        cluster.run(1_000);
        publish(1, 502, 10);
        cluster.run(1_000);

        assertThat(received.get(2)).containsExactly("gap up to 501", "502");
    }

    @Test
    void aMemberStaysWithinItsBandwidthLimitAndStillDeliversEveryItem() {
        cluster.settings = GossipSettings.LAN.withCeiling(20_000);
        form(6, member -> true);
        long before = cluster.get(1).count(Counter.BYTES_SENT);
        IntStream.rangeClosed(1, 100).forEach(sequence -> publish(1, sequence, Gossip.MAX_PAYLOAD_BYTES));

        cluster.run(5_000);
        assertThat(cluster.get(1).count(Counter.BYTES_SENT) - before).isBetween(80_000L, 110_000L);
        assertThat(cluster.get(1).backlog()).isPositive();

        cluster.run(30_000);
        assertThat(received.values()).allSatisfy(log -> assertThat(log).hasSize(100));
        assertThat(cluster.sent).allMatch(datagram -> datagram.bytes().length <= Gossip.MAX_DATAGRAM_BYTES);
        assertThat(cluster.total(Counter.SUSPICIONS)).isZero();
    }

    @Test
    void aFullBacklogRefusesMoreItems() {
        form(2, member -> true);

        assertThat(IntStream.rangeClosed(1, 3_000)
                        .filter(sequence -> publish(1, sequence, 1_000))
                        .count())
                .isBetween(1_000L, 2_100L);
    }

    @Test
    void anOversizedPayloadIsRefusedWithItsLimit() {
        form(1, member -> true);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> publish(1, 1, 1_025))
                .withMessageContaining("limit of 1024");
    }
}
