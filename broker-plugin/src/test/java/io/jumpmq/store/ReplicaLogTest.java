package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.Inventory;
import io.jumpmq.broker.queue.stored.LogListener.Died;
import io.jumpmq.broker.queue.stored.LogListener.Group;
import io.jumpmq.broker.queue.stored.LogListener.Recovered;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.LogListener.Unreadable;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.broker.queue.stored.Stamp;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.messages.StoredPriorityTest;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What a follower needs from its log: order, exact contents after a power loss, and answers that include the messages
 * that wait for disk space. A <i>put</i> stores one message at the position that the leader gave it.
 */
class ReplicaLogTest {
    private static final long BASE = 1L << 62;
    private static final long EPOCH = 1L << 36;
    private static final long UNLIMITED = Long.MAX_VALUE / 2;

    private static Message message(String text, int size, int priority) {
        byte[] properties = {0x08, 0, (byte) priority};
        byte[] body = (text + " ".repeat(size - text.length())).getBytes(UTF_8);
        return new Message("", new byte[0], BasicFormat.INSTANCE.header(properties), body);
    }

    private static Stored plain(long position, int size) {
        return new Stored(position, message("<" + position + ">", size, 0), Long.MAX_VALUE, 0, null);
    }

    private static void put(SteppedReplica replica, long from, long to, int size) {
        replica.call(log -> LongStream.range(from, to).forEach(position -> log.put(plain(position, size))));
        replica.settle();
    }

    private static SteppedReplica restarted(SteppedReplica replica) throws IOException {
        return new SteppedReplica(replica.catalog.flushed(), replica.disk.flushed());
    }

    /** Random calls, and what the log holds after each of them. */
    private static final class History {
        final SplittableRandom random;
        final NavigableMap<Long, Stored> now = new TreeMap<>();
        final List<Map<Long, String>> states = new ArrayList<>(List.of(Map.of()));
        int safe;

        History(long seed) {
            random = new SplittableRandom(seed);
        }

        long position() {
            return BASE + random.nextInt(3) * EPOCH + random.nextInt(12) - 6;
        }

        Stored any(long position) {
            return new Stored(
                    position,
                    message("m" + states.size(), 10 + random.nextInt(6000), 0),
                    random.nextLong(1000),
                    random.nextInt(2),
                    random.nextInt(4) == 0 ? DeathReason.EXPIRED : null,
                    true,
                    random.nextBoolean(),
                    random.nextBoolean() ? null : new Stamp(random.nextLong(), states.size(), -1),
                    random.nextBoolean() ? Stored.NO_BUCKET : random.nextInt(1 << 16));
        }

        /** Makes a call whose order a crash must preserve: a put or a range deletion. */
        void ordered(SteppedReplica replica) {
            long position = position();
            if (random.nextInt(3) > 0) {
                Stored message = any(position);
                now.put(position, message);
                replica.call(log -> log.put(message));
            } else {
                long last = position + random.nextInt(3);
                now.subMap(position, true, last, true).clear();
                replica.call(log -> log.deleteAll(position, last));
            }
            record();
        }

        void unordered(SteppedReplica replica) {
            long position = position();
            Stored other = any(position);
            switch (random.nextInt(3)) {
                case 0 -> {
                    now.remove(position);
                    replica.call(log -> log.delete(position));
                }
                case 1 -> {
                    now.replace(position, other);
                    replica.call(log -> log.replace(other));
                }
                default -> {
                    now.computeIfPresent(
                            position,
                            (unused, old) -> new Stored(
                                    position,
                                    old.message(),
                                    old.expiresAtMillis(),
                                    other.deliveryCount(),
                                    other.death(),
                                    true,
                                    old.annotated(),
                                    old.stamp(),
                                    old.bucket()));
                    replica.call(log -> log.setState(position, other.deliveryCount(), other.death()));
                }
            }
            record();
        }

        void record() {
            Map<Long, String> state = new TreeMap<>();
            now.forEach((position, message) -> state.put(position, SteppedReplica.describe(message)));
            states.add(state);
        }

        Map<Long, String> last() {
            return states.get(states.size() - 1);
        }
    }

