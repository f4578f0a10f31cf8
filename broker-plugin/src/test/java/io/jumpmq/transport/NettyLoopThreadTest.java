package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.LoopThread;
import io.jumpmq.broker.loop.SteadyClock;
import java.lang.ref.WeakReference;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class NettyLoopThreadTest {
    @Test
    void aCancelledTimerReleasesItsTask() throws Exception {
        SteadyClock clock = SteadyClock.ofMachine();
        try (EventLoops loops = new EventLoops(1, clock, defect -> {})) {
            FairLoop eventLoop = (FairLoop) loops.thread(loops.loops().get(0));
            LoopThread thread = new NettyLoopThread(eventLoop, clock, defect -> {});

            WeakReference<Runnable> cancelled = eventLoop
                    .submit(() -> {
                        Runnable task = new CountDownLatch(1)::countDown;
                        thread.schedule(task, 3_600_000).cancel();
                        return new WeakReference<>(task);
                    })
                    .get();
            System.gc();

            assertThat(cancelled.get()).isNull();
        }
    }
}
