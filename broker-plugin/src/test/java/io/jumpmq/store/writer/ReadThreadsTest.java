package io.jumpmq.store.writer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class ReadThreadsTest {
    @Test
    void anActionDeferredUntilAllReadsEndWaitsForTheSlowestAndBlocksNoOtherThread() throws Exception {
        ExecutorService quick = Executors.newSingleThreadExecutor();
        ExecutorService slow = Executors.newSingleThreadExecutor();
        ReadThreads threads = new ReadThreads(List.of(quick, slow));
        List<String> events = new CopyOnWriteArrayList<>();
        Semaphore disk = new Semaphore(0);

        slow.execute(disk::acquireUninterruptibly);
        threads.afterAll(() -> events.add("first action"));
        threads.afterAll(() -> events.add("second action"));
        quick.submit(() -> events.add("quick read")).get();
        disk.release();
        slow.submit(() -> events.add("later read")).get();
        threads.shutDown();

        assertThat(events).containsExactly("quick read", "first action", "second action", "later read");
    }
}
