package io.jumpmq.cluster.link;

import io.jumpmq.watch.DaemonThreads;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Resolves host names. That may take seconds, so it uses a thread of its own, which ends when it is idle. */
public final class AddressLookup {
    private static final int IDLE_SECONDS = 5;

    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), DaemonThreads.named("jumpmq-addresses"));

    public AddressLookup() {
        thread.allowCoreThreadTimeOut(true);
    }

    /** Passes the address to {@code found}, on any thread. An unknown host gives an unresolved address. */
    public void find(String host, int port, Consumer<InetSocketAddress> found) {
        if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
            found.accept(new InetSocketAddress(host, port));
        } else {
            thread.execute(() -> found.accept(new InetSocketAddress(host, port)));
        }
    }
}
