package io.jumpmq.cluster.link;

import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Asks the system for addresses, which may take seconds: on a thread of its own, that is there while it is needed. */
public final class AddressLookup {
    private static final int IDLE_SECONDS = 5;

    private final ThreadPoolExecutor thread =
            new ThreadPoolExecutor(1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread created = new Thread(task, "jumpmq-addresses");
                created.setDaemon(true);
                return created;
            });

    public AddressLookup() {
        thread.allowCoreThreadTimeOut(true);
    }

    /** Hands over the address, on any thread; one that is not known is unresolved. */
    public void find(String host, int port, Consumer<InetSocketAddress> found) {
        if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
            found.accept(new InetSocketAddress(host, port));
        } else {
            thread.execute(() -> found.accept(new InetSocketAddress(host, port)));
        }
    }
}
