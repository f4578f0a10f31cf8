package io.jumpmq.management.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.security.Principal;
import io.jumpmq.security.Token;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RequestSchedulerTest {
    private final RequestScheduler scheduler = new RequestScheduler("test", 2, 8);
    private final BlockingQueue<String> started = new LinkedBlockingQueue<>();
    private final Semaphore finish = new Semaphore(0);

    static Principal user(String name, String tag) {
        return new Token(name, Set.of(tag), List.of(), Long.MAX_VALUE);
    }

    private void submit(String name, String tag, int count) {
        for (int i = 0; i < count; i++) {
            scheduler.executor(user(name, tag)).execute(() -> {
                started.add(name);
                finish.acquireUninterruptibly();
            });
        }
    }

    @AfterEach
    void stop() {
        finish.release(100);
        scheduler.stop();
    }

    @Test
    void oneUserCannotOccupyAllThreadsOrTheWholeWaitingQueue() throws InterruptedException {
        submit("greedy", "management", 5);
        assertThatThrownBy(() -> submit("greedy", "management", 1)).isInstanceOf(RejectedExecutionException.class);
        assertThat(started.take()).isEqualTo("greedy");

        submit("other", "management", 1);
        assertThat(started.take()).isEqualTo("other");
    }

    @Test
    void aFreeThreadServesTheUserWithTheFewestRunningRequests() throws InterruptedException {
        submit("admin", "administrator", 8);
        submit("other", "management", 1);
        assertThat(List.of(started.take(), started.take())).containsOnly("admin");

        finish.release();
        assertThat(started.take()).isEqualTo("other");
        finish.release(8);
        for (int i = 0; i < 6; i++) {
            assertThat(started.take()).isEqualTo("admin");
        }
    }
}
