package io.jumpmq.app;

import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Which of other people's clients this machine has. With {@code -Dclients.required=true} one that is missing is a failure. */
public final class Installed {
    private static final long PATIENCE_SECONDS = 90;

    private Installed() {}

    /** The one that has the system's packages. */
    public static String python() {
        return Files.isExecutable(Path.of("/usr/bin/python3")) ? "/usr/bin/python3" : "python3";
    }

    /** Whether a command ends well that tries it. */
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

    /** For what was tried in another way. */
    public static boolean has(String what, boolean there) {
        if (!there && Boolean.getBoolean("clients.required")) {
            fail("install " + what);
        }
        return there;
    }
}
