package io.jumpmq.broker.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.testing.ExpectedLog;
import io.jumpmq.testing.Timeouts;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests loops on a thread that the test steps through. One test uses real threads. */
class LoopTest {
    private final SteppedThread firstThread = new SteppedThread();
    private final SteppedThread secondThread = new SteppedThread();
    private final Loop first = new Loop(0, firstThread);
    private final Loop second = new Loop(1, secondThread);
    private final List<String> events = new ArrayList<>();
    private final Receiver<String> note = events::add;

    @Test
    void theClockIsCachedOnlyWithinATurn() {
        assertThat(first.nowMillis()).as("asked before a turn").isEqualTo(42);
        firstThread.nowMillis = 50;
        first.run(() -> {
            assertThat(first.nowMillis()).isEqualTo(50);
            firstThread.nowMillis = 60;
            assertThat(first.nowMillis()).isEqualTo(50);
        });
        assertThat(first.nowMillis()).as("asked after a turn").isEqualTo(60);
        firstThread.nowMillis = 70;
        first.submit(unused -> events.add(String.valueOf(first.nowMillis())), "");
        firstThread.runTasks();
        assertThat(events).containsExactly("70");
    }

    @Test
    void aStepOfTheSystemClockShowsInTheNextTurn() {
        firstThread.wallOffsetMillis = 5;
        assertThat(first.wallOffsetMillis()).as("asked before a turn").isEqualTo(5);
        firstThread.wallOffsetMillis = 6;
        first.run(() -> {
            events.add(String.valueOf(first.wallOffsetMillis()));
            firstThread.wallOffsetMillis = -7;
            events.add(String.valueOf(first.wallOffsetMillis()));
        });
        first.run(() -> events.add(String.valueOf(first.wallOffsetMillis())));
        assertThat(events).containsExactly("6", "6", "-7");
    }

    @Test
    void aBatchTakesOneWakeUpAndKeepsItsOrder() {
        first.run(() -> {
            for (int i = 0; i < 100; i++) {
                first.send(second, note, "m" + i);
            }
            assertThat(secondThread.wakeUps).isZero();
        });
        assertThat(secondThread.wakeUps).isEqualTo(1);
        assertThat(second.backlog()).isEqualTo(100);
        secondThread.runTasks();
        assertThat(second.backlog()).isZero();
        assertThat(second.received()).isEqualTo(100);
        assertThat(second.turns()).isEqualTo(1);
        assertThat(first.turns()).isEqualTo(1);
        assertThat(first.received()).isZero();
        assertThat(events).hasSize(100).startsWith("m0", "m1").endsWith("m99");
    }

    @Test
    void actionsDeferredUntilTheThreadIsIdleRunAfterAllTurnsAndMayDeferMore() {
        first.run(() -> first.atRoundEnd(() -> first.atRoundEnd(() -> events.add("added"))));
        first.run(() -> first.atRoundEnd(() -> events.add("round")));
        first.run(() -> first.atTurnEnd(() -> events.add("turn")));
        firstThread.runTasks();

        assertThat(events).containsExactly("turn", "round", "added");
        assertThat(firstThread.wakeUps).isEqualTo(1);
    }

    @Test
    void aTurnEndsAfterAFewThousandMessages() {
        for (int batch = 0; batch < 20; batch++) {
            first.run(() -> {
                for (int i = 0; i < 1_000; i++) {
                    first.send(second, note, "m");
                }
            });
        }
        secondThread.tasks.remove().run();
        assertThat(events).hasSize(5_000);
        secondThread.runTasks();
        assertThat(events).hasSize(20_000);
    }

    @Test
    void aMessageToTheSameLoopArrivesAfterTheCall() {
        first.run(() -> {
            first.send(first, note, "later");
            events.add("call");
        });
        assertThat(events).containsExactly("call", "later");
    }

    @Test
    void aMessageToTheSameLoopOvertakesOnlyWhatWaitsBehindTheLastUrgentMessage() {
        second.run(() -> second.send(first, note, "before"));
        second.run(() -> second.sendUrgent(first, note, "urgent"));
        second.run(() -> second.send(first, note, "behind"));
        first.run(() -> first.send(first, note, "own"));
        firstThread.runTasks();
        assertThat(events).containsExactly("before", "urgent", "own", "behind");
        assertThat(first.backlog()).isZero();
    }

