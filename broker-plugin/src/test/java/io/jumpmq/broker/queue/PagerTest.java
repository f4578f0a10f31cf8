package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A pager counts the messages on disk, loads no more than it has reserved memory for, and interprets the log's answers. */
class PagerTest {
    private static final int TICKET = 7;
    private static final int BODY_BYTES = 1_000;

    private final BucketLog log = new BucketLog();
    private final RecordingOutput output = new RecordingOutput();
    private final QueueStorage storage =
            new QueueStorage(Rules.plain().durable().settings(), log, output);
    private final Sum total = new Sum();
    private final Pager pager = new Pager(TICKET, storage, total);

    private static Message message() {
        return Letter.of("x".repeat(BODY_BYTES)).persistent().message();
    }

    private void pageOut(int count, Message message) {
        for (int i = 0; i < count; i++) {
            total.add(1, message.bodyBytes());
            pager.pageOut(QueueEntry.of(message, storage.newPosition(), QueueEntry.NEVER, 0, null));
        }
    }

    private List<Pager.Page> load(long... positions) {
        pager.reserve(positions.length, 0);
        pager.load(positions);
        return pager.pages(log.answers.remove());
    }

    @Test
    void theExpectedSizeOfAMessageIncludesItsHeader() {
        Message large = message().with(message().header().with("h", "x".repeat(5_000)));

        pageOut(50, large);

        assertThat(pager.messageBytes()).isBetween(large.footprint() * 95L / 100, (long) large.footprint());
    }

    @Test
    void aNewLeaderLearnsTheSizeOfHeadersFromItsLoads() {
        Message large = message().with(message().header().with("h", "x".repeat(5_000)));
        pageOut(50, large);
        Pager recovered = new Pager(TICKET, storage, new Sum());
        log.recovered(-1).ready().forEach(recovered::recover);

        log.kept.headMap(40L).values().forEach(stored -> recovered.pageIn(stored, 0));

        assertThat(recovered.count()).isEqualTo(10);
        assertThat(recovered.messageBytes()).isGreaterThan(large.footprint() * 95L / 100);
    }

    @Test
    void aLoadFillsTheGivenMemoryButReadsAtLeastOneMessage() {
        pageOut(10, message());

        assertThat(pager.messagesIn(0)).isOne();
        assertThat(pager.messagesIn(5 * pager.messageBytes())).isEqualTo(5);
        assertThat(pager.messagesIn(Long.MAX_VALUE) * pager.messageBytes()).isLessThanOrEqualTo(Pager.MAX_LOAD_BYTES);
    }

    @Test
    void aLoadHoldsMemoryForNoMoreMessagesThanAreOnDiskUntilItEnds() {
        pageOut(3, message());

        for (int round = 0; round < 2; round++) {
            assertThat(pager.reserve(100, 0)).isTrue();
            pager.load(new long[] {0, 1, 2});
            assertThat(storage.reservedBytes()).isEqualTo(3 * pager.messageBytes());
            assertThat(pager.isIdle()).isFalse();

            assertThat(log.answers.element().ticket()).isEqualTo(TICKET);
            assertThat(pager.pages(log.answers.remove())).hasSize(3);
            assertThat(storage.reservedBytes()).isZero();
            assertThat(pager.isIdle()).isTrue();
        }
    }

    @Test
    void aLoadInOrderIsInFlightUntilItIsEnded() {
        log.loadsInOrder = true;
        pageOut(3, message());

        pager.load(1, Priorities.ALL, 10, 10 * BODY_BYTES);
        assertThat(log.answers.remove().messages()).hasSize(2);
        assertThat(pager.isIdle()).isFalse();

        pager.endLoad();
        assertThat(pager.isIdle()).isTrue();
    }

    @Test
    void aRefusedReservationPreventsLoadsUntilMemoryIsReleased() {
        pageOut(3, message());
        output.hasMemory = false;

        assertThat(pager.reserve(3, 1)).isFalse();
        pager.endLoad();
        assertThat(pager.isIdle()).isFalse();
        assertThat(storage.reservedBytes()).isZero();

        pager.resume();
        assertThat(pager.isIdle()).isTrue();
    }

    @Test
    void positionsBeyondTheEndOfAShortLoadAreNotReportedAsMissing() {
        pageOut(4, message());
        log.kept.remove(0L);
        log.maxMessages = 1;

        List<Pager.Page> pages = load(0, 1, 2, 3);

        assertThat(pages).map(Pager.Page::position).containsExactly(0L, 1L);
        assertThat(pages).map(page -> page.stored() != null).containsExactly(false, true);
    }

    @Test
    void anEmptyAnswerReportsAllPositionsAsMissing() {
        pageOut(2, message());
        log.kept.clear();

        assertThat(load(0, 1)).containsExactly(new Pager.Page(0, null, 0, false), new Pager.Page(1, null, 0, false));
    }

    @Test
    void aSkippedMessageLeavesTheCounts() {
        pageOut(2, message());
        log.damaged.add(0L);

        pager.skip(load(0).get(0).bodyBytes());

        assertThat(pager.count()).isOne();
        assertThat(total.count()).isOne();
        assertThat(total.bytes()).isEqualTo(BODY_BYTES);
    }

    @Test
    void theBytesOfAMissingMessageAreForgottenWithTheLastMessageOnDisk() {
        pageOut(1, message());
        pager.skip(0);
        assertThat(total.bytes()).isZero();

        pageOut(2, message());
        pager.skip(0);
        pager.pageIn(log.kept.lastEntry().getValue(), 0);
        assertThat(total.bytes()).isEqualTo(BODY_BYTES);
    }

    @Test
    void aPurgeDiscardsTheLoadInFlightAndEndsAStop() {
        pageOut(2, message());
        pager.stop();
        assertThat(pager.isStopped()).isTrue();
        pager.reserve(2, 0);
        pager.load(new long[] {0, 1});
        LogListener.Loaded late = log.answers.remove();

        pager.clear();

        assertThat(pager.pages(late)).isEmpty();
        assertThat(pager.isStopped()).isFalse();
        assertThat(pager.count()).isZero();
        assertThat(total.count()).isZero();
        assertThat(total.bytes()).isZero();
    }
}
