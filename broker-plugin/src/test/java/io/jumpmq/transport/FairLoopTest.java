package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteadyClock;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.util.ReferenceCountUtil;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a loop polls its sockets however many tasks it has. It uses real threads and sockets, and relies on Linux
 * making a byte on a loopback socket readable as soon as the write returns.
 */
@EnabledOnOs(OS.LINUX)
class FairLoopTest {
    private static final int MAX_TASKS = 100_000;

    private final List<Throwable> defects = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Channel> accepted = new CompletableFuture<>();
    private final CompletableFuture<Integer> tasksBeforeRead = new CompletableFuture<>();
    private EventLoops loops;
    private int tasks;

    @AfterEach
    void stop() {
        loops.close();
        assertThat(defects).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"host, false", "host, true", "guest, false", "guest, true", "catalog, false"})
    void aStreamOfTasksDoesNotKeepASocketWaiting(String kind, boolean isShared) throws Exception {
        loops = new EventLoops(2, SteadyClock.ofMachine(), defects::add, busyNanos -> now -> isShared);
        Loop loop = kind.equals("catalog") ? loops.catalogLoop() : loops.loops().get(kind.equals("host") ? 0 : 1);
        EventLoop thread = loops.thread(loop);
        try (Socket socket = LoopbackServer.connect(thread, accepted, this::onRead)) {
            accepted.get();
            thread.submit(() -> {
                        socket.getOutputStream().write(1);
                        runAgain(thread);
                        return null;
                    })
                    .get();

            assertThat(tasksBeforeRead.get()).isLessThan(20);
        }
    }

    private void runAgain(EventLoop thread) {
        if (++tasks < MAX_TASKS && !tasksBeforeRead.isDone()) {
            thread.execute(() -> runAgain(thread));
        }
    }

    private void onRead(ChannelHandlerContext unused, Object read) {
        ReferenceCountUtil.release(read);
        tasksBeforeRead.complete(tasks);
    }
}