    @Test
    void messagesForOtherLoopsAreSentBeforeTheEndOfTurnActionsRun() {
        first.run(() -> {
            first.atTurnEnd(() -> events.add("flush, " + secondThread.tasks.size() + " handed over"));
            first.send(first, (Receiver<String>) message -> first.send(second, note, message), "on");
        });
        assertThat(events).containsExactly("flush, 1 handed over");
        secondThread.runTasks();
        assertThat(events).endsWith("on");
    }

    @Test
    void aLoopThatSendsToItselfDoesNotStarveOtherWork() {
        Receiver<Integer> again = new Receiver<>() {
            @Override
            public void receive(Integer left) {
                events.add("self");
                if (left > 0) {
                    first.send(first, this, left - 1);
                }
            }
        };
        first.run(() -> first.send(first, again, 1_000));
        assertThat(events).as("it yields").hasSizeLessThan(200);
        firstThread.runTasks();
        assertThat(events).hasSize(1_001);
    }

    @Test
    void aCancelledTimerIsRemovedFromTheThreadAndDoesNotRunEvenIfItWasDue() {
        Timer timer = first.schedule(() -> events.add("cancelled"), 10);
        Runnable due = firstThread.timers.get(0);

        timer.cancel();
        due.run();

        assertThat(firstThread.timers).isEmpty();
        assertThat(events).isEmpty();
    }

    @Test
    void closingATimerGroupCancelsItsPendingTimersAndIgnoresNewOnes() {
        Timers timers = new Timers(first);
        List<Timer> set = new ArrayList<>();
        for (String name : List.of("a", "b", "c", "d", "e")) {
            set.add(timers.schedule(() -> events.add(name), 10));
        }
        firstThread.timers.remove(4).run();
        firstThread.timers.remove(1).run();
        set.get(1).cancel();
        set.get(2).cancel();
        assertThat(firstThread.timers).hasSize(2);

        timers.close();
        timers.schedule(() -> events.add("late"), 10);

        assertThat(firstThread.timers).isEmpty();
        assertThat(events).containsExactly("e", "b");
    }

    @Test
    @ExpectedLog({"IllegalArgumentException: the caller itself", "IllegalStateException: bad"})
    void anExceptionDoesNotStopOtherReceivers() {
        first.run(() -> {
            first.send(
                    second,
                    (Receiver<String>) message -> {
                        throw new IllegalStateException(message);
                    },
                    "bad");
            first.send(second, note, "good");
            throw new IllegalArgumentException("the caller itself");
        });
        secondThread.runTasks();
        assertThat(events).containsExactly("good");
        assertThat(firstThread.failures).singleElement().isInstanceOf(IllegalArgumentException.class);
        assertThat(secondThread.failures).singleElement().isInstanceOf(IllegalStateException.class);
    }

    @Test
    void nothingIsLostBetweenRealThreads() throws Exception {
        int count = 200_000;
        ExecutorService one = Executors.newSingleThreadExecutor();
        ExecutorService two = Executors.newSingleThreadExecutor();
        try {
            Loop ping = new Loop(0, thread(one));
            Loop pong = new Loop(1, thread(two));
            int[] next = new int[1];
            CountDownLatch done = new CountDownLatch(1);
            Receiver<Integer> counting = number -> {
                assertThat(number).isEqualTo(next[0]++);
                if (number == count - 1) {
                    done.countDown();
                }
            };
            for (int from = 0; from < count; from += 100) {
                int start = from;
                one.execute(() -> ping.run(() -> {
                    for (int i = start; i < start + 100; i++) {
                        ping.send(pong, counting, i);
                    }
                }));
            }
            assertThat(done.await(Timeouts.SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(pong.backlog()).isLessThanOrEqualTo(100);
        } finally {
            one.shutdownNow();
            two.shutdownNow();
        }
    }

    private static LoopThread thread(ExecutorService executor) {
        return new LoopThread() {
            @Override
            public void execute(Runnable task) {
                executor.execute(task);
            }

            @Override
            public Timer schedule(Runnable task, long delayMillis) {
                throw new UnsupportedOperationException("nothing is scheduled here");
            }

            @Override
            public long nowMillis() {
                return 0;
            }

            @Override
            public void failed(Throwable failure) {
                throw new AssertionError(failure);
            }
        };
    }
}