    @Test
    void aPowerLossKeepsAPrefixOfPutsAndRangeDeletionsThatIncludesAllSafeOnes() throws IOException {
        for (long seed = 0; seed < 40; seed++) {
            History history = new History(seed);
            SteppedReplica replica = new SteppedReplica();
            replica.disk.failAfter(history.random.nextInt(300));
            for (int i = 0; i < 300 && !replica.store.isBroken(); i++) {
                history.ordered(replica);
                int state = history.states.size() - 1;
                if (history.random.nextInt(8) == 0) {
                    replica.call(log -> log.whenSafe(() -> history.safe = state));
                }
                if (history.random.nextInt(3) == 0) {
                    // Let the store preallocate its next segment file. Otherwise puts would wait for space, and a
                    // deletion would overtake them.
                    replica.settle();
                }
            }
            assertThat(history.states.subList(history.safe, history.states.size()))
                    .as("seed %d", seed)
                    .contains(replica.afterPowerLoss(history.random).contents());
        }
    }

    /**
     * If a message is missing but a later one from the same origin is stored, a new leader assumes that the missing one
     * was acknowledged. So only a deletion may leave such a gap.
     */
    @Test
    void deletionsThatOvertakeMessagesOnAFullDiskNeitherLoseNorRestoreMessages() throws IOException {
        for (long seed = 0; seed < 20; seed++) {
            History history = new History(seed);
            SteppedReplica replica = new SteppedReplica();
            NavigableMap<Long, Stored> live = history.now;
            Set<Long> safelyDeleted = new HashSet<>();
            List<Long> deleted = new ArrayList<>();
            long[] safe = {-1};
            for (long position = 0, end = 50L + history.random.nextInt(200); position < end; position++) {
                if (history.random.nextInt(40) == 0) {
                    replica.disk.room(history.random.nextInt(3) > 0 ? 0 : UNLIMITED);
                }
                Stored message = history.any(position);
                live.put(position, message);
                replica.call(log -> log.put(message));
                long acknowledged = position - history.random.nextInt(20);
                if (live.remove(acknowledged) != null) {
                    deleted.add(acknowledged);
                    replica.call(log -> log.delete(acknowledged));
                }
                int deletions = deleted.size();
                replica.call(log -> log.whenSafe(() -> {
                    safe[0] = message.position();
                    safelyDeleted.addAll(deleted.subList(0, deletions));
                }));
                replica.step();
            }
            NavigableMap<Long, String> found =
                    replica.afterPowerLoss(history.random).contents();
            long last = Math.max(safe[0], found.isEmpty() ? -1 : found.lastKey());
            assertThat(found.keySet())
                    .as("seed %d", seed)
                    .containsAll(live.headMap(last, true).keySet())
                    .noneMatch(safelyDeleted::contains);
        }
    }

    @Test
    @Tag("slow")
    void everythingReportedAsSafeIsOnDiskDespiteCompactionAndAFullDisk() throws IOException {
        for (long seed = 0; seed < 6; seed++) {
            History history = new History(seed);
            SteppedReplica replica = new SteppedReplica();
            for (int round = 0; round < 5; round++) {
                replica.disk.room(history.random.nextBoolean() ? 0 : UNLIMITED);
                for (int i = 0; i < 150; i++) {
                    history.ordered(replica);
                    history.unordered(replica);
                    if (history.random.nextInt(3) == 0) {
                        replica.step();
                    }
                }
                List<Boolean> safe = replica.safe();
                assertThat(replica.contents()).as("seed %d", seed).isEqualTo(history.last());
                assertInventory(replica.inventory(), history.now);
                assertBuckets(replica, history.now);
                replica.disk.room(UNLIMITED);
                for (int i = 0; i < 10_000 && safe.isEmpty(); i++) {
                    replica.step();
                }
                assertThat(safe).as("seed %d", seed).hasSize(1);
                replica = restarted(replica);
                assertThat(replica.contents()).as("seed %d", seed).isEqualTo(history.last());
                assertInventory(replica.inventory(), history.now);
                assertBuckets(replica, history.now);
            }
        }
    }

    private static void assertBuckets(SteppedReplica replica, NavigableMap<Long, Stored> expected) {
        assertThat(replica.buckets())
                .containsExactlyElementsOf(expected.values().stream()
                        .filter(one -> one.death() == null && one.bucket() != Stored.NO_BUCKET)
                        .map(one -> one.position() + " in " + one.bucket())
                        .toList());
        long[] backwards =
                expected.descendingKeySet().stream().mapToLong(Long::longValue).toArray();
        assertThat(replica.load(Integer.MAX_VALUE, backwards).messages())
                .map(SteppedReplica::describe)
                .isEqualTo(
                        expected.values().stream().map(SteppedReplica::describe).toList());
    }

