package io.jumpmq.app;

import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Checks which third-party clients are installed. With {@code -Dclients.required=true}, a missing one fails the test.
 */
public final class Installed {
    private static final long PATIENCE_SECONDS = 90;

    private Installed() {}

    /** The Python interpreter that has the system's packages. */
    public static String python() {
        return Files.isExecutable(Path.of("/usr/bin/python3")) ? "/usr/bin/python3" : "python3";
    }

    /** The directory that has the clients for Node.js. */
    public static Path nodeModules() {
        return Path.of(System.getProperty("clients.node.modules", "target/node_modules"))
                .toAbsolutePath();
    }

    /** Whether a client is installed, judged by the exit code of a probe command. */
    public static boolean has(String what, String... probe) throws InterruptedException {
        boolean there;
        try {
            Process process = new ProcessBuilder(probe)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            there = process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0;
        } catch (IOException e) {
            there = false;
        }
        return has(what, there);
    }

    /** Returns the result of the caller's own check, or fails if a required client is missing. */
    public static boolean has(String what, boolean there) {
        if (!there && Boolean.getBoolean("clients.required")) {
            fail("install " + what);
        }
        return there;
    }
}
