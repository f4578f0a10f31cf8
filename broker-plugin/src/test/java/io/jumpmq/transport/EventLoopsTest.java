package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.testing.ExpectedLog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
    /**
     * During a shutdown, the store may still send a notification to a loop that has stopped. If that threw, the store
     * would treat it as its own failure, and acknowledged messages would be redelivered after the restart.
     */
    @Test
    void aStoppedLoopDropsMessagesWithoutThrowing() {
        EventLoops loops = new EventLoops(1, SteadyClock.ofMachine(), defect -> {});
        Loop loop = loops.loops().get(0);
        loops.close();
        assertThatCode(() -> loop.submit((String word) -> {}, "confirmed")).doesNotThrowAnyException();
    }

    /** This matters because an acknowledgement travels from its channel's loop to its queue's loop. */
    @Test
    void waitingForTheLoopsToGoIdleIncludesMessagesBetweenLoops() {
        try (EventLoops loops = new EventLoops(2, SteadyClock.ofMachine(), defect -> {})) {
            Loop channel = loops.loops().get(0);
            Loop queue = loops.loops().get(1);
            AtomicInteger done = new AtomicInteger();
            Receiver<Integer> back = number -> done.incrementAndGet();
            Receiver<Integer> settled = number -> queue.send(channel, back, number);
            for (int i = 0; i < 10_000; i++) {
                channel.submit(number -> channel.send(queue, settled, number), i);
            }
            assertThat(loops.settle(3, 60_000)).isTrue();
            assertThat(done).hasValue(10_000);
        }
    }

    @Test
    void waitingForTheLoopsToGoIdleTimesOut() throws InterruptedException {
        CountDownLatch free = new CountDownLatch(1);
        try (EventLoops loops = new EventLoops(1, SteadyClock.ofMachine(), defect -> {})) {
            loops.loops().get(0).submit(EventLoopsTest::await, free);
            assertThat(loops.settle(1, 10)).isFalse();
            free.countDown();
            assertThat(loops.settle(1, 60_000)).isTrue();
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    @ExpectedLog("OutOfMemoryError: in a queue")
    void anOutOfMemoryErrorOnALoopShutsTheBrokerDown() throws Exception {
        CompletableFuture<Throwable> told = new CompletableFuture<>();
        try (EventLoops loops = new EventLoops(1, SteadyClock.ofMachine(), told::complete)) {
            loops.loops()
                    .get(0)
                    .submit(
                            (String word) -> {
                                throw new OutOfMemoryError(word);
                            },
                            "in a queue");
            assertThat(told.get(1, TimeUnit.MINUTES)).isInstanceOf(OutOfMemoryError.class);
        }
    }
}