    private static void assertInventory(Inventory inventory, NavigableMap<Long, Stored> expected) {
        assertThat(LongStream.of(inventory.live().toArray()).boxed()).containsExactlyElementsOf(expected.keySet());
        long bytes = 0;
        for (Stored one : expected.values()) {
            assertThat(inventory.annotated().contains(one.position())).isEqualTo(one.annotated());
            assertThat(inventory.states().getOrDefault(one.position(), 0))
                    .isEqualTo(Inventory.state(one.deliveryCount(), one.death()));
            bytes += one.message().body().length;
        }
        assertThat(inventory.bytes()).isEqualTo(bytes);
    }

    @Test
    void theChecksumOfAnAnnotatedMessageChangesWithItsHeaderButNotWithItsCountOrARestart() throws IOException {
        SteppedReplica replica = new SteppedReplica();
        replica.call(log -> {
            LongStream.range(0, 9).forEach(position -> log.put(annotated(position, 1)));
            log.saveProgress(1, 1);
        });
        replica.settle();
        long[] first = replica.inventory().checksums();
        assertThat(first).hasSize(9).doesNotContain(Inventory.NO_CHECKSUM);

        replica.call(log -> {
            log.replace(annotated(0, 2));
            log.setState(1, 5, DeathReason.REJECTED);
        });
        replica.safe();
        long[] second = replica.inventory().checksums();
        assertThat(second[0]).isNotIn(first[0], Inventory.NO_CHECKSUM);
        assertThat(second).endsWith(Arrays.copyOfRange(first, 1, 9));

        for (int i = 0; i < 2; i++) { // After two restarts, the segments are indexed from their summary files.
            replica = restarted(replica);
            assertThat(replica.inventory().checksums()).isEqualTo(second);
        }
    }

    /** The positions give the records every possible padding. */
    private static Stored annotated(long position, int priority) {
        return new Stored(position, message("m", 10 + (int) position, priority), 0, 0, null, true, true, null);
    }

    @Test
    void aSegmentIsKeptUntilTheRangeDeletionsThatEmptiedItAreFlushed() throws IOException {
        SteppedReplica replica = new SteppedReplica();
        put(replica, 0, 3, 40_000); // Each message fills a segment.
        replica.store.holdFlushes(true);
        replica.call(log -> {
            log.deleteAll(2, 2);
            log.deleteAll(0, 1);
            log.put(plain(7, 10_000));
        });
        // Enough data that the writing thread leaves the flush to the flushing thread.
        replica.call(log -> LongStream.range(0, 10).forEach(i -> log.replace(plain(99, 10_000))));
        replica.settle();
        assertThat(restarted(replica).contents()).containsOnlyKeys(0L, 1L, 2L);
    }

    @Test
    void aDeliveryCountIsNotSafeUntilTheDiskHasSpaceForIt() throws IOException {
        SteppedReplica replica = new SteppedReplica();
        put(replica, 0, 1, 10);
        replica.disk.room(0);
        replica.store.holdReads(true); // An emptied segment waits for the reads, so its file cannot be reused.
        int count = 0;
        List<Boolean> safe;
        do {

            int next = ++count;
            replica.call(log -> log.setState(0, next, null));
            safe = replica.safe();
            replica.settle();
        } while (!safe.isEmpty() && count < 10_000);
        assertThat(safe).isEmpty();
        assertThat(restarted(replica).inventory().states()).containsEntry(0L, count - 1);

        List<Boolean> catalog = new ArrayList<>();
        replica.store.messages().whenCatalogFlushed(() -> catalog.add(true));
        replica.settle();
        assertThat(catalog).hasSize(1);

        replica.store.holdReads(false);
        replica.disk.room(UNLIMITED);
        replica.settle();
        assertThat(safe).hasSize(1);
        assertThat(restarted(replica).inventory().states()).containsEntry(0L, count);
    }

