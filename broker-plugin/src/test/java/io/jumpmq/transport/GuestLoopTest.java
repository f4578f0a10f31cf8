package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteadyClock;
import io.netty.channel.Channel;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Tests loops that move between their own threads and a shared one: the host loop's thread runs the others, its guests.
 * It uses real threads and sockets, and each test decides when the loops share a thread.
 */
@EnabledOnOs(OS.LINUX)
@SuppressWarnings("FutureReturnValueIgnored")
class GuestLoopTest {
    private static final int LOOPS = 3;

    private volatile boolean isShared;
    private final List<Throwable> defects = new CopyOnWriteArrayList<>();
    private final EventLoops loops =
            new EventLoops(LOOPS, SteadyClock.ofMachine(), defects::add, busyNanos -> now -> isShared);
    private final Loop guest = loops.loops().get(1);
    private final CompletableFuture<Channel> accepted = new CompletableFuture<>();
    private final AtomicInteger reads = new AtomicInteger();

    @AfterEach
    void stop() {
        loops.close();
        assertThat(defects).isEmpty();
    }

    /** Tells the loops whether to share a thread, and waits until they have switched. */
    private void share(boolean shared) throws Exception {
        isShared = shared;
        while (threads() != (shared ? 1 : LOOPS)) {
            Thread.onSpinWait();
        }
    }

    private int threads() throws Exception {
        Set<Thread> threads = new HashSet<>();
        for (Loop loop : loops.loops()) {
            threads.add(loops.thread(loop).submit(Thread::currentThread).get());
        }
        return threads.size();
    }

    /** Connects to an echo server on the guest loop. */
    private Socket connect() throws IOException, InterruptedException {
        return LoopbackServer.connect(loops.thread(guest), accepted, (context, read) -> {
            reads.incrementAndGet();
            context.writeAndFlush(read);
        });
    }

    /** The client sends everything before it reads, so the server also has pending writes. */
    @Test
    void noByteIsLostWhileThreadsChange() throws Exception {
        byte[] sent = new byte[16 << 20];
        new Random(1).nextBytes(sent);
        try (Socket socket = connect()) {
            FutureTask<byte[]> echo = new FutureTask<>(() -> {
                socket.getOutputStream().write(sent);
                return socket.getInputStream().readNBytes(sent.length);
            });
            share(true);
            new Thread(echo).start();
            while (!echo.isDone()) {
                share(!isShared);
            }

            assertThat(Arrays.mismatch(echo.get(), sent)).isEqualTo(-1);
        }
    }

    @Test
    void idleLoopsRunTheirDeferredActionsOnSharedAndSeparateThreads() throws Exception {
        for (boolean shared : List.of(true, false)) {
            share(shared);
            assertThat(loops.settle(1, 30_000)).isTrue();
        }
    }

    @Test
    void onASharedThreadARoundEndsOnlyAfterTheOtherLoopsHaveAnswered() throws Exception {
        share(true);
        Loop host = loops.loops().get(0);
        List<String> answers = new ArrayList<>();
        CompletableFuture<List<String>> atRoundEnd = new CompletableFuture<>();
        try (Socket socket = LoopbackServer.connect(loops.thread(host), accepted, (context, read) -> {
            ReferenceCountUtil.release(read);
            host.run(() -> {
                host.atRoundEnd(() -> atRoundEnd.complete(List.copyOf(answers)));
                host.send(guest, text -> guest.send(host, answers::add, text), "answer");
            });
        })) {
            socket.getOutputStream().write(1);

            assertThat(atRoundEnd.get()).containsExactly("answer");
        }
    }

    @Test
    void suspendedReadsStaySuspendedWhileThreadsChange() throws Exception {
        try (Socket socket = connect()) {
            Channel channel = accepted.get();
            channel.eventLoop()
                    .submit(() -> channel.config().setAutoRead(false))
                    .get();
            socket.getOutputStream().write(7);
            share(true);
            share(false);
            share(true);
            assertThat(reads).hasValue(0);
            channel.config().setAutoRead(true);

            assertThat(socket.getInputStream().read()).isEqualTo(7);
        }
    }

    @Test
    void messagesKeepTheirOrderWhileThreadsChange() throws Exception {
        List<Integer> received = new ArrayList<>();
        Loop other = loops.loops().get(2);
        int count = 20_000;
        for (int i = 0; i < count; i++) {
            guest.submit((Integer number) -> guest.send(other, (Integer same) -> received.add(same), number), i);
            if (i % 100 == 0) {
                share(!isShared);
            }
        }

        assertThat(loops.settle(3, 60_000)).isTrue();
        assertThat(received).hasSize(count).isSorted();
    }

    /** The host loop gets a timer far in the future, because without any timer it would wake every second anyway. */
    @Test
    void aGuestLoopsTimerWakesTheSharedThread() throws Exception {
        Loop host = loops.loops().get(0);
        host.submit((Long millis) -> host.schedule(() -> {}, millis), 3_600_000L);
        share(true);
        CompletableFuture<Thread> woken = new CompletableFuture<>();
        guest.submit((Long millis) -> guest.schedule(() -> woken.complete(Thread.currentThread()), millis), 20L);

        assertThat(woken.get())
                .isSameAs(loops.thread(host).submit(Thread::currentThread).get());
    }

    @Test
    void stoppingTheLoopsClosesTheSocketsOfGuestLoopsOnTheSharedThread() throws Exception {
        try (Socket socket = connect()) {
            accepted.get();
            share(true);
            loops.close();

            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }
}
