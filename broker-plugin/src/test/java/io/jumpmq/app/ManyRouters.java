package io.jumpmq.app;

import java.io.IOException;
import java.nio.file.Path;

/** Runs routers in one process until it is stopped, for {@code stats-tests/src/bench/routers.sh}. */
final class ManyRouters {
    private ManyRouters() {}

    /** Takes a prefix for the names, the number of routers, a node's cluster address and the secret file. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        for (int i = 0; i < Integer.parseInt(arguments[1]); i++) {
            EmbeddedRouter.builder(arguments[0] + i, arguments[2], Path.of(arguments[3]))
                    .start();
        }
        Thread.currentThread().join();
    }
}