    @Test
    void flushingAtIntervalsDoesNotMakeAnythingSafeEarly() throws IOException {
        SteppedReplica replica = SteppedReplica.flushingEvery(Duration.ofDays(1));
        replica.store.holdFlushes(true);
        put(replica, 0, 2, 10);
        List<Boolean> safe = replica.safe();
        replica.settle();
        assertThat(safe).isEmpty();
        replica.store.holdFlushes(false);
        replica.settle();
        assertThat(safe).hasSize(1);
        assertThat(restarted(replica).contents()).containsOnlyKeys(0L, 1L);
    }

    @Test
    void aFollowerThatBecomesLeaderKeepsExactPrioritiesAndTransientMessages() throws IOException {
        SteppedReplica before = new SteppedReplica();
        before.call(log -> LongStream.range(0, 60)
                .forEach(i -> log.put(new Stored(i, message("m", 20_000, i % 2 == 0 ? 1 : 3), 0, 0, null))));
        before.settle();
        SteppedReplica replica = restarted(before);
        replica.call(log -> {
            log.put(new Stored(EPOCH, message("m", 7, 3), 0, 0, null, false, false, null));
            log.setState(0, 1, DeathReason.REJECTED);
        });
        QueueSettings settings = StoredPriorityTest.settings(false, 10);
        Recovered recovered = replica.ask(answer -> replica.log.recover(settings, answer));
        assertThat(recovered)
                .isEqualTo(new Recovered(
                        0,
                        EPOCH,
                        Long.MAX_VALUE,
                        List.of(new Died(0, 20_000)),
                        List.of(new Group(1, 29, 580_000), new Group(3, 31, 600_007, 30, 600_000))));
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void writingAQuarantinedMessageAgainRepairsItPermanently() throws IOException {
        SteppedReplica replica = new SteppedReplica();
        put(replica, 0, 3, 100);
        for (int i = 0; i < 2; i++) { // After two restarts, the first segment is indexed from its summary file.
            replica = restarted(replica);
        }
        assertThat(replica.disk.damage("<1>".getBytes(UTF_8))).isTrue();
        assertThat(replica.read(0).unreadable()).containsExactly(new Unreadable(1, 100, false));
        assertThat(replica.inventory().damaged().isEmpty()).isTrue();

        replica.call(log -> log.load(0, Priorities.ALL, 10, 1 << 20, 1));
        replica.settle();
        assertThat(replica.inventory().damaged().toArray()).containsExactly(1);
        assertThat(replica.inventory().live().toArray()).containsExactly(0, 2);

        put(replica, 1, 2, 100);
        for (SteppedReplica healed : List.of(replica, restarted(replica))) {
            assertThat(healed.contents()).containsOnlyKeys(0L, 1L, 2L);
            assertThat(healed.store.messages().damaged()).isEmpty();
        }
    }

    @Test
    void aMessageThatWasRepairedWhileItWasReadIsNotQuarantined() throws IOException {
        SteppedReplica replica = new SteppedReplica();
        put(replica, 0, 1, 100);
        replica.disk.damage("<0>".getBytes(UTF_8));
        replica.call(log -> {
            log.load(0, Priorities.ALL, 10, 1 << 20, 1);
            log.put(plain(0, 100));
        });
        replica.settle();
        assertThat(replica.loads.get(0).unreadable()).hasSize(1);
        assertThat(replica.contents()).containsOnlyKeys(0L);
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void theDailyScanFindsDamageInAnIdleReplicaAtALimitedRate() throws IOException {
        SteppedReplica replica = new SteppedReplica();
        put(replica, 0, 5000, 10);
        replica.inventory();
        replica.disk.damage("<3>".getBytes(UTF_8));
        replica.disk.damage("<4999>".getBytes(UTF_8));
        replica.settle();
        assertThat(replica.damaged).isEmpty();

        replica.store.pass(Duration.ofHours(1));
        replica.settle();
        assertThat(replica.damaged).containsExactly(3L);
        replica.store.pass(Duration.ofSeconds(1));
        replica.settle();
        assertThat(replica.damaged).containsExactly(3L, 4999L);

        replica.store.pass(Duration.ofHours(1));
        replica.settle();
        replica.disk.damage("<7>".getBytes(UTF_8));
        replica.store.pass(Duration.ofHours(22));
        replica.settle();
        assertThat(replica.damaged).hasSize(2);
        replica.store.pass(Duration.ofHours(1));
        replica.settle();
        assertThat(replica.damaged).containsExactly(3L, 4999L, 7L);
    }
}
