package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.testing.ExpectedLog;
import io.microraft.model.impl.log.DefaultLogEntryOrBuilder;
import io.microraft.model.impl.message.DefaultAppendEntriesRequestOrBuilder;
import io.microraft.model.log.LogEntry;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.NopRaftStore;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests {@link Engine}, which runs MicroRaft in a node, by passing it single Raft messages. */
class EngineTest {
    private static final NodeId LEADER = NodeId.of(1, 1);
    private static final NodeId FOLLOWER = NodeId.of(2, 2);

    private static final LogEntry ENTRY = new DefaultLogEntryOrBuilder()
            .setIndex(1)
            .setTerm(1)
            .setOperation(new byte[1])
            .build();

    private final List<RaftMessage> sent = new ArrayList<>();
    private final FailingStore store = new FailingStore();
    private final List<Long> snapshots = new ArrayList<>();
    private int contradictions;
    private boolean hasRoom = true;
    private long applied;
    private long heapBytes = 1 << 30;

    private static final class FailingStore extends NopRaftStore {
        boolean fails;

        @Override
        public void flush() {
            if (fails) {
                throw new IllegalStateException(new IOException("simulated input/output error"));
            }
        }
    }

    /** A loop thread without timers, which runs every task at once. */
    private static final class NoTimer implements LoopThread {
        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public Timer schedule(Runnable task, long delayMillis) {
            return Timer.NONE;
        }

        @Override
        public long nowMillis() {
            return 0;
        }

        @Override
        public void failed(Throwable failure) {
            throw new AssertionError(failure);
        }
    }

    private final class Nothing implements StateMachine {
        @Override
        public Object runOperation(long index, Object operation) {
            return index;
        }

        @Override
        public void takeSnapshot(long index, Consumer<Object> parts) {
            snapshots.add(index);
            parts.accept(new byte[0]);
        }

        @Override
        public void installSnapshot(long index, List<Object> parts) {}

        @Override
        public Object getNewTermOperation() {
            return new byte[0];
        }
    }

    private static RaftMessage append(long previous, List<LogEntry> entries) {
        return append(1, previous, entries, 0);
    }

    private static RaftMessage append(int term, long previous, List<LogEntry> entries, long commitIndex) {
        return new DefaultAppendEntriesRequestOrBuilder()
                .setGroupId(MessageCodec.GROUP)
                .setSender(new Voter(LEADER))
                .setTerm(term)
                .setPreviousLogIndex(previous)
                .setPreviousLogTerm((int) previous)
                .setCommitIndex(commitIndex)
                .setLogEntries(entries)
                .setQuerySequenceNumber(0)
                .setFlowControlSequenceNumber(1)
                .build();
    }

    private Engine follower() {
        Engine engine = Engine.joining(
                new Engine.Parts(
                        new Loop(0, new NoTimer()),
                        new Nothing(),
                        () -> applied,
                        () -> contradictions++,
                        store,
                        bytes -> hasRoom,
                        100,
                        heapBytes,
                        (to, message) -> sent.add(message),
                        () -> {},
                        new Random(1)),
                FOLLOWER,
                LEADER);
        engine.start();
        engine.receive(append(0, List.of()));
        assertThat(sent).hasSize(1);
        return engine;
    }

    /**
     * Otherwise the next heartbeat response would acknowledge entries that are only in memory, and that a power loss
     * would erase.
     */
    @Test
    @ExpectedLog(ExpectedLog.SIMULATED_DISK_FAULT)
    void noRaftMessageIsSentAfterAFailedFlush() {
        Engine engine = follower();
        store.fails = true;
        engine.receive(append(0, List.of(ENTRY)));
        engine.receive(append(1, List.of()));
        assertThat(sent).hasSize(1);
        assertThat(engine.isRunning()).isFalse();
    }

    /**
     * Applied entries were committed by a majority. So a leader whose log contradicts them must belong to a cluster
     * that was restored from a backup.
     */
    @Test
    void appliedEntriesAreNotReplacedByAnotherLog() {
        Engine engine = follower();
        engine.receive(append(0, List.of(ENTRY)));
        applied = 1;
        LogEntry other = new DefaultLogEntryOrBuilder()
                .setIndex(1)
                .setTerm(2)
                .setOperation(new byte[2])
                .build();
        engine.receive(append(2, 0, List.of(other), 0));
        assertThat(contradictions).isEqualTo(1);
        assertThat(sent).hasSize(2);
        engine.receive(append(0, List.of(ENTRY)));
        assertThat(sent).hasSize(3);
    }

    /**
     * Otherwise the leader would count this follower towards a majority for entries that the follower lacks, or has
     * never compared with the leader's.
     */
    @Test
    void followerAcknowledgesNoMoreThanTheRequestCovers() {
        Engine engine = follower();
        LogEntry second = new DefaultLogEntryOrBuilder()
                .setIndex(2)
                .setTerm(1)
                .setOperation(new byte[1])
                .build();
        engine.receive(append(1, 0, List.of(ENTRY, second), 2));
        engine.receive(append(2, 1, List.of(), 1));
        engine.receive(append(2, 0, List.of(ENTRY), 1));
        assertThat(sent)
                .extracting(answer -> ((AppendEntriesSuccessResponse) answer).getLastLogIndex())
                .containsExactly(0L, 2L, 1L, 1L);
    }

    @Test
    void largeEntriesCauseASnapshot() {
        Engine engine = follower();
        engine.receive(append(1, 0, List.of(ENTRY), 1));
        engine.limitLog(614_400);
        assertThat(snapshots).isEmpty();
        engine.limitLog(614_401);
        assertThat(snapshots).containsExactly(1L);
    }

    @Test
    void aSmallHeapCausesAnEarlierSnapshot() {
        heapBytes = 64 * 1_000;
        Engine engine = follower();
        engine.receive(append(1, 0, List.of(ENTRY), 1));
        engine.limitLog(1_000);
        assertThat(snapshots).isEmpty();
        engine.limitLog(1_001);
        assertThat(snapshots).containsExactly(1L);
    }

    @Test
    void aSnapshotFreesAllButTheNewestOfTheLargeEntriesThatItCovers() {
        Engine engine = follower();
        List<LogEntry> large = LongStream.rangeClosed(1, 6)
                .mapToObj(index -> new DefaultLogEntryOrBuilder()
                        .setIndex(index)
                        .setTerm(1)
                        .setOperation(new byte[400_000])
                        .build())
                .toList();
        engine.receive(append(1, 0, large, 5));

        engine.limitLog(2_000_000);

        assertThat(snapshots).containsExactly(5L);
        assertThat(LongStream.rangeClosed(1, 6).filter(engine.log()::containsLogEntry))
                .containsExactly(4L, 5L, 6L);
    }

    @Test
    void aFollowerWithAFullDiskKeepsRunningAndAcceptsNoEntries() {
        Engine engine = follower();
        hasRoom = false;
        engine.receive(append(0, List.of(ENTRY)));
        hasRoom = true;
        engine.receive(append(0, List.of(ENTRY)));
        assertThat(sent)
                .extracting(answer -> ((AppendEntriesSuccessResponse) answer).getLastLogIndex())
                .containsExactly(0L, 0L, 1L);
    }
}
